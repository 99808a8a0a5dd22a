"""On files, S3 and MongoDB, a broken service fails and a correct one passes. These cases are never sampled.

`tests/compatibility/test_findings.py` does the same for the other stores.
"""

import json
import shutil
import sys
from pathlib import Path

import pytest

from sim.programs import find_installation
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import need_installation, system, verdict

pytestmark = needs_linux

IN_CI = pytest.mark.always(only_in_ci=True)
MOTO = system(command=f"{sys.executable} -m moto.server -H 0.0.0.0 -p 8333", ready=8333) | {"role": "external"}
KEYS = {"BLOB_USER": "app", "BLOB_PASSWORD": "sesame", "COOKIE_SECRET": "other"}


def seaweedfs(folder):
    need_installation("seaweedfs")
    identity = {"name": "app", "credentials": [{"accessKey": "app", "secretKey": "sesame"}], "actions": ["Admin"]}
    (folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
    weed = find_installation("", "seaweedfs") / "bin/weed"
    options = (
        "-dir=/data -ip=127.0.0.1 -ip.bind=0.0.0.0 -master.volumeSizeLimitMB=8 -volume.max=30 -s3.config=/app/s3.json"
    )
    return system(command=f"{weed} server -s3 {options}", ready=8333) | {"role": "store"}


@pytest.fixture
def upload(shared_project):
    """Runs one upload, and crashes the service between its two writes."""
    folder = shared_project.folder
    shutil.copy(Path(__file__).with_name("documents.py"), folder)
    (folder / "upload.sh").write_text("curl localhost:8000/\ncurl -X POST localhost:8000/documents\n")

    def run(store, variables, *, crash_at="4300ms", program=None, **options):
        environment = {"STORE": store, "ENDPOINT": "http://db:8333", "AWS_EC2_METADATA_DISABLED": "true", **variables}
        systems = {"web": system(**(program or {"main": "documents:main"}), environment=environment)}
        if store == "mongodb":
            need_installation(store)
            systems["db"] = {"model": store}
        elif store != "files":
            systems["db"] = MOTO if store == "moto" else seaweedfs(folder)
        requests = {"file": "upload.sh", "every": "3s", "quiet": "1s", "within": "0s", **options}
        crash = {
            "at": crash_at,
            "for": "100ms",
            "crash": {"nodes": "web/n1" if "db" in systems else "n1", "disk": "keep"},
        }
        return shared_project.run(
            version=3, duration="6s", systems=systems, workload={"system": "web", "requests": requests}, faults=[crash]
        )

    return run


def notes_of(run):
    return "\n".join(note for _, note in run.warnings)


@pytest.mark.parametrize(
    ("store", "missing"),
    [
        pytest.param("files", "web.files/uploads/*.txt (4 bytes", marks=pytest.mark.always),
        pytest.param("seaweedfs", "db.uploads/*.txt (4 bytes", marks=IN_CI),
        pytest.param("mongodb", "body.text=text", marks=IN_CI),
    ],
)
def test_an_entry_without_its_document_fails(upload, store, missing):
    found = verdict(upload(store, KEYS | {"BROKEN": "1"}), "all-or-nothing")
    assert found.variant == "POST /documents: half-done", found
    assert f"missing: {missing}" in "\n".join(found.because)


@pytest.mark.parametrize(
    ("store", "note"),
    [
        pytest.param("files", "which fails no check: web.files/uploads/*.txt", marks=pytest.mark.always),
        pytest.param("seaweedfs", "which fails no check: db.uploads/*.txt", marks=IN_CI),
        pytest.param("mongodb", "compared: db.app.documents, db.app.entries", marks=IN_CI),
    ],
)
def test_the_correct_service_passes(upload, store, note):
    run = upload(store, KEYS)
    assert run.verdict == "pass", run.checks
    assert note in notes_of(run)


@pytest.mark.parametrize("program", [None, {"command": f"{sys.executable} /app/documents.py", "ready": 8000}])
def test_logs_caches_and_embedded_databases_may_be_missing(upload, program):
    run = upload("files", {}, crash_at="5s", program=program)
    assert run.verdict == "pass", run.checks
    assert "files and objects compared: web.files/uploads/*.txt" in notes_of(run).splitlines()
    assert "web.files/audit.txt" in notes_of(run)


def test_a_path_can_be_ignored(upload):
    run = upload("files", {"BROKEN": "1"}, ignore="uploads/*")
    assert run.verdict == "pass", run.checks
    assert "matches no" not in notes_of(run)


def test_an_external_bucket_is_found_without_settings_and_its_reader_leaves_no_records(upload):
    run = upload("moto", {"BROKEN": "1"})
    assert verdict(run, "all-or-nothing").status == "fail"
    assert run.requests == ()


def test_a_bucket_whose_secret_is_unknown_is_no_pass_and_the_advice_works(upload):
    found = verdict(upload("seaweedfs", {"BROKEN": "1"}), "all-or-nothing")
    assert found.status == "unknown"
    assert "SignatureDoesNotMatch" in found.detail
    assert "s3://ACCESS_KEY:SECRET_KEY@db:8333/BUCKET" in found.detail
    assert upload("seaweedfs", {"BROKEN": "1"}, stores="s3://app:sesame@db:8333/uploads").verdict == "fail"
    assert upload("seaweedfs", {"BROKEN": "1"}, ignore="store:db").verdict == "pass"
