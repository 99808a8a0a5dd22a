"""An image in the cache: its settings and its files. Its id is the digest of its configuration, as in Docker."""

import os
import stat
from collections.abc import Iterator, Mapping
from functools import cached_property, lru_cache
from pathlib import Path
from typing import Final

import msgspec

from sim.output.files import write_atomically
from sim.programs.containers.layers import LINKS_FOLLOWED_MAX, File
from sim.programs.host import cache_folder

DEFAULT_PATH: Final = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


class Healthcheck(msgspec.Struct, rename="pascal", frozen=True):
    """Durations are in ns, and 0 stands for the default."""

    test: tuple[str, ...] | None = None
    interval: int = 0
    timeout: int = 0
    start_period: int = 0
    start_interval: int = 0


class Config(msgspec.Struct, rename="pascal", frozen=True):
    """How the image asks to be run. See config.md of the OCI image specification."""

    entrypoint: tuple[str, ...] | None = None
    cmd: tuple[str, ...] | None = None
    env: tuple[str, ...] | None = None
    user: str | None = None
    working_dir: str | None = None
    stop_signal: str | None = None
    volumes: dict[str, object] | None = None
    exposed_ports: dict[str, object] | None = None
    healthcheck: Healthcheck | None = None
    shell: tuple[str, ...] | None = None


class _Stored(msgspec.Struct):
    config: Config
    directories: dict[bytes, msgspec.Raw]  # a run looks into few of them


def folder_of(kind: str) -> Path:
    """Return the cache's folder for a kind of thing. Images may hold secrets, so it is private."""
    (top := cache_folder() / "containers-1").mkdir(0o700, exist_ok=True)
    (top / kind).mkdir(exist_ok=True)
    return top / kind


class Image:
    """The stacked layers. Paths are absolute."""

    def __init__(self, file: Path) -> None:
        stored = msgspec.msgpack.decode(file.read_bytes(), type=_Stored)
        self.id = f"sha256:{file.name}"
        self.file = file
        self.config = stored.config
        self._directories = stored.directories
        self._decoded: dict[str, Mapping[str, File]] = {}
        self._layers = str(folder_of("layers"))

    def __deepcopy__(self, _: object) -> "Image":
        return self  # it never changes

    @cached_property
    def variables(self) -> Mapping[str, str]:
        return {"PATH": DEFAULT_PATH} | dict(one.partition("=")[::2] for one in self.config.env or ())

    def entries(self, path: str) -> Mapping[str, File]:
        """Return the entries of the directory at a path without links, or none."""
        if path not in self._decoded:
            raw = self._directories.get(os.fsencode(path.rstrip("/")))
            found = {} if raw is None else msgspec.msgpack.decode(raw, type=dict[bytes, File])
            self._decoded[path] = {os.fsdecode(name): file for name, file in found.items()}
        return self._decoded[path]

    def real_path(self, file: File) -> str:
        """Return the place of a regular file on the host."""
        return f"{self._layers}/{os.fsdecode(file.content)}"

    def find(self, path: str) -> tuple[str, File | None]:
        """Follow links. Return the path at which they end, and what lies there."""
        remaining, followed = path.split("/"), 0
        path = "/"
        file: File | None = File()
        while remaining:
            name = remaining.pop(0)
            file = File() if name in ("", ".", "..") else self.entries(path).get(name)
            if file is not None and stat.S_ISLNK(file.mode) and (followed := followed + 1) <= LINKS_FOLLOWED_MAX:
                remaining[:0] = os.fsdecode(file.content).split("/")
                path = "/" if file.content.startswith(b"/") else path
            else:
                path = os.path.normpath(os.path.join(path, name))
        return path, file

    def which(self, name: str) -> str | None:
        """Return the path of a program: on the image's PATH, or else in any folder named bin."""

        def folders() -> Iterator[str]:
            yield from self.variables["PATH"].split(":")
            yield from sorted(os.fsdecode(path) for path in self._directories if path.endswith((b"/bin", b"/sbin")))

        for path in (os.path.join(folder, name) for folder in folders()):
            _, file = self.find(path)
            if file is not None and stat.S_ISREG(file.mode) and file.mode & 0o111:
                return path
        return None


def cached_image(image_id: str) -> Image | None:
    file = folder_of("images") / image_id.removeprefix("sha256:")
    return _load(file) if file.is_file() else None


_load = lru_cache(maxsize=64)(Image)


def store_image(image_id: str, config: Config, directories: Mapping[bytes, Mapping[bytes, File]]) -> Image:
    """Add an image whose layers are in the cache."""
    file = folder_of("images") / image_id.removeprefix("sha256:")
    write_atomically(file, msgspec.msgpack.encode({"config": config, "directories": directories}))
    return _load(file)
