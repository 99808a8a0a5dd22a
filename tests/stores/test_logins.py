"""Each server is recognised, and gets the logins that the scenario contains."""

import hashlib

import pytest

from sim.recorded.logins import plan_of
from sim.scenario.roles import roles_of
from sim.scenario.schema import RequestsEntry, Scenario
from sim.stores import s3
from sim.stores.store import Login
from sim.stores.table import ROLE_IMAGES
from sim.wire.http import HttpRequest
from tests.programs.services.running import system


def test_the_images_that_decide_fault_plans_are_those_of_release_645bf38():
    assert hashlib.sha256(" ".join(sorted(ROLE_IMAGES)).encode()).hexdigest()[:16] == "3a6cef70ef374641"


@pytest.mark.parametrize(
    ("image", "variables", "role", "expected"),
    [
        ("postgres:17", {"POSTGRES_PASSWORD": "p"}, "store", ("PostgreSQL", "postgres", "p")),
        ("percona:8", {"MYSQL_ROOT_PASSWORD": "p"}, "service", ("MySQL", "root", "p")),
        ("percona/percona-server-mongodb", {}, "service", ("MongoDB", "", "")),
        (
            "mongo:8",
            {"MONGO_INITDB_ROOT_USERNAME": "u", "MONGO_INITDB_ROOT_PASSWORD": "p"},
            "store",
            ("MongoDB", "u", "p"),
        ),
        ("mongo-express", {}, "service", None),
        ("minio/minio", {"ARTIFACTS": "s3://db/models"}, "store", None),
    ],
)
def test_an_image_gives_its_login_and_keeps_its_role(image, variables, role, expected):
    systems = {"web": system(command="true"), "db": system(container=image, environment=variables)}
    scenario = Scenario.model_validate(
        {"version": 3, "name": "a", "duration": "1s", "systems": systems, "roles_from": "software"}
    )
    accesses = plan_of(scenario, RequestsEntry(file="a")).accesses.get("db", [])
    assert next(((server.name, login.user, login.password) for server, login in accesses), None) == expected
    assert roles_of(scenario)["db"] == role


@pytest.mark.parametrize(
    ("target", "authorization", "secrets"),
    [
        ("/", "AWS4-HMAC-SHA256 Credential=k/20270101/eu/s3/aws4_request", ["right"]),
        ("/b/o?X-Amz-Credential=k%2F20270101%2Feu%2Fs3%2Faws4_request", "", ["right"]),
        ("/", "AWS4-HMAC-SHA256 Credential=k/20270101/eu/sqs/aws4_request", []),
        ("/fetch?url=o%3FX-Amz-Credential%3Dk/20270101/eu/s3/aws4_request", "", []),
    ],
)
def test_only_a_request_that_is_signed_for_s3_gives_a_login(target, authorization, secrets):
    sent = HttpRequest({"authorization": authorization}, method="PUT", target=target)
    variables = [{"DB_PASSWORD": "wrong", "MINIO_ROOT_USER": "k", "MINIO_ROOT_PASSWORD": "right"}]
    logins = s3.logins_from_request(Login("db", 9000), sent, variables)
    assert [login.password for login in logins][:1] == secrets
