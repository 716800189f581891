"""Validation of scenarios and agents, with an error message for each mistake that an author can make.

If an agent overwrote an attribute that the engine owns, a checkpoint would lose it and a restart would fail. A name
with special characters would break commands. These checks run when a scenario and its agents are created, and again at
each checkpoint.
"""

from __future__ import annotations

import pickle
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager
from functools import cache, cached_property, lru_cache
from inspect import get_annotations, isfunction
from typing import TYPE_CHECKING, Any

from msgspec.structs import fields

from engine.agent import ENGINE_ATTRIBUTES, HANDLERS, Agent
from engine.authoring.members import original_members
from engine.authoring.mistakes import check_declared_names, check_handlers, check_methods, override_warnings
from engine.authoring.overrides import declared_by, effective_definition, member_in
from engine.authoring.source import may_mention
from engine.base.errors import CommandError, ParameterError, ScenarioError, SwarmscopeError
from engine.base.streams import Stream
from engine.commands.selection import suggest
from engine.declarations import method_named
from engine.params import NetworkParams, read_params, specs
from engine.runtime.failures import SCENARIO_ERRORS, error_location, format_error
from engine.tampering import misbehaviour_of
from engine.tutorials import Question, Step

if TYPE_CHECKING:
    from engine.scenario import Scenario

RESERVED = ENGINE_ATTRIBUTES | (original_members(Agent) - {"mode"})
"""The attribute names that an agent must not use, because the engine sets or calls them.

The engine reads the later members of `Agent` from the class, so an agent may have attributes with their names.
"""

LOOKS = ("", "agents", "messages", "stage", "metrics", "story")
"""The panes that a tutorial step can point to."""

MAX_NAME_LENGTH = 64
_FORBIDDEN_CHARS = frozenset('[]\\"|,>')


def name_error(name: object) -> str:
    """Return why `name` is invalid for an agent or a role, or an empty string if it is valid."""
    return (
        _name_text_error(name)
        if isinstance(name, str)
        else f"{name!r} is not a valid name; use a string such as 'node-1'"
    )


@lru_cache(maxsize=4096)
def _name_text_error(name: str) -> str:
    if not name or name != name.strip() or len(name) > MAX_NAME_LENGTH:
        return f"{name[:MAX_NAME_LENGTH]!r} is not a valid name; use 1 to {MAX_NAME_LENGTH} characters, no outer spaces"
    if not name.isprintable() or not _FORBIDDEN_CHARS.isdisjoint(name):
        forbidden = " ".join(sorted(_FORBIDDEN_CHARS))
        return f"{name!r} is not a valid name; use letters, digits and marks such as - _ . : but none of {forbidden}"
    return ""


def check_population(scenario: Scenario) -> list[tuple[str, str]]:
    """Return the (name, role) of each initial agent. Raise ScenarioError if the population is invalid."""
    with errors_attributed_to(scenario, "population()"):
        result = declared_by(scenario).population()
        pairs = list(result) if isinstance(result, Iterable) and not isinstance(result, (str, Mapping)) else None
    if pairs is None or not all(isinstance(one, (tuple, list)) and len(one) == 2 for one in pairs):
        raise ScenarioError(
            f"{scenario.name}: population() must return pairs such as ('node-1', 'node'), not {result!r:.80}"
        )
    if not pairs:
        problem = f"{scenario.name}: population() is empty; a run needs at least one agent"
        raise ScenarioError(". ".join([problem, *override_warnings(scenario)]))
    for name, role in pairs:
        check_name(scenario, name, role)
    return [(name, role) for name, role in pairs]


def check_name(scenario: Scenario, name: object, role: object) -> None:
    """Raise ScenarioError if `name` or `role` could not be written in a command."""
    for what in (name, role):
        if problem := name_error(what):
            raise ScenarioError(f"{scenario.name}: {problem}")


