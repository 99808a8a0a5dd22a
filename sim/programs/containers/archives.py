"""Reads an image into the cache from an OCI layout or from the output of `docker save`, as a folder or a tar file."""

import hashlib
import sys
import tarfile
import zlib
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from posixpath import basename, normpath
from typing import IO, Annotated, NamedTuple, TypeVar

import msgspec

from sim.programs.containers import layers
from sim.programs.containers.images import Config, Image, cached_image, folder_of, store_image
from sim.programs.host import Unavailable

T = TypeVar("T")
Digest = Annotated[str, msgspec.Meta(pattern=r"^sha256:[0-9a-f]{64}\Z")]

_JSON_BYTES_MAX = 16 << 20
_LAYERS_MAX = 256
_NESTING_MAX = 4
_NAME_KEYS = ("io.containerd.image.name", "org.opencontainers.image.ref.name")
_PODMAN = "localhost/"  # podman puts it before the name of an image that it has built


class _Platform(msgspec.Struct):
    os: str = "linux"
    architecture: str = "amd64"

    @property
    def name(self) -> str:
        return f"{self.os}/{self.architecture}"


_OURS = _Platform().name


class _Descriptor(msgspec.Struct):
    digest: Digest
    platform: _Platform | None = None
    annotations: dict[str, str] | None = None

    @property
    def path(self) -> str:
        return "blobs/" + self.digest.replace(":", "/")


class _Manifest(msgspec.Struct):
    """An index has `manifests`, and an image the other two."""

    manifests: list[_Descriptor] | None = None
    config: _Descriptor | None = None
    layers: list[_Descriptor] | None = None


class _SavedImage(msgspec.Struct, rename="pascal"):
    config: str
    layers: list[str]
    repo_tags: list[str] | None = None


class _RootFs(msgspec.Struct):
    diff_ids: Annotated[list[Digest], msgspec.Meta(max_length=_LAYERS_MAX)] = []


class _Configuration(_Platform):
    config: Config | None = None
    rootfs: _RootFs = msgspec.field(default_factory=_RootFs)


class _Listed(NamedTuple):
    """An image in an archive. `config` and `layers` are paths in it.

    `digests` are those of its manifest and of the indexes above it. `tags` may be the names of other images.
    """

    names: Sequence[str] = ()
    config: str = ""
    layers: Sequence[str] = ()
    digests: Sequence[str] = ()
    tags: Sequence[str] = ()

    def has_name(self, name: str) -> bool:
        """As in Docker, a digest decides alone."""
        return name.partition("@")[2] in self.digests or full_name(name) in map(full_name, self.names)


def full_name(name: str) -> str:
    """Complete a name as Docker does: `redis` is `docker.io/library/redis:latest`."""
    first, slash, rest = name.partition("/")
    has_registry = slash and ("." in first or ":" in first or first == "localhost")
    registry, path = (first, rest) if has_registry else ("docker.io", name)
    prefix = "library/" if registry == "docker.io" and "/" not in path else ""
    return f"{registry}/{prefix}{path}" + ("" if ":" in path else ":latest")


def show_progress(text: str) -> None:
    if sys.stderr is not None and sys.stderr.isatty():
        sys.stderr.write(f"\r\x1b[K{text}")
        sys.stderr.flush()


