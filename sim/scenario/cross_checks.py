"""Finds the errors in a scenario file that schema validation misses: conflicting times and unknown names.

A scenario deploys systems, each of which runs a model such as `raft`. Its nemesis is the random fault generator. In the
last `settle` ns of its duration, all faults are healed.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from importlib.util import find_spec
from inspect import getattr_static

import pydantic

from sim.checks.check import Check, NotApplicable
from sim.checks.registry import BUILT_IN
from sim.checks.verdict import NO_EXCEPTION
from sim.faults.fault import FAULTS, Fault
from sim.faults.kinds import expanded, kind_of_option, known_kinds
from sim.faults.link import link_short_forms
from sim.faults.selectors import selector_errors
from sim.model import CURRENT_FOLDERS, Model, UnknownModel, describe_user_error, find_model
from sim.output.suggestions import did_you_mean  # returns a suffix such as ", did you mean 'x'?"
from sim.scenario.auto import allowed_kinds
from sim.scenario.check_context import create_check
from sim.scenario.deployment import (
    REQUEST_CHECKS,
    client_names,
    fixed_roles,
    model_of,
    recorded_workload,
    runs_programs,
    server_names,
    software_of,
)
from sim.scenario.error_messages import error_message
from sim.scenario.roles import roles_of, words_of
from sim.scenario.schema import FaultEntry, Nemesis, Scenario, SystemEntry, WorkloadEntry
from sim.scenario.swarm import merge_parameters
from sim.world.quantities import DURATION
from sim.world.script import READS
from sim.world.units import format_ns

LocatedError = tuple[tuple[str | int, ...], str]
"""(path in the scenario, error message)"""


def cross_check(scenario: Scenario) -> Iterator[LocatedError]:
    """Yield all errors of a scenario that has passed schema validation."""
    yield from _validate_times(scenario)
    models: dict[str, Model] = {}
    for name, entry in scenario.systems.items():
        try:
            models[name] = model_of(entry)
        except UnknownModel as error:
            hint = did_you_mean(error.name, error.known) if not error.reason else f": {error.reason}"
            yield ("systems", name, "model"), f"no model named {error.name!r}{hint}"
        else:
            yield from validate_system(name, entry, models[name])
            yield from _validate_dependencies(scenario, name)
    if len(models) == len(scenario.systems):
        workload_errors = list(_validate_workloads(scenario, models))
        yield from workload_errors
        yield from _validate_checks(scenario, models)
        yield from _validate_zones(scenario)
        yield from _validate_tests(scenario, models)
        yield from _validate_roles(scenario)
        # Client names come from the explicit operations. If those have errors, skip the checks that need the names.
        if not (workload_errors and any(entry.operations for entry in scenario.workload)):
            yield from _validate_faults(scenario, models)
            yield from _validate_missing_links(scenario)
    yield from _validate_nemesis(scenario)


def _validate_times(scenario: Scenario) -> Iterator[LocatedError]:
    if scenario.duration == 0:
        yield ("duration",), "expected more than 0s"
    elif scenario.settle >= scenario.duration:
        yield (
            ("settle",),
            f"{format_ns(scenario.settle)} is not shorter than the duration, {format_ns(scenario.duration)}",
        )
    settle_start = scenario.duration - scenario.settle
    reason = " (duration - settle)" if scenario.settle else "; write a longer `duration`"
    for index, entry in enumerate(scenario.faults):
        at = entry.when.at
        if at is not None and at >= settle_start:
            yield (
                ("faults", index, "at"),
                f"{format_ns(at)} is not before {format_ns(settle_start)}, when everything heals{reason}",
            )
    if scenario.nemesis is not None and scenario.nemesis.start >= settle_start:
        yield ("nemesis", "start"), f"not before {format_ns(settle_start)}, when everything heals"


def validate_system(name: str, entry: SystemEntry, model: Model) -> Iterator[LocatedError]:
    path = ("systems", name)
    if entry.https and find_spec("cryptography") is None:
        yield (*path, "https"), "its certificate needs a library: pip install cryptography"
    if entry.cost is not None and software_of(entry) in ("actors", "maelstrom"):
        yield (*path, "cost"), f"this key applies only to real programs with sockets, found the model {entry.model}"
    if entry.mutant is not None and entry.mutant not in model.mutants:
        hint = model.extension_hint(entry.mutant) or did_you_mean(entry.mutant, tuple(model.mutants))
        yield (*path, "mutant"), f"{entry.model} has no mutant {entry.mutant!r}{hint}"
    try:
        parameters = model.parameters.model_validate(dict(entry.parameters))
    except pydantic.ValidationError as error:
        for details in error.errors():
            yield (*path, "parameters", *details["loc"]), error_message(details, model.parameters)
        return
    for parameter, message in model.validate(parameters, entry.nodes):
        yield (
            (
                *path,
                *(("parameters", parameter) if parameter in entry.parameters else ("nodes" if parameter else "model",)),
            ),
            message,
        )


def _validate_dependencies(scenario: Scenario, name: str) -> Iterator[LocatedError]:
    """Check the parameters with which real programs wait for other systems."""
    keys = ("depends_on", "starts_after") if find_model(scenario.systems[name].model).is_program else ("depends_on",)

    def needs(system: str, key: str) -> list[str]:
        return words_of(scenario.systems[system], key) if system in scenario.systems else []

    for key in keys:
        path, reached = ("systems", name, "parameters", key), needs(name, key)
        for other in needs(name, key):
            if other not in scenario.systems:
                yield path, f"no system named {other!r}{did_you_mean(other, tuple(scenario.systems))}"
        for other in reached:
            reached += [further for one in keys for further in needs(other, one) if further not in reached]
        if name in reached:
            yield path, f"{name} would wait for itself, so it would never start"


def _validate_roles(scenario: Scenario) -> Iterator[LocatedError]:
    for name, entry in scenario.systems.items():
        path, is_job = ("systems", name, "role"), bool(entry.parameters.get("job"))
        if entry.role == "job" and not is_job:
            yield path, "only a program can be a job; expected `model: program`, without `job: false`"
        elif entry.role not in (None, "job") and is_job:
            yield path, f"found {entry.role}, but the parameter `job` makes it a job; remove one of the two"
        if entry.effects is not None and not entry.https and roles_of(scenario).get(name) != "external":
            yield ("systems", name, "effects"), "this key applies only to a system with `role: external`"
    if scenario.nemesis is not None and set(roles_of(scenario).values()) == {"external"}:
        yield ("nemesis",), "all systems are external, which leaves none to test; give one `role: service`"


def _validate_tests(scenario: Scenario, models: dict[str, Model]) -> Iterator[LocatedError]:
    if (tests := scenario.tests) is None:
        return
    for key, name in (*(("spare", name) for name in tests.spare), ("system", tests.system)):
        if name is not None and name not in models:
            yield ("tests", key), f"no system named {name!r}{did_you_mean(name, tuple(models))}"
    if set(tests.spare) >= set(models):
        yield ("tests", "spare"), "this leaves no system that faults can hit"
    if scenario.count_from != "ready":
        yield ("tests",), "tests begin when all systems are ready; write `version: 3` or `count_from: ready`"
    misplaced = (
        ("folder", "template", "parallel", "every") if tests.singleton else ("system", "environment", "must_pass")
    )
    for key in sorted(tests.model_fields_set.intersection(misplaced)):
        yield ("tests", key), f"this key applies only to {'test templates' if tests.singleton else '`singleton`'}"


def _validate_workloads(scenario: Scenario, models: dict[str, Model]) -> Iterator[LocatedError]:
    for index, entry in enumerate(scenario.workload):
        path = ("workload", index)
        name = entry.system or next(iter(scenario.systems))
        if name not in models:
            yield (*path, "system"), f"no system named {name!r}{did_you_mean(name, tuple(models))}"
        elif entry.system is None and len(models) > 1:
            yield path, f"expected 'system', one of {', '.join(models)}"
        elif entry.requests is not None:
            yield from _validate_requests(path, scenario, entry, name)
        else:
            model = models[name].with_parameters(scenario.systems[name].parameters)
            yield from _validate_verbs(path, entry, model, server_names(scenario)[name])


def _validate_requests(
    path: tuple[str | int, ...], scenario: Scenario, entry: WorkloadEntry, system: str
) -> Iterator[LocatedError]:
    from sim.recorded.files import BadRecording, read_recording  # most scenarios have no need of it

    assert entry.requests is not None
    for key in sorted(entry.model_fields_set - {"system", "requests", "timeout"}):
        yield (*path, key), "this key does not apply to `requests`; `requests.every` sets their pace"
    if len(scenario.workload) > 1 or scenario.tests is not None:
        yield (*path, "requests"), "other clients would change the stores too; remove the other workloads and `tests`"
    if software_of(scenario.systems[system]) == "actors":
        yield (*path, "requests"), f"expected a real program that serves HTTP, but {system} is a model"
    if scenario.count_from != "ready":
        yield (
            (*path, "requests"),
            "requests begin when all systems are ready; write `version: 3` or `count_from: ready`",
        )
    try:
        read_recording(entry.requests.file, CURRENT_FOLDERS)
    except BadRecording as error:
        yield (*path, "requests"), str(error)


def _validate_verbs(
    path: tuple[str | int, ...], entry: WorkloadEntry, model: Model, servers: Sequence[str]
) -> Iterator[LocatedError]:
    known = tuple(model.all_verbs)  # the operations of clients and operators
    for verb in entry.mix:
        if verb not in known:
            yield (*path, "mix", verb), f"{model.name} has no operation {verb!r}{did_you_mean(verb, known)}"
    if entry.mix and not sum(entry.mix.values()):
        yield (*path, "mix"), "expected at least one weight above 0"
    if entry.phases and entry.operations is not None:
        yield (*path, "phases"), "phases change random operations; remove them or `operations`"
    for number, phase in enumerate(entry.phases):
        if not (phase.reads or phase.rate):
            yield (*path, "phases", number), "this phase changes nothing; expected `reads: true` or a `rate`"
        if phase.reads and not any(entry.mix.get(verb) if entry.mix else verb in model.verbs for verb in READS):
            yield (*path, "phases", number, "reads"), f"expected {' or '.join(READS)} among the workload's verbs"
    for number, operation in enumerate(entry.operations or ()):
        yield from _validate_operation((*path, "operations", number), operation, model, servers)


def _validate_operation(
    path: tuple[str | int, ...], operation: dict[str, object], model: Model, servers: Sequence[str]
) -> Iterator[LocatedError]:
    """Validate an explicit operation such as {at: 2s, client: c1, put: [x, 17]}."""
    verbs = [key for key in operation if key not in ("at", "client")]
    if len(verbs) != 1 or verbs[0] not in model.all_verbs:
        verb = verbs[0] if verbs else ""
        yield (*path, verb) if verb else path, f"expected one operation{did_you_mean(verb, tuple(model.all_verbs))}"
        return
    arguments = operation[verbs[0]]
    given = len(arguments) if isinstance(arguments, list) else 1
    argument_count = model.all_verbs[verbs[0]]  # not counting the key
    if given != 1 + argument_count:
        yield (*path, verbs[0]), f"expected the key and {argument_count} more, found {given} entries"
    else:
        key = arguments[0] if isinstance(arguments, list) else arguments
        yield from (((*path, verbs[0]), message) for message in model.validate_key(verbs[0], str(key), servers))
    if not isinstance(operation.get("client", "c1"), str):
        yield (*path, "client"), "expected the name of a client"
    try:
        DURATION.parse(operation.get("at"))
    except ValueError as error:
        yield (*path, "at"), str(error)


def _validate_checks(scenario: Scenario, models: dict[str, Model]) -> Iterator[LocatedError]:
    created: list[Check | None] = []
    for index, entry in enumerate(scenario.checks):
        reasons = []
        for system in models:
            try:
                created.append(create_check(entry, scenario, system))
            except NotApplicable as reason:
                reasons.append(str(reason))
            except Exception as error:  # the user's class may raise anything
                reasons = [describe_user_error(error)] * len(models)
                break
        if len(reasons) == len(models):
            yield ("checks", index, entry.name), "; ".join(dict.fromkeys(reasons))
    named: list[LocatedError] = [(("known", index, "check"), one.check) for index, one in enumerate(scenario.known)]
    if scenario.expect.startswith("violates "):
        named.append((("expect", "violates"), scenario.expect.removeprefix("violates ")))
    for path, written in named:
        listed = [entry.name for entry in scenario.checks]
        model_checks = [name for model in models.values() for name in model.checks_with(listed)]
        known = [*model_checks, *(check.name for check in created if check is not None), *BUILT_IN, "recovery"]
        known.append(NO_EXCEPTION)
        known += ["test-commands"] if scenario.tests else []
        known += REQUEST_CHECKS if recorded_workload(scenario) else ()
        known += ["verify", "assertions", "deadlock"] if runs_programs(scenario) else []
        system, _, rest = written.rpartition("/")
        name = rest if system in scenario.systems else written
        if name not in known and written.partition(" ")[0] not in BUILT_IN and name.partition(" ")[0] not in BUILT_IN:
            yield path, f"no check named {name!r}{did_you_mean(name, tuple(dict.fromkeys(known)))}"
    if scenario.known and scenario.expect != "pass":
        yield ("expect",), "`expect` would hide failures that `known` does not list; remove `expect`"


def _validate_faults(scenario: Scenario, models: dict[str, Model]) -> Iterator[LocatedError]:
    names = [*(name for group in server_names(scenario).values() for name in group), *client_names(scenario)]
    roles = [role for name, model in models.items() for role in model.roles_with(scenario.systems[name].parameters)]
    roles += fixed_roles(scenario)
    seen: dict[str, int] = {}
    for index, entry in enumerate(scenario.faults):
        yield from _validate_selectors(index, entry, names, roles, scenario)
        if entry.when.after is not None:
            for _, message in selector_errors(entry.when.after.nodes, names, roles, tuple(scenario.systems)):
                yield ("faults", index, "after", "node"), message
            for _, message in selector_errors(
                getattr(entry.when.after, "to", ()), names, roles, tuple(scenario.systems)
            ):
                yield ("faults", index, "after", "to"), message
        if entry.when.aim is not None:
            for _, message in selector_errors(entry.when.aim.nodes or (), names, roles, tuple(scenario.systems)):
                yield ("faults", index, "aim", "nodes"), message
        if entry.when.id is not None:
            if entry.when.id in seen:
                yield ("faults", index, "id"), f"{entry.when.id!r} is already the id of faults.{seen[entry.when.id]}"
            seen[entry.when.id] = index


def _validate_selectors(
    index: int, entry: FaultEntry, names: Sequence[str], roles: Sequence[str], scenario: Scenario
) -> Iterator[LocatedError]:
    verb = type(entry.fault).verb  # the fault's name in a scenario, such as `crash`
    for field, selector in entry.fault.selectors():
        for member, message in selector_errors(selector, names, roles, tuple(scenario.systems)):
            role = member.partition("role:")[2]
            hints = (_role_hint(system, role) for system in scenario.systems.values() if role)
            hint = next(filter(None, hints), "")
            yield ("faults", index, verb, field), f"no role {role!r}{hint}" if hint else message


def _role_hint(entry: SystemEntry, role: str) -> str:
    """Return a message suffix that names the parameter which would add a role, or an empty string."""
    model = model_of(entry)
    for parameter in model.extensions:
        with suppress(pydantic.ValidationError):
            parameters = model.parameters.model_validate({**entry.parameters, parameter: True})
            size = model.servers_needed(parameters) if model.servers_needed else entry.nodes
            if role in model.fixed_roles(parameters, [f"n{number}" for number in range(size)]):
                return f"; it needs `parameters: {{{parameter}: true}}`"
    return model.extension_hint(role)


def _validate_missing_links(scenario: Scenario) -> Iterator[LocatedError]:
    """Validate the node names in `network.missing`, which lists the pairs of nodes that have no link."""
    names = [*(name for group in server_names(scenario).values() for name in group), *client_names(scenario)]
    for index, pair in enumerate(scenario.network.missing):
        for name in pair:
            if name not in names:
                yield ("network", "missing", index), f"no node named {name!r}{did_you_mean(name, names)}"


def _validate_zones(scenario: Scenario) -> Iterator[LocatedError]:
    zones = scenario.network.zones
    if zones is None:
        return
    for index, link in enumerate(zones.links):
        for name in link.zones:
            if name not in zones.members:
                yield (
                    ("network", "zones", "links", index),
                    f"no zone named {name!r}{did_you_mean(name, tuple(zones.members))}",
                )


def _validate_nemesis(scenario: Scenario) -> Iterator[LocatedError]:
    if scenario.nemesis is None:
        return
    known = [verb for verb in FAULTS if verb != "call"] + link_short_forms()
    for kind in scenario.nemesis.kinds:
        if kind not in known:
            yield ("nemesis", "kinds", kind), f"no fault named {kind!r}{did_you_mean(kind, known)}"
        elif kind in FAULTS and (reason := _why_not_drawable(FAULTS[kind], wide=scenario.nemesis.wide)):
            yield ("nemesis", "kinds", kind), reason
    yield from _validate_choices(scenario, scenario.nemesis)
    yield from _validate_auto(scenario.nemesis)


def _validate_auto(nemesis: Nemesis) -> Iterator[LocatedError]:
    """Validate the keys that depend on `auto`, and the names of kinds."""
    given = [
        Nemesis.model_fields[name].alias or name for name in Nemesis.model_fields if name in nemesis.model_fields_set
    ]
    if nemesis.auto:
        drawn = (key for key in given if key in ("every", "for", "kinds", "swarm", "aimed", "wide", "stragglers"))
        yield from ((("nemesis", key), "`auto` chooses this for each seed; remove one of the two") for key in drawn)
        if not allowed_kinds(nemesis):
            yield ("nemesis", "except"), "no kind of fault is left; remove the nemesis instead"
    else:
        missing = [key for key in ("every", "kinds") if key not in given]
        hint = ", or `auto: true`" if len(missing) == 2 else ""
        yield from ((("nemesis", key), f"missing, expected a key {key!r}{hint}") for key in missing)
        yield from (
            (("nemesis", key), "goes only with `auto: true`")
            for key in ("also", "keep", "at_calls", "episodes", "fitted", "stalls")
            if key in given
        )
    known = [kind for kind in known_kinds() if kind != "call"]
    for key, names in (("except", nemesis.except_), ("also", nemesis.also)):
        for index, name in enumerate(names):
            if name not in known:
                hint = f", did you mean {kind!r}?" if (kind := kind_of_option(name)) else did_you_mean(name, known)
                yield ("nemesis", key, index), f"no kind of fault named {name!r}{hint}"
            elif key == "also" and set(expanded([name])) <= set(expanded(nemesis.except_)):
                yield ("nemesis", key, index), f"`except` leaves out {name!r}; remove it from one of the two"
            elif key == "also" and name in FAULTS and (reason := _why_not_drawable(FAULTS[name], wide=True)):
                yield ("nemesis", key, index), reason


def _why_not_drawable(fault: type[Fault], *, wide: bool) -> str:
    """Return an error message if the nemesis cannot draw the fault's required options. Otherwise return "".

    With `wide`, the nemesis also draws rare variants and extreme values, using the method `draw_wide`.
    """
    methods = ("draw", "draw_wide") if wide else ("draw",)
    if any(getattr_static(fault, name) is not vars(Fault)[name] for name in methods):
        return ""
    try:
        fault()
    except pydantic.ValidationError as error:
        reasons = "; ".join(error_message(details, fault) for details in error.errors())
        return (
            f"a nemesis cannot draw {fault.verb!r}, which needs options ({reasons}); "
            f"give them defaults, or define the class method {fault.__name__}.draw(stream)"
        )
    return ""


def _validate_choices(scenario: Scenario, nemesis: Nemesis) -> Iterator[LocatedError]:
    """Validate the values in `nemesis.parameters`, from which each seed picks one per parameter."""
    path = ("nemesis", "parameters")
    if nemesis.parameters and not (nemesis.swarm or nemesis.auto):
        yield path, "this key has no effect without 'swarm: true'"
    for system, choices in nemesis.parameters.items():
        if system not in scenario.systems:
            yield (*path, system), f"no system named {system!r}{did_you_mean(system, tuple(scenario.systems))}"
            continue
        entry = scenario.systems[system]
        try:
            fields = find_model(entry.model).parameters
        except UnknownModel:
            continue  # reported with its system
        for name, values in choices.items():
            first = name.partition(".")[0]
            if first not in fields.model_fields:
                yield (
                    (*path, system, name),
                    f"no parameter named {first!r}{did_you_mean(first, tuple(fields.model_fields))}",
                )
                continue
            if name in find_model(entry.model).extensions:
                advice = f"write `choose: {{systems.{system}.parameters.{name}: [...]}}`"
                yield (*path, system, name), f"this parameter adds servers and checks; {advice}"
            for index, value in enumerate(values):
                message = _parameter_error(fields, name, value)
                if message:
                    yield (*path, system, name, index), message


def _parameter_error(fields: type[pydantic.BaseModel], name: str, value: object) -> str:
    """Return the error for one value of one parameter, or an empty string."""
    try:
        fields.model_validate(merge_parameters({}, {name: value}))
    except pydantic.ValidationError as error:
        path = tuple(name.split("."))
        errors = [details for details in error.errors() if details["loc"][: len(path)] == path]
        return error_message(errors[0], fields) if errors else ""
    return ""