@contextmanager
def errors_attributed_to(scenario: Scenario | type[Scenario], what: str) -> Iterator[None]:
    """Re-raise an exception from scenario code as a ScenarioError that names `what` raised it and the line."""
    try:
        yield
    except SwarmscopeError:
        raise
    except SCENARIO_ERRORS as error:
        raise ScenarioError(describe_scenario_error(scenario, what, error)) from error


def describe_scenario_error(scenario: Scenario | type[Scenario], what: str, error: BaseException) -> str:
    """Return a message that says which part of `scenario` raised `error`, and at which line."""
    return f"{scenario.name}: {what} raised {format_error(error)}{error_location(error)}"


# Agents


def check_new_agent(scenario: Scenario, agent: object, id: int, name: str, role: str) -> bool:
    """Raise ScenarioError unless `agent` is a new agent that uses no reserved attribute.

    Only the first agent of each class and role is inspected fully. Return True if `agent` was that one.
    """
    if not isinstance(agent, Agent):
        raise ScenarioError(f"{scenario.name}: create() must return an Agent; it returned {agent!r:.80} for {name!r}")
    if isinstance(getattr(agent, "ctx", None), _context_class()):
        raise ScenarioError(
            f"{scenario.name}: create() returned the same agent twice; it must make a new one each time"
        )
    if (type(agent), role) in _VALID_AGENTS:
        return False
    kind = type(agent)
    from_engine = {"id": id, "name": name, "role": role, "mode": "honest"}
    harmless = {key for key, value in from_engine.items() if getattr(agent, key, None) == value}
    check_agent_class(kind, harmless)
    _check_attributes(scenario, agent, [key for key in vars(agent) if key not in harmless])
    known = [*vars(agent), *(one for base in _own_bases(kind) for one in get_annotations(base))]
    for durable in kind.durable:
        if durable in RESERVED:
            raise ScenarioError(
                f"{_agent_label(scenario, agent)} names {durable!r} as durable, which the engine keeps anyway"
            )
        if durable not in known and not hasattr(kind, durable) and not _is_mentioned(kind, durable):
            hint = suggest(durable, known) or "; set it in __init__"
            raise ScenarioError(
                f"{_agent_label(scenario, agent)} names {durable!r} as durable, but has no such attribute{hint}"
            )
    check_state(scenario, agent, name)
    _VALID_AGENTS.add((type(agent), role))
    return True


def _is_mentioned(kind: type[Agent], attribute: str) -> bool:
    """Return whether a method of the class `kind` may mention `attribute`, which it may create after `__init__`."""
    return any(
        may_mention(one, attribute) for base in _own_bases(kind) for one in vars(base).values() if isfunction(one)
    )


_VALID_AGENTS: set[tuple[type[Agent], str]] = set()  # agent classes and roles that have passed validation


def check_engine_attributes(scenario: Scenario, agent: Agent, id: int, name: str, role: str) -> None:
    """Raise ScenarioError if `agent` has overwritten an attribute or a method that the engine owns."""
    for method in _ENGINE_METHODS:
        if getattr(getattr(agent, method), "__self__", None) is not agent:
            _check_attributes(scenario, agent, [method])
    if agent.durable is not type(agent).durable:
        _check_attributes(scenario, agent, ["durable"])
    if not isinstance(agent.ctx, _context_class()):
        _check_attributes(scenario, agent, ["ctx"])
    if not isinstance(agent.rng, Stream):
        _check_attributes(scenario, agent, ["rng"])
    for attribute, expected in (("id", id), ("name", name), ("role", role)):
        if getattr(agent, attribute) != expected:
            _check_attributes(scenario, agent, [attribute])
    if agent.mode != "honest" and misbehaviour_of(agent.mode, scenario.misbehaviours) is None:
        _check_attributes(scenario, agent, ["mode"])


_ENGINE_METHODS = sorted((HANDLERS & RESERVED) | {"state"})


@cache
def _context_class() -> type[Any]:
    from engine.context import Context  # imported late, to avoid an import cycle

    return Context