class Archive:
    """The images in a folder, or in the tar file at that path."""

    def __init__(self, path: Path, tar: tarfile.TarFile | None) -> None:
        self._path = path
        self._tar = tar
        self._members = {normpath(member.name): member for member in tar or ()}
        if self._has("version") and self._has("manifest.json"):  # skopeo's `dir:` has the blobs beside one manifest
            whole = self._below(self._decode("manifest.json", _Manifest), _Listed(), 0)
            self._listed = [_Listed((), basename(one.config), [*map(basename, one.layers)]) for one in whole]
        elif self._has("manifest.json") or self._has("index.json"):
            self._listed = self._from_index_and_manifest()
        else:
            raise Unavailable("it has neither index.json nor manifest.json; expected an OCI layout or `docker save`")

    def _from_index_and_manifest(self) -> list[_Listed]:
        """`docker save` writes both. Only the index has digests, and other platforms than the saving machine's."""
        index = self._decode("index.json", _Manifest) if self._has("index.json") else _Manifest()
        indexed = list(self._below(index, _Listed(), _NESTING_MAX))
        saved = self._decode("manifest.json", list[_SavedImage]) if self._has("manifest.json") else []
        known = {full_name(name) for one in indexed for name in one.names}
        further = [
            _Listed(names, one.config, one.layers)
            for one in saved
            if (names := [name for name in one.repo_tags or () if full_name(name) not in known]) or not indexed
        ]
        return [*indexed, *further]

    def _has(self, name: str) -> bool:
        return name in self._members if self._tar else (self._path / name).is_file()

    def _open(self, name: str) -> IO[bytes]:
        name = normpath("/" + name).lstrip("/")
        if self._has(name):
            file = self._tar.extractfile(self._members[name]) if self._tar else (self._path / name).open("rb")
            if file is not None:
                return file
        raise Unavailable(f"it lacks {name}")

    def _read(self, name: str) -> bytes:
        with self._open(name) as file:
            return file.read(_JSON_BYTES_MAX)

    def _decode(self, name: str, kind: type[T]) -> T:
        try:
            return msgspec.json.decode(self._read(name), type=kind)
        except (msgspec.DecodeError, UnicodeError) as error:
            raise Unavailable(f"its {name} is damaged: {error}") from None

    def _below(self, manifest: _Manifest, above: _Listed, depth: int) -> Iterator[_Listed]:
        if manifest.config is not None:
            yield above._replace(config=manifest.config.path, layers=[layer.path for layer in manifest.layers or ()])
        is_saved = self._has("manifest.json")
        for one in manifest.manifests or () if depth else ():
            was_left_out = is_saved and not self._has(one.path)  # an index also lists what was never pulled
            if was_left_out or (one.platform is not None and one.platform.name != _OURS):
                continue
            names, tags = ([text for key, text in (one.annotations or {}).items() if key == own] for own in _NAME_KEYS)
            if not names and not is_saved:  # only a plain layout has its names there
                names, tags = tags, []
            inner = _Listed([*above.names, *names], digests=[*above.digests, one.digest], tags=[*above.tags, *tags])
            yield from self._below(self._decode(one.path, _Manifest), inner, depth - 1)

    def named(self, name: str) -> list[_Listed]:
        exact, of_podman = ([one for one in self._listed if one.has_name(prefix + name)] for prefix in ("", _PODMAN))
        return exact or of_podman

    def image(self, name: str = "") -> Image:
        """Unpack the image of this name, or the only one."""
        tagged = [one for one in self._listed if name in one.tags]
        found = self.named(name)[:1] or tagged if name else self._listed
        if len({one.config for one in found}) != 1:
            names = ", ".join(sorted({name for one in self._listed for name in one.names})) or "no name"
            problem = "several images" if found else f"no image {name!r}" if name else f"no image for {_OURS}"
            raise Unavailable(
                f"it has {problem}" + (f"; write PATH:NAME, with one of: {names}" if self._listed else "")
            )
        image_id = "sha256:" + hashlib.sha256(self._read(found[0].config)).hexdigest()
        return cached_image(image_id) or self._unpack(image_id, found[0])

    def _unpack(self, image_id: str, listed: _Listed) -> Image:
        whole = self._decode(listed.config, _Configuration)
        digests = whole.rootfs.diff_ids
        if whole.name != _OURS:
            raise Unavailable(f"it is built for {whole.name}; build or pull it with --platform {_OURS}")
        if len(digests) != len(listed.layers):
            raise Unavailable(f"it has {len(listed.layers)} layers, but its configuration lists {len(digests)}")
        indexes = []
        try:
            for number, (digest, path) in enumerate(zip(digests, listed.layers, strict=True), 1):
                show_progress(f"unpacking {[*listed.names, image_id[:19]][0]}: layer {number} of {len(digests)}")
                indexes.append(layers.unpacked(folder_of("layers"), digest, partial(self._open, path)))
        finally:
            show_progress("")
        return store_image(image_id, whole.config or Config(), layers.stacked(indexes))


@contextmanager
def open_archive(path: Path) -> Iterator[Archive]:
    try:
        with ExitStack() as stack:
            yield Archive(path, None if path.is_dir() else stack.enter_context(tarfile.open(path)))
    except (tarfile.TarError, zlib.error, EOFError, KeyError, RecursionError):  # the last two come from bad links
        raise Unavailable(
            "it is not a complete tar file; expected an OCI layout or the output of `docker save`"
        ) from None
