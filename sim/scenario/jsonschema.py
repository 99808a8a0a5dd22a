"""Generates the JSON Schema (draft 2020-12) of scenario files from the pydantic classes that validate them."""

import json
from typing import Any

from pydantic.json_schema import GenerateJsonSchema
from pydantic_core.core_schema import ModelSchema

from sim.checks.registry import find_check, options_model, registered_checks, required_options
from sim.faults import load_installed_faults
from sim.faults.fault import FAULTS
from sim.faults.link import link_short_forms
from sim.scenario.options import options_of
from sim.scenario.schema import Scenario, When

Json = dict[str, Any]

_REF = "#/$defs/{model}"
_NULL: Json = {"type": "null"}


class _Describing(GenerateJsonSchema):
    """Adds the description of each key, which editors show."""

    def model_schema(self, schema: ModelSchema) -> Json:
        result = super().model_schema(schema)
        for option in options_of(schema["cls"]):
            if option.about:
                result["properties"][option.key]["description"] = option.about
        return result


def schema_text() -> str:
    """Return the schema as JSON with sorted keys."""
    return json.dumps(schema(), indent=2, sort_keys=True) + "\n"


def schema() -> Json:
    result: Json = Scenario.model_json_schema(ref_template=_REF, by_alias=True, schema_generator=_Describing)
    definitions: Json = result.setdefault("$defs", {})
    for key, items in (("faults", _faults(definitions)), ("checks", _checks(definitions))):
        about = result["properties"][key]["description"]
        result["properties"][key] = {"type": "array", "items": {"anyOf": items}, "description": about}
    workload = result["properties"]["workload"]
    result["properties"]["workload"] = {"anyOf": [workload["items"], workload]} | {
        "description": workload.pop("description")
    }
    result["properties"]["nemesis"]["anyOf"].insert(0, {"const": "auto"})
    nemesis = definitions["Nemesis"]
    nemesis["anyOf"] = [{"required": keys} for keys in (["every", "kinds"], ["auto"], ["except"], ["also"], ["keep"])]
    del nemesis["properties"]["every"]["default"]
    _allow_compose(result)
    _allow_auto_settle(result)
    result["required"].remove("name")
    return {"$schema": "https://json-schema.org/draft/2020-12/schema", "title": "Seedstorm scenario"} | result


def _allow_auto_settle(result: Json) -> None:
    """With `settle: auto`, a scenario needs no `duration`."""
    settle = result["properties"]["settle"]
    result["properties"]["settle"] = {"description": settle.pop("description"), "anyOf": [{"const": "auto"}, settle]}
    result["required"].remove("duration")
    result["if"] = {"required": ["settle"], "properties": {"settle": {"const": "auto"}}}
    result["else"] = {"required": ["duration"]}


def _allow_compose(result: Json) -> None:
    """With `compose`, a scenario needs no `systems`, and a system no `model`. A list of one name may be that name."""
    definitions = result["$defs"]
    result["required"].remove("systems")
    each_system = {"additionalProperties": {"required": definitions["SystemEntry"].pop("required")}}
    result["anyOf"] = [{"required": ["systems"], "properties": {"systems": each_system}}, {"required": ["compose"]}]
    for section in ("SystemEntry", "ComposeEntry", "TestsEntry"):
        for key in definitions[section]["properties"].values():
            if key.get("items") == {"type": "string"}:
                key["type"] = ["array", "string"]
    result["properties"]["compose"]["anyOf"].append(definitions["ComposeEntry"]["properties"]["files"])


def _subschema(model: Any, definitions: Json) -> Json:
    """Return the schema of a class, and move its `$defs` into `definitions`."""
    result: Json = model.model_json_schema(ref_template=_REF, by_alias=True, schema_generator=_Describing)
    definitions.update(result.pop("$defs", {}))
    return result


def _has_required(model: Any) -> bool:
    return any(field.is_required() for field in model.model_fields.values())


def _faults(definitions: Json) -> list[Json]:
    """Return one alternative per fault: the timing keys plus the fault's own key."""
    load_installed_faults()
    timing_keys = _subschema(When, definitions)["properties"]
    alternatives = []
    for name, fault in FAULTS.items():
        definitions[f"fault {name}"] = _subschema(fault, definitions)
        body: Json = {"$ref": f"#/$defs/fault {name}"}
        # Short forms: `call: module:function`, and a key without a value if the fault has no required options.
        others = [*([{"type": "string"}] if name == "call" else []), *([] if _has_required(fault) else [_NULL])]
        value_schema = {"anyOf": [body, *others]} if others else body
        alternatives.append(
            {
                "type": "object",
                "properties": timing_keys | {name: value_schema},
                "required": [name],
                "additionalProperties": False,
            }
        )
    short_forms = {name: definitions["fault link"]["properties"][name] for name in link_short_forms()}
    required = [{"required": [name]} for name in short_forms]
    keys = timing_keys | short_forms
    return [*alternatives, {"type": "object", "properties": keys, "anyOf": required, "additionalProperties": False}]


def _checks(definitions: Json) -> list[Json]:
    """Return the alternatives for a check: a bare name, or a name with options."""
    checks = {name: check for name in registered_checks() if (check := find_check(name)) is not None}
    by_path = {"type": "string", "pattern": ":"}  # a user's check, named as module:Class
    alternatives: list[Json] = [
        {"enum": [name for name, check in checks.items() if not required_options(check)]},
        {"const": "agreement", "description": "A check of the models that replicate a log or a ledger."},
        by_path,
        {"type": "object", "propertyNames": by_path, "minProperties": 1, "maxProperties": 1},
    ]
    for name, check in checks.items():
        options = options_model(check)
        value_schema: list[Json] = [_subschema(options, definitions)]
        if len(required_options(check)) == 1:
            value_schema += [{"type": "string"}, value_schema[0]["properties"][required_options(check)[0]]]
        if not _has_required(options):
            value_schema.append(_NULL)
        alternatives.append(
            {
                "type": "object",
                "properties": {name: {"anyOf": value_schema}},
                "required": [name],
                "additionalProperties": False,
            }
        )
    return alternatives