def _check_attributes(scenario: Scenario, agent: Agent, names: Iterable[str]) -> None:
    for name in names:
        if name in RESERVED or name == "mode":
            use = "calls" if name in HANDLERS or name == "state" else "uses itself"
            raise ScenarioError(
                f"{_agent_label(scenario, agent)} sets self.{name}, which the engine {use}; call it something else, "
                f"such as self.own_{name}"
            )


def _agent_label(scenario: Scenario, agent: Agent) -> str:
    return f"{scenario.name}: {type(agent).__name__}"


def check_agent_class(kind: type[Agent], harmless: Collection[str] = ()) -> None:
    """Raise ScenarioError if the agent class `kind` uses a reserved name, or hides its state from checkpoints.

    The `harmless` names already have the value that the engine assigns.
    """
    if kind in _VALID_CLASSES:
        return
    for base in _own_bases(kind):
        own = vars(base)
        for name in own:
            if (name in ENGINE_ATTRIBUTES or name in ("mode", "state")) and name not in harmless:
                raise ScenarioError(
                    f"{base.__name__} defines {name!r}, which the engine sets or calls for every agent; "
                    f"call it something else, such as own_{name}"
                )
            if name in HANDLERS & RESERVED and not callable(own[name]):
                raise ScenarioError(f"{base.__name__}.{name} is {own[name]!r:.40}; it must be a method")
        if any(not slot.startswith("__") for slot in _declared_slots(own)):
            raise ScenarioError(f"{base.__name__} has __slots__, which checkpoints do not see; leave them out")
    if isinstance(kind.durable, str) or not all(isinstance(one, str) for one in kind.durable):
        raise ScenarioError(
            f"{kind.__name__}.durable is {kind.durable!r:.60}; it must be a tuple of names, such as ('number',)"
        )
    check_handlers(kind)
    _VALID_CLASSES.add(kind)


_VALID_CLASSES: set[type[Any]] = set()  # classes that have passed validation


def _own_bases(kind: type[Agent]) -> tuple[type[Any], ...]:
    """Return the classes in the MRO of `kind` that precede `Agent`."""
    return kind.__mro__[: kind.__mro__.index(Agent)]


def _declared_slots(own: Mapping[str, Any]) -> Iterable[str]:
    slots = own.get("__slots__", ())
    return (slots,) if isinstance(slots, str) else slots


def check_state(scenario: Scenario, agent: Agent, name: str) -> None:
    """Raise ScenarioError, naming the attribute, if the state of `agent` cannot be pickled."""
    for attribute, value in vars(agent).items():
        if attribute not in ENGINE_ATTRIBUTES and (problem := _pickle_error(value)):
            raise ScenarioError(
                f"{_agent_label(scenario, agent)} {name!r} has a value in self.{attribute} that cannot be saved "
                f"({problem}); an agent's state must be plain data"
            )


def check_payloads(scenario: Scenario, payloads: Iterable[tuple[str, str, Any]]) -> None:
    """Raise ScenarioError if a message, a note or a timer name cannot be pickled.

    Each of `payloads` is an agent's name, a label such as `a message`, and the value.
    """
    for name, what, value in payloads:
        if problem := _pickle_error(value):
            raise ScenarioError(
                f"{scenario.name}: {what} of {name or 'the scenario'} contains a value that cannot be saved "
                f"({problem}); it must be plain data"
            )


def _pickle_error(value: Any) -> str:
    """Return why `value` cannot be pickled, or an empty string if it can."""
    try:
        pickle.dumps(value, protocol=pickle.HIGHEST_PROTOCOL)
    except Exception as error:
        return format_error(error)
    return ""


# Scenarios


