"""Finding and unpacking images."""

import gzip
import json
import shutil
import socket
import stat
import subprocess
import time
from pathlib import Path

import pytest
import zstandard

from sim import run
from sim.execution.identity import current_code_version
from sim.explore.workers.worker import WorkerTask, run_task
from sim.programs.containers import layers
from sim.programs.containers.pins import PINS
from sim.programs.containers.references import find_image
from sim.programs.host import Unavailable
from sim.programs.linux.x86_64.build import built_parts
from tests.programs.containers.building import (
    base,
    digest,
    hard_link,
    layer,
    lines,
    require,
    scenario,
    symlink,
    write_layout,
    write_saved,
)


@pytest.fixture(autouse=True)
def empty_cache(tmp_path, monkeypatch):
    built_parts()
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))


def stacked(folder, *files):
    return find_image(write_layout(folder / "images", list(map(layer, files))), ["."])


def text_of(image, path):
    return Path(image.real_path(image.find(path)[1])).read_text()


def test_whiteouts_hide_only_what_lower_layers_have(tmp_path):
    image = stacked(
        tmp_path,
        {"a/gone": "", "a/stays": "", "b/old": "", "c/below": "", "d": "file"},
        {"a/.wh.gone": "", "b/new": "", "b/.wh..wh..opq": "", "c": "file", "d": None, "e": "", ".wh.e": ""},
    )
    assert [list(image.entries(path)) for path in ("/a", "/b", "/c", "/")] == [["stays"], ["new"], [], list("abcde")]
    assert stat.S_ISDIR(image.find("/d")[1].mode)


def test_links_modes_and_owners_are_kept(tmp_path):
    image = stacked(
        tmp_path,
        {"usr/bin/a": {"data": "x", "mode": 0o4750, "uid": 7, "gid": 8}, "bin": symlink("usr/bin")},
        {"bin/b": hard_link("./usr/bin/a"), "größe": "y"},
    )
    path, file = image.find("/bin/b")
    assert (path, stat.S_IMODE(file.mode), file.owner, file.links) == ("/usr/bin/b", 0o4750, (7, 8), 2)
    assert text_of(image, "/bin/b") + text_of(image, "/größe") == "xy"


def test_an_archive_writes_nothing_outside_the_cache(tmp_path):
    (outside := tmp_path / "outside").mkdir()
    image = stacked(
        tmp_path, {"link": symlink(str(outside)), "link/a": "", f"{outside}/b": "", f"{'../' * 30}{outside}/c": ""}
    )
    assert not list(outside.iterdir())
    assert list(image.entries(str(outside))) == ["a", "b", "c"]
    (outside / "secret").write_text("x")
    with pytest.raises(Unavailable, match="hard link"):
        stacked(tmp_path, {"a": hard_link(f"{outside}/secret")})


@pytest.mark.parametrize("compress", [bytes, gzip.compress, zstandard.compress])
def test_every_form_of_an_image_has_one_id(tmp_path, compress):
    files = [layer({"a": "text"})]
    image = find_image(write_layout(tmp_path / "images", files, compress=compress), ["."])
    packed = shutil.make_archive(tmp_path / "oci", "tar", tmp_path / "images")
    others = (write_saved(tmp_path / "saved.tgz", files), packed, "images:app", "docker.io/library/app:latest")
    assert text_of(image, "/a") == "text"
    assert {find_image(other, [str(tmp_path)]).id for other in others} == {image.id}


