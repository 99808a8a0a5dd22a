"""`sim new --openapi` writes requests that the reader accepts, and whose values carry over."""

import json
import re
import sys

import pytest

from sim.cli import main
from sim.recorded.files import Reply, read_recording
from sim.recorded.session import Session

SHOP = """
openapi: 3.0.3
servers: [{url: "http://localhost:8000/v1"}]
security: [{bearer: []}]
paths:
  /items/{itemId}:
    delete: {}
    put: {requestBody: {$ref: "#/components/requestBodies/Item"}}
  /items:
    post:
      requestBody: {$ref: "#/components/requestBodies/Item"}
      responses: {201: {content: {application/json: {schema: {properties: {id: {type: integer}}}}}}}
  /import:
    post: {requestBody: {content: {application/xml: {schema: {type: object}}}}}
  /login:
    post:
      security: []
      requestBody: {content: {application/x-www-form-urlencoded: {schema: {required: [username, password]}}}}
      responses: {200: {content: {application/json: {schema: {properties: {access_token: {type: string}}}}}}}
components:
  securitySchemes: {bearer: {type: http, scheme: bearer}}
  requestBodies:
    Item: {content: {application/json: {schema: {$ref: "#/components/schemas/Item"}}}}
  schemas:
    Item:
      required: [id, name, price, code]
      properties:
        id: {type: integer, readOnly: true}
        name: {type: string, example: "{{tea}}"}
        price: {type: integer, minimum: 5, exclusiveMinimum: true}
        code: {type: string}
        parent: {$ref: "#/components/schemas/Item"}
"""


@pytest.fixture
def new(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def new(text, *words):
        (tmp_path / "api.yaml").write_text(text)
        return main(["new", "--openapi", "api.yaml", *words])

    return new


def sent_requests():
    requests = read_recording("requests.http", ["."]).requests
    session, sent = Session(requests), []
    for number in range(1, len(requests) + 1):
        sent.append(session.prepared(number))
        session.learn(number, Reply(200, (), json.dumps({"access_token": "abc", "id": 40 + number})))
    return sent


def test_the_requests_log_in_create_update_and_delete(new, capsys):
    assert new(SHOP) == 0
    sent = sent_requests()
    assert [f"{request.method} {request.url.removeprefix('http://localhost:8000/v1')}" for request in sent] == [
        "POST /login", "POST /items", "PUT /items/42", "DELETE /items/42",
    ]  # fmt: skip
    assert sent[0].body == "username=CHANGE_ME&password=CHANGE_ME"
    assert json.loads(sent[1].body) == {"name": "{{tea}}", "price": 6, "code": "code2"}
    assert dict(sent[3].headers) == {"Authorization": "Bearer abc"}
    printed = capsys.readouterr().out
    assert "fill in username, password" in printed
    assert "left out POST /import" in printed


def test_a_pattern_gets_the_same_drawn_value_each_time(new, tmp_path):
    text = SHOP.replace("code: {type: string}", "code: {type: string, pattern: '^[A-Z]{2}-[0-9]{3}$'}")
    assert (new(text), new(text, "again")) == (0, 0)
    assert re.fullmatch("[A-Z]{2}-[0-9]{3}", json.loads(sent_requests()[1].body)["code"])
    assert (tmp_path / "again.http").read_text() == (tmp_path / "requests.http").read_text()
    assert not (tmp_path / ".hypothesis").exists()


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("swagger: '2.0'", "found Swagger 2"),
        ("openapi: 3.1.0", "expected operations under `paths`"),
        ("openapi: 3.1.0\npaths: {/a: {get: {parameters: [{name: a}]}}}", "api.yaml:2: GET /a: expected what OpenAPI"),
        (SHOP.replace("#/components/schemas/Item", "other.yaml#/Item"), "Nothing else is read or fetched"),
        (SHOP.replace("schemas/Item", "schemas/Absent"), "expected a $ref that leads to a definition"),
    ],
)
def test_a_bad_document_gets_one_message_and_no_file(new, tmp_path, capsys, text, message):
    assert new(text) == 4
    assert message in capsys.readouterr().err
    assert not (tmp_path / "requests.http").exists()


def test_a_missing_library_is_named(new, capsys, monkeypatch):
    monkeypatch.setitem(sys.modules, "hypothesis_jsonschema", None)
    assert new(SHOP) == 4
    assert "pip install 'seedstorm[openapi]'" in capsys.readouterr().err