def check_scenario(kind: type[Scenario]) -> None:
    """Raise ScenarioError if a declaration of the scenario class `kind` is invalid."""
    if kind in _VALID_CLASSES:
        return
    check_declared_names(kind)
    name = getattr(kind, "name", None)
    if not isinstance(name, str) or name_error(name):
        raise ScenarioError(f"{kind.__name__}.name is {name!r}; a scenario needs a name such as 'election'")
    if not (isinstance(kind.Params, type) and issubclass(kind.Params, NetworkParams)):
        raise ScenarioError(f"{name}: Params is {kind.Params!r:.80}; it must be a class derived from NetworkParams")
    for field in fields(kind.Params):
        if field.required:
            raise ScenarioError(f"{name}: the parameter {field.name!r} has no default; every parameter needs one")
    horizon = declared_by(kind).horizon
    if isinstance(horizon, property | cached_property) or callable(horizon):
        raise ScenarioError(
            f"{name}: horizon must be a number of seconds, not a property or a method; to compute it from the "
            "parameters, assign self.horizon in __init__(self, params), after super().__init__(params)"
        )
    if not (isinstance(horizon, (int, float)) and 0 < horizon < float("inf")):
        raise ScenarioError(f"{name}: horizon is {horizon!r}; it must be a number of seconds above 0")
    for attribute in ("commands", "titles", "misbehaviours", "metrics", "invariants", "experiments"):
        _check_declarations(kind, attribute)
    for spec in kind.invariants:
        if spec.kind not in ("safety", "liveness", "sometimes"):
            raise ScenarioError(
                f"{name}: the invariant {spec.name!r} is of the kind {spec.kind!r}, not safety, liveness or sometimes"
            )
        if spec.guarantee is None and not callable(method_named(kind, spec.method)):
            raise ScenarioError(
                f"{name}: the invariant {spec.name!r} is checked by {spec.method!r}, which is not a method"
            )
    invariants = [spec.name for spec in kind.invariants]
    for one in kind.misbehaviours:
        if declared_by(kind).roles and not any(declared_by(one).is_for(role.kind) for role in declared_by(kind).roles):
            roles = ", ".join([role.name for role in declared_by(kind).roles])
            raise ScenarioError(
                f"{name}: {one.name} is for the role {declared_by(one).role!r}, and its roles are {roles}"
            )
        for broken in declared_by(one).breaks or ():
            if broken not in invariants and (hint := suggest(broken, invariants)):  # else mistakes.py warns
                raise ScenarioError(
                    f"{name}: {one.name} is declared to break {broken!r}, which is not an invariant{hint}"
                )
    if any(one.name == "honest" for one in kind.misbehaviours):
        raise ScenarioError(f"{name}: no misbehaviour can be called 'honest', because that mode ends a misbehaviour")
    check_methods(kind)
    _check_protocol(kind)
    _VALID_CLASSES.add(kind)


def _check_protocol(kind: type[Scenario]) -> None:
    """Raise ScenarioError if the scenario's `protocol_spec` or `switchable` is invalid."""
    protocol = declared_by(kind).protocol_spec
    # An inherited protocol may name roles that a subclass leaves out.
    if protocol is not None and declared_by(kind).roles and "protocol_spec" in vars(kind):
        roles = [role.name for role in declared_by(kind).roles]
        for role in protocol.roles:
            if role not in roles:
                raise ScenarioError(
                    f"{kind.name}: the protocol names the role {role!r}; the roles are {', '.join(roles)}"
                )
    for parameter in member_in(kind, "switchable", ()):
        if all(spec.name != parameter for spec in specs(kind.Params)):
            raise ScenarioError(f"{kind.name}: switchable names {parameter!r}, which is not a parameter")


def _check_declarations(kind: type[Scenario], attribute: str) -> None:
    """Raise ScenarioError unless `attribute` of `kind` lists declarations with unique names."""
    declarations = effective_definition(kind, attribute)
    if not isinstance(declarations, Collection):
        raise ScenarioError(f"{kind.name}: {attribute} is {declarations!r:.60}; it must be a tuple")
    what = attribute.removesuffix("s")
    seen: set[str] = set()
    for one in declarations:
        name = getattr(one, "name", None)
        if callable(one) and hasattr(one, "__name__"):
            raise ScenarioError(f"{kind.name}: {attribute} lists {one.__name__} itself; write {one.__name__}()")
        if not isinstance(name, str) or not name:
            raise ScenarioError(f"{kind.name}: {one!r:.60} is not a valid {what}; see docs/writing-scenarios.md")
        if name in seen:
            raise ScenarioError(f"{kind.name}: there are two {what}s called {name!r}; names must be unique")
        seen.add(name)