def test_a_layer_is_unpacked_once(tmp_path):
    shared = layer({"a": "1"})
    stacked(tmp_path, {"a": "1"})
    second = write_layout(tmp_path / "second", [shared, layer({"b": "2"})])
    Path(second, "blobs", *digest(shared).split(":")).unlink()
    assert text_of(find_image(second, ["."]), "/a") == "1"


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"compress": lambda data: data.replace(b"text", b"next")}, "is damaged: its digest is"),
        ({"compress": lambda data: gzip.compress(data)[:40]}, "is damaged"),
        ({"architecture": "arm64"}, "built for linux/arm64; build or pull it with --platform linux/amd64"),
        ({"Cmd": 7}, r"is damaged: Expected `array \| null`, got `int`"),
    ],
)
def test_a_bad_image_is_refused_and_leaves_nothing(tmp_path, options, message):
    with pytest.raises(Unavailable, match=message):
        find_image(write_layout(tmp_path / "images", [layer({"a": "text"})], **options), ["."])
    assert not [path for path in (tmp_path / "cache").rglob("*") if path.is_file()]


@pytest.mark.parametrize("limit", ["BYTES_MAX", "ENTRIES_MAX"])
def test_a_layer_beyond_a_limit_is_refused(tmp_path, monkeypatch, limit):
    monkeypatch.setattr(layers, limit, 1)
    with pytest.raises(Unavailable, match="too large; expected at most"):
        stacked(tmp_path, {"a": "text", "b": ""})


@pytest.mark.parametrize(
    ("reference", "message"),
    [
        ("./none", "no such file"),
        ("junk.tar", "not a complete tar"),
        ("./", "neither index"),
        ("--all", "expected a name"),
        ("./images", "PATH:NAME, with one of: a, b"),
    ],
)
def test_a_bad_reference_is_explained(tmp_path, reference, message):
    (tmp_path / "junk.tar").write_text("junk")
    for name in "ab":
        write_layout(tmp_path / "images", [layer({name: ""})], name)
    with pytest.raises(Unavailable, match=message):
        find_image(reference, [str(tmp_path)])


@pytest.mark.parametrize("engine", ["docker", "podman"])
def test_an_engine_pulls_what_it_lacks_and_saves_it_once(tmp_path, monkeypatch, engine):
    saved = write_saved(tmp_path / "saved.tgz", [layer({"a": "text"})])
    (tmp_path / engine).write_text(f"""#!/bin/sh
        cd {tmp_path}; echo $1 >> calls
        case $1 in
          image) [ -e pulled ] && echo '[{{"Id": "sha256:1"}}]';;
          pull) : > pulled;;
          save) /bin/cp {saved} $3;;
        esac""")
    (tmp_path / engine).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.delenv("SEEDSTORM_IMAGES")
    with pytest.raises(Unavailable, match="has not been built"):
        find_image("app:1", [], is_built_here=True)
    for _ in range(2):
        assert text_of(find_image("app:1", []), "/a") == "text"
        PINS.clear()
    assert (tmp_path / "calls").read_text().split() == ["image", "image", "pull", "image", "save", "image"]


