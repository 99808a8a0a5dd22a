"""`model: llm`, as the SDKs of OpenAI and Anthropic see it."""

import json

import pytest

import sim
from sim.scenario.errors import ScenarioErrors
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import lines, system

pytestmark = needs_linux

MAIN = "tests.programs.services.provider_apps"


@pytest.fixture
def project(shared_project):
    return shared_project


def load(project, caller, scenario=None, **parameters):
    provider = {"model": "llm", "https": ["api.openai.com", "api.anthropic.com"], "parameters": parameters}
    app = system(main=f"{MAIN}:run", arguments=[caller], supervisor="never", environment={"PYTHONHASHSEED": 0})
    return project.load(version=3, duration="40s", systems={"llm": provider, "app": app}, **scenario or {})


def completed(loaded):
    result = sim.run(loaded)
    assert "done" in lines(result), "\n".join(lines(result))
    return result


@pytest.mark.parametrize("caller", ["chat", "responses", "messages", "embeddings"])
def test_the_sdks_accept_its_responses(project, caller):
    loaded = load(project, caller)
    assert completed(loaded).fingerprint == completed(loaded).fingerprint


def test_the_record_has_the_tokens_that_the_provider_reports(project):
    whole = next(request for request in completed(load(project, "messages")).requests if request.response[:1] == b"{")
    assert whole.tokens == sum(json.loads(whole.response)["usage"].values())


def test_its_rate_limit_makes_the_sdks_wait(project):
    completed(load(project, "limits", requests_per_minute=2))


def test_a_fault_gives_the_error_body_of_the_provider(project):
    completed(load(project, "overloaded", {"faults": [{"at": "0s", "http": {"nodes": "llm/n1", "status": 529}}]}))


def test_recorded_replies_come_before_rules(project):
    request = {"model": "m", "max_tokens": 9, "messages": [{"role": "user", "content": "refund 1 for old"}]}
    response = {"role": "assistant", "content": [{"type": "text", "text": "It was recorded."}]}
    (project.folder / "calls.jsonl").write_text(json.dumps({"request": request, "response": response}) + "\n")
    rules = [
        {"when": r"refund (\d+) for (?P<who>.*)", "call": "refund", "arguments": {"cents": "$1", "order": "$who"}},
        {"when": "for (.*)", "after": "refund", "say": "Refunded $1 as $result."},
        {"when": "novel", "error": 400, "say": "too long"},
    ]
    completed(load(project, "scripted", rules=rules, recorded="calls.jsonl"))


@pytest.mark.parametrize(
    ("parameters", "message"),
    [
        ({"rules": [{"when": "(", "say": "x"}]}, "expected a regular expression"),
        ({"rules": [{"when": "x"}]}, "expected `say`, `call` or `error`"),
        ({"rules": [{"say": "x", "arguments": {"a": 1}}]}, "`arguments` needs `call`"),
        ({"recorded": "none.jsonl"}, "there is no file 'none.jsonl'"),
        ({"recorded": "bad.jsonl"}, "bad.jsonl:2: expected .* found no 'response'"),
    ],
)
def test_mistakes_get_a_message(project, parameters, message):
    (project.folder / "bad.jsonl").write_text('\n{"request": {}}\n')
    with pytest.raises(ScenarioErrors, match=message):
        load(project, "chat", **parameters)