def check_metrics(scenario: Scenario, result: object) -> dict[str, Any]:
    """Return the `result` of `measure` as a dict. Raise ScenarioError if a declared metric is missing or invalid."""
    if not isinstance(result, Mapping):
        raise ScenarioError(f"{scenario.name}: measure() must return a dict of metrics by name, not {result!r:.60}")
    for spec in scenario.metrics:
        if spec.name not in result:
            hint = suggest(spec.name, map(str, result)) or f"; it returns {', '.join(map(str, result)) or 'nothing'}"
            raise ScenarioError(
                f"{scenario.name}: measure() returns no {spec.name!r}, which is declared as a metric{hint}"
            )
        if not _is_metric_value(result[spec.name]):
            raise ScenarioError(
                f"{scenario.name}: measure() returns {result[spec.name]!r:.60} as {spec.name!r}; a metric is a number, "
                "a string, a dict of them by agent, or None"
            )
    return dict(result)


def _is_metric_value(value: object) -> bool:
    if isinstance(value, Mapping):
        return all(isinstance(name, str) and _is_metric_value(one) for name, one in value.items())
    return value is None or isinstance(value, (int, float, str))


def check_presets(kind: type[Scenario]) -> None:
    """Raise ScenarioError unless `presets` maps names to valid parameter values."""
    for name, values in declared_by(kind).presets.items():
        try:
            read_params(kind.Params, values, kind.name)
        except ParameterError as error:
            raise ScenarioError(f"{kind.name}: the preset {name!r}: {error}") from None


def check_experiments(kind: type[Scenario]) -> None:
    """Raise ScenarioError if the parameters, the script or a step of an experiment are invalid."""
    from engine.commands.grammar import parse_script

    commands = {spec.name: spec for spec in kind.commands}
    for experiment in kind.experiments:
        where = f"the experiment {experiment.name!r}"
        try:
            read_params(kind.Params, experiment.params, kind.name)
            parse_script(experiment.script, commands, "its script")
            for number, step in enumerate(experiment.steps, 1):
                _check_step(step, f"step {number}")
                parse_script(step.command, commands, f"the command of step {number}")
        except (ParameterError, CommandError, ScenarioError) as error:
            raise ScenarioError(f"{kind.name}: {where}: {error}") from None


def _check_step(step: object, where: str) -> None:
    """Raise ScenarioError unless `step` is a valid tutorial step. `where` locates it in the message."""
    if not isinstance(step, Step):
        raise ScenarioError(
            f'{where} is {step!r:.60}; write Step(goal="a title", text="what to do", when="a condition")'
        )
    for name in ("goal", "text", "when", "seen", "keys", "command", "look", "select", "accepts"):
        text = getattr(step, name)
        if not isinstance(text, str) or (name == "goal" and not text.strip()):
            raise ScenarioError(f"{where}: its {name} is {text!r:.60}; it must be a string")
    if step.look not in LOOKS:
        raise ScenarioError(f"{where}: its look is {step.look!r:.60}; it can be {', '.join(filter(None, LOOKS))}")
    ask = step.ask
    if ask is None:
        return
    answers = ask.answers if isinstance(ask, Question) else None
    is_right = isinstance(answers, dict) and all(isinstance(one, str) for one in (*answers, *answers.values()))
    if not is_right or len(answers or ()) < 2:
        form = 'Question("Who?", {"this one": "a condition", "that one": "another"})'
        raise ScenarioError(f"{where}: its ask is not a question with at least two answers; write {form}")
