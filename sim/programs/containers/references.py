"""Finds the image that a scenario names. The user's docker, podman or skopeo talks to registries.

A name means one image for the life of a process. A sweep hands these pins to its workers, so all run the same images
even if a tag moves meanwhile.
"""

import hashlib
import json
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path

from sim.output.files import write_atomically
from sim.programs.containers.archives import full_name, open_archive, show_progress
from sim.programs.containers.images import Image, cached_image, folder_of
from sim.programs.containers.pins import PINS, Pin
from sim.programs.host import Unavailable

_NAME = re.compile(r"([\w.-]+(:\d+)?/)?[a-z0-9][a-z0-9._/-]*(:\w[\w.-]*)?(@sha256:[0-9a-f]{64})?", re.ASCII)
_ARCHIVE_SUFFIXES = (".tar", ".tar.gz", ".tgz", ".tar.xz")
_QUESTION_TIMEOUT_S = 60


def find_image(reference: str, folders: Sequence[str], *, is_built_here: bool = False) -> Image:
    """Return the image for a name, or for `PATH` or `PATH:NAME` relative to one of `folders`. Raise Unavailable.

    An image that `is_built_here` is never pulled, because a stranger may own its name.
    """
    location, _, name = reference.partition(":")
    paths = [path for folder in folders if os.path.exists(path := Path(folder, location))]
    try:
        if location.startswith((".", "/")) or location.endswith(_ARCHIVE_SUFFIXES):
            if not paths:
                raise Unavailable("there is no such file or folder")
            return _from_path(paths[0], name)
        if layouts := [path for path in paths if os.path.isfile(path / "oci-layout")]:
            return _from_path(layouts[0], name)
        return _by_name(reference, may_pull=not is_built_here)
    except Unavailable as error:
        raise Unavailable(f"the image {reference} cannot be used: {error}") from None
    except OSError as error:
        place = f"{error.filename}: " if error.filename else ""
        raise Unavailable(f"the image {reference} cannot be used: {place}{error.strerror or error}") from None


def _from_path(path: Path, name: str) -> Image:
    if path.is_dir():
        return _read(path, name)
    info = path.stat()
    return _remembered(f"{path.resolve()} {name} {info.st_size} {info.st_ctime_ns}", partial(_read, path, name))


def _read(path: Path, name: str = "") -> Image:
    with open_archive(path) as archive:
        return archive.image(name)


def _note_for(key: str) -> Path:
    return folder_of("names") / hashlib.sha256(os.fsencode(key)).hexdigest()


def _remembered(key: str, make: Callable[[], Image]) -> Image:
    """Return the image that `key` stands for. A key never changes its meaning."""
    note = _note_for(key)
    image = cached_image(note.read_text("ascii")) if note.is_file() else None
    if image is None:
        image = make()
        write_atomically(note, image.id.encode())
    return image


def _by_name(name: str, *, may_pull: bool) -> Image:
    if not _NAME.fullmatch(name) or name.startswith("-"):
        raise Unavailable("expected a name such as postgres:17, or a path such as ./image.tar")
    pin = PINS.get(name)
    if pin is None:
        image, source = _look_up(name, may_pull=may_pull)
        PINS[name] = Pin(image.id, source)
        return image
    image = cached_image(pin.id) or _look_up(pin.source or name, may_pull=bool(pin.source))[0]
    if image.id != pin.id:
        raise Unavailable(f"it is {image.id[:19]} here, but {pin.id[:19]} is wanted; push that to a registry")
    return image


def _look_up(name: str, *, may_pull: bool) -> tuple[Image, str]:
    """Return an image, and the name with a digest under which a registry has it, if that is known."""
    if own := os.environ.get("SEEDSTORM_IMAGES"):
        with open_archive(Path(own)) as archive:
            if not archive.named(name):
                raise Unavailable(f"it is not in {own}, to which SEEDSTORM_IMAGES confines the search")
            return archive.image(name), ""
    engines = list(filter(shutil.which, ("docker", "podman")))
    ways = [partial(_from_engine, engine, name) for engine in engines]
    if may_pull:
        ways += [partial(_pull, engine, name) for engine in engines]
        ways += [partial(_from_registry, full_name(name))] if shutil.which("skopeo") else []
    complaints = {}
    for way in ways:
        try:
            return way()
        except _ToolFailed as error:
            complaints[error.args[0]] = "{} says: {}".format(*error.args)
    advice = "install docker, podman or skopeo, or give the path of an archive from `docker save`"
    raise Unavailable("; ".join(complaints.values()) or advice if may_pull else "it has not been built on this machine")


class _ToolFailed(Exception):
    """Its arguments are the tool and its last words."""


def _run(tool: str, *arguments: str, doing: str = "") -> bytes:
    """A command that says what it is `doing` may take any time."""
    show_progress(doing)
    try:
        timeout = None if doing else _QUESTION_TIMEOUT_S
        done = subprocess.run(
            [tool, *arguments], stdin=subprocess.DEVNULL, capture_output=True, timeout=timeout, check=False
        )
    except subprocess.TimeoutExpired:
        raise _ToolFailed(tool, f"nothing within {_QUESTION_TIMEOUT_S} s") from None
    finally:
        show_progress("")
    if done.returncode:
        raise _ToolFailed(tool, plain_words(done.stderr.decode(errors="replace").strip().rpartition("\n")[2]))
    return done.stdout


def plain_words(line: str) -> str:
    """Return the message of a line such as `time="..." level=fatal msg="..."`, which these tools write to a pipe."""
    with suppress(ValueError):
        return str(json.loads(line.partition(" msg=")[2]))
    return line


def _exported(name: str, command: Callable[[str], Sequence[str]]) -> Image:
    """Read what a command writes to the path that it is given."""
    with tempfile.TemporaryDirectory(dir=folder_of("layers"), prefix="part-") as scratch:
        _run(*command(f"{scratch}/image"), doing=f"copying {name}")
        return _read(Path(scratch, "image"))


def _from_engine(engine: str, name: str) -> tuple[Image, str]:
    try:
        (found,) = json.loads(_run(engine, "image", "inspect", name))
        key, sources = found["Id"], found.get("RepoDigests") or [""]
    except (ValueError, LookupError, TypeError):
        raise _ToolFailed(engine, "output that is not the JSON of one image") from None
    return _remembered(key, lambda: _exported(name, lambda path: (engine, "save", "--output", path, key))), sources[0]


def _pull(engine: str, name: str) -> tuple[Image, str]:
    _run(engine, "pull", "--quiet", "--platform", "linux/amd64", full_name(name), doing=f"pulling {name}")
    return _from_engine(engine, full_name(name))


def _from_registry(name: str) -> tuple[Image, str]:
    tagged, _, digest = name.partition("@")
    digest = digest or "sha256:" + hashlib.sha256(_run("skopeo", "inspect", "--raw", f"docker://{name}")).hexdigest()
    source = re.sub(r":[\w.-]+$", "", tagged) + f"@{digest}"
    # A conversion to the OCI format would change the image's id, and drop its health check.
    copy = ("skopeo", "--override-os=linux", "--override-arch=amd64", "copy", "--quiet", f"docker://{source}")
    return _remembered(source, lambda: _exported(name, lambda path: (*copy, f"dir:{path}"))), source