@pytest.fixture
def registry(tmp_path, monkeypatch):
    """A registry on the loopback address, and skopeo as the only tool for images."""
    require(shutil.which("skopeo") and shutil.which("docker-registry"), "skopeo and docker-registry")
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    address = f"127.0.0.1:{port}"
    (tmp_path / "registry.yml").write_text(f"version: 0.1\nstorage: {{inmemory: {{}}}}\nhttp: {{addr: '{address}'}}\n")
    (conf := tmp_path / ".config/containers").mkdir(parents=True)
    (conf / "registries.conf").write_text(f'[[registry]]\nlocation = "{address}"\ninsecure = true\n')
    (tools := tmp_path / "tools").mkdir()
    for name in ("skopeo", "cc", "as", "ld"):
        (tools / name).symlink_to(shutil.which(name))
    base()
    with subprocess.Popen(
        ["docker-registry", "serve", tmp_path / "registry.yml"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    ) as server:
        for name, value in (("PATH", tools), ("HOME", tmp_path), ("XDG_RUNTIME_DIR", tmp_path)):
            monkeypatch.setenv(name, str(value))
        monkeypatch.delenv("SEEDSTORM_IMAGES")
        for _ in range(300):
            with socket.socket() as probe:
                if not probe.connect_ex(("127.0.0.1", port)):
                    break
            time.sleep(0.1)
        yield address
        server.kill()


def test_a_dask_worker_gets_the_image_by_its_digest_after_the_tag_has_moved(tmp_path, registry):
    from distributed import Client, LocalCluster

    def push(word):
        layout = write_layout(tmp_path / "images", [base()], Cmd=["sh", "-c", f"echo {word}; sleep 9"])
        subprocess.run(["skopeo", "copy", "--quiet", f"oci:{layout}:app", f"docker://{registry}/app:1"], check=True)

    push("old")
    loaded = scenario(tmp_path, systems={"s": {"model": "program", "parameters": {"container": f"{registry}/app:1"}}})
    task = WorkerTask(loaded.text, loaded.path, (), (), (1,), current_code_version())
    push("new")
    elsewhere = {"XDG_CACHE_HOME": str(tmp_path / "worker")}
    with (
        LocalCluster(n_workers=1, host="127.0.0.1", dashboard_address="127.0.0.1:0", env=elsewhere) as cluster,
        Client(cluster) as client,
    ):
        (row,) = client.submit(run_task, task).result().rows
    assert run(loaded).fingerprint.startswith(row.fingerprint or "none")
    assert list((tmp_path / "worker").rglob("libc.so.6"))
    PINS.clear()
    assert lines(run(loaded)) == ["new"]


def write_index(folder, images, saved=None):
    """Write a layout whose index has one entry for each (annotations, architectures). Returns the entries' digests."""

    def blob(value):
        data = json.dumps(value).encode()
        (folder / "blobs" / digest(data).replace(":", "/")).write_bytes(data)
        return {"digest": digest(data)}

    def manifest(label, architecture):
        write_layout(folder, [layer({})], "last", architecture=architecture, User=f"{label} {architecture}")
        entry = json.loads((folder / "index.json").read_text())["manifests"][-1]
        return {"digest": entry["digest"], "platform": {"os": "linux", "architecture": architecture}}

    absent = {"digest": digest(b"never pulled")}
    entries = [
        blob({"manifests": [*(manifest(number, one) for one in architectures), *[absent] * bool(saved)]})
        | {
            "annotations": dict(
                zip(("org.opencontainers.image.ref.name", "io.containerd.image.name"), names, strict=False)
            )
        }
        for number, (names, architectures) in enumerate(images)
    ]
    (folder / "index.json").write_text(json.dumps({"manifests": entries}))
    if saved:
        (folder / "manifest.json").write_text(json.dumps([{"Config": "arm", "Layers": [], "RepoTags": saved}]))
    return [entry["digest"] for entry in entries]


def test_a_saved_archive_gives_our_platform_and_an_image_by_its_digest(tmp_path):
    images = [(("1", "docker.io/library/box:1"), ["arm64", "amd64"]), ((), ["amd64"])]
    _, untagged = write_index(tmp_path / "images", images, saved=["box:1"])
    assert [find_image(name, []).config.user for name in ("box:1", f"box:1@{untagged}")] == ["0 amd64", "1 amd64"]
    with pytest.raises(Unavailable, match="it is not in"):
        find_image(f"box:1@{digest(b'other')}", [])


def test_a_tag_is_no_name_and_podmans_prefix_is_optional(tmp_path):
    names = [("box", "cache:box"), ("latest", "box:latest"), ("1", "localhost/own:1"), ("2", "a:2"), ("2", "b:2")]
    write_index(tmp_path / "images", [(pair, ["amd64"]) for pair in names])
    found = [find_image(name, [str(tmp_path)]).config.user[0] for name in ("box", "own:1", "./images:1")]
    assert found == ["1", "2", "2"]
    for name, message in (("latest", "it is not in"), ("./images:2", "several images")):
        with pytest.raises(Unavailable, match=message):
            find_image(name, [str(tmp_path)])
