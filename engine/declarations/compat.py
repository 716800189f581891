"""Deprecated names from earlier releases.

Each works as it did. Aliases are silent, and the others issue a DeprecationWarning. docs/reference/upgrading.md lists
them with their replacements. Code that uses only current names never calls into this module during a run.
"""

from __future__ import annotations

import sys
from collections.abc import Hashable, Mapping, Sequence
from importlib import import_module
from importlib.machinery import ModuleSpec
from typing import TYPE_CHECKING, Any, cast

from engine.base.deprecation import Renamed, nearest_definition, warn
from engine.base.errors import CommandError

if TYPE_CHECKING:
    from importlib.abc import Loader
    from types import ModuleType

    from engine.base.tone import Tone
    from engine.declarations.agent import Agent
    from engine.declarations.scenario import Scenario
    from engine.runtime.context import Context
    from engine.runtime.events import Event
    from engine.simulation import Simulation


# Modules and view types

MOVED_MODULES = {
    "engine.detectors": "engine.protocols.detectors",
    "engine.embedding": "engine.protocols.embedding",
    "engine.guests": "engine.embedding",
    "engine.judge": "engine.checkers",
    "engine.leases": "engine.protocols.leases",
    "engine.ledger": "engine.protocols.ledger",
    "engine.merkle": "engine.protocols.merkle",
    "engine.signing": "engine.protocols.signing",
    "engine.views.stage": "engine.base.viewdata.main_view",
}
MODULE_ALIASES = frozenset({"engine.embedding"})  # moved, but not deprecated
RENAMED_VIEWS = {"Bid": "BoardBid", "Block": "ChainBlock"}


class MovedModules:
    """An import hook that makes each of `MOVED_MODULES` an alias of its new module."""

    def find_spec(self, name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        # Not derived from importlib.abc.Loader, which takes longer to import than this package.
        return ModuleSpec(name, cast("Loader", self)) if _new_module_name(name) else None

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        old = module.__name__
        new = _new_module_name(old)
        if old not in MODULE_ALIASES:
            package, _, name = new.replace("engine.protocols", "swarmscope.protocols").rpartition(".")
            warn(old, _import_line(package, name))
        sys.modules[old] = import_module(new)


def _new_module_name(name: str) -> str:
    """Return the new name of a moved module, or of a module in a moved package; empty for any other."""
    package, _, module = name.rpartition(".")
    if package in MOVED_MODULES:
        return f"{MOVED_MODULES[package]}.{module}"
    return MOVED_MODULES.get(name, "")


def _import_line(module: str, name: str) -> str:
    """Return the statement that imports `name` from `module`, quoted for a warning."""
    return f"`from {module} import {name}`"


def deprecated_view_type(module: str, name: str) -> Any:
    """Return the view type that `module` exported as `name` in the first release.

    Raise AttributeError if there is none.
    """
    new = RENAMED_VIEWS.get(name, name)
    for part in ("tone", "viewdata.main_view", "viewdata.panes") if name[:1].isupper() else ():
        home = f"engine.base.{part}"
        if new in (namespace := vars(import_module(home))):
            is_public = new in vars(import_module("engine.api"))
            warn(f"{module}.{name}", _import_line("swarmscope" if is_public else home, new), stacklevel=3)
            return namespace[new]
    raise AttributeError(f"module {module!r} has no attribute {name!r}")


# Agents


class DeprecatedContext:
    """The deprecated members of `Context`."""

    __slots__ = ()

    _sim: Simulation
    mailbox = Renamed("ctx", "requests")

    def go_on(self, event: Event, number: int) -> Event:
        """Deprecated name of `resume_timer`."""
        warn("ctx.go_on()", "ctx.resume_timer()")
        return cast("Context", self).resume_timer(event, number)

    def left(self, name: Hashable) -> int:
        """Deprecated name of `remaining_work`."""
        warn("ctx.left()", "ctx.remaining_work()")
        return cast("Context", self).remaining_work(name)

    def take_luck(self) -> None:
        """Deprecated name of `reset_streams`."""
        warn("ctx.take_luck()", "ctx.reset_streams()")
        cast("Context", self).reset_streams()

    @property
    def sim(self) -> Simulation:
        """The whole run. Deprecated."""
        warn("ctx.sim", "ctx.peers(), ctx.name_of() and the other members of ctx, or world_of(agent)")
        return self._sim

    def count(self, name: str, amount: int = 1) -> int:
        """Add to the run's counter `name` and return its value. Deprecated."""
        warn("ctx.count()", "sim.meters.count() in a @hears method")
        return self._sim.meters.count(name, amount)

    def observe(self, name: str, value: float) -> None:
        """Add a non-negative value to the run's distribution `name`. Deprecated."""
        warn("ctx.observe()", "sim.meters.observe() in a @hears method")
        self._sim.meters.observe(name, value)

    def gauge(self, name: str, value: float) -> None:
        """Set the run's gauge `name`. Deprecated."""
        warn("ctx.gauge()", "sim.meters.gauge() in a @hears method")
        self._sim.meters.gauge(name, value)


def pop_note_argument(keywords: dict[str, Any]) -> Any:
    """Remove and return the note from the keywords of a `ctx.note()` call that has no positional argument."""
    if "kind" in keywords and isinstance(keywords.get("note", ""), str):
        warn("ctx.note(kind=…)", "a positional argument", stacklevel=3)
        return keywords.pop("kind")
    if "note" not in keywords:
        raise TypeError("ctx.note() needs a note as its first argument, such as ctx.note(Won(7))")
    return keywords.pop("note")


def ignore_message(agent: Agent) -> None:
    """Drop a message for an agent without any message handler, as the first release did."""
    warn(f"Sending to {type(agent).__name__}, which has no message handler,", "an empty on_message()")


# Notes

NOTE_ALIASES = {
    "tells": "event_text",
    "landmark": "key_event",
    "says": "get_event_text",
    "marks": "get_key_event",
    "mood": "get_tone",
}


# Scenarios

SCENARIO_ALIASES = {
    "hunted": "hunt_params",
    "landmark": "key_event",
    "landmark_labels": "key_event_labels",
    "liars": "max_byzantine",
    "numbered_apart": "numbered_per_role",
    "varied": "hunt_variations",
}

_RENAMED_ATTRIBUTES: dict[str, tuple[str, type | tuple[type, ...]]] = {
    "teaches": ("description", str),
    "pace": ("default_speed", (int, float)),
    "still": ("preview_at", (int, float)),
    "still_params": ("preview_params", Mapping),
}
"""The new name and the type of each. A value of another type is the author's own attribute."""

_RENAMED_METHODS = {"over": "finished", "perform": "run_command", "node_look": "node_style"}


class DeprecatedScenario:
    """The deprecated members of `Scenario`, for both reading and overriding."""

    teaches: Any = Renamed("Scenario", "description")
    pace: Any = Renamed("Scenario", "default_speed")
    still: Any = Renamed("Scenario", "preview_at")
    still_params: Any = Renamed("Scenario", "preview_params")

    def __init_subclass__(cls, **kwargs: Any) -> None:
        super().__init_subclass__(**kwargs)
        for old, (new, kind) in _RENAMED_ATTRIBUTES.items():
            own = nearest_definition(cls, old, new)
            if new not in own and isinstance(own.get(old), kind):
                warn(f"Scenario.{old}", f"Scenario.{new}", stacklevel=3)
                setattr(cls, new, own[old])

    # An override reaches the methods below through super(). They must not call the new method then, which calls it.

    def over(self, sim: Simulation) -> str:
        """Deprecated name of `finished`."""
        warn("Scenario.over()", "Scenario.finished()")
        return "" if overrides(type(self), "over") else _declared(self).finished(sim)

    def perform(self, sim: Simulation, name: str, args: Sequence[Any]) -> None:
        """Deprecated name of `run_command`."""
        warn("Scenario.perform()", "Scenario.run_command()")
        scenario = cast("Scenario", self)
        if overrides(type(self), "perform"):
            raise CommandError(f"{scenario.name} has no command {name!r}")
        _declared(self).run_command(sim, name, args)

    def node_look(self, sim: Simulation, agent: Agent) -> tuple[Tone, str]:
        """Deprecated name of `node_style`."""
        warn("Scenario.node_look()", "Scenario.node_style()")
        return ("plain", "") if overrides(type(self), "node_look") else _declared(self).node_style(sim, agent)


def _declared(scenario: DeprecatedScenario) -> Scenario:
    from engine.declarations.authoring.overrides import declared_by  # keeps `--help` quick

    return declared_by(cast("Scenario", scenario))


def warn_of_renamed_methods(kind: type) -> None:
    """Warn if the scenario class `kind`, which is being defined, implements a method under its deprecated name."""
    for old, new in _RENAMED_METHODS.items():
        if overrides(kind, old):
            warn(f"Scenario.{old}()", f"Scenario.{new}()", stacklevel=3)


def overrides(kind: type, old: str) -> bool:
    """Return whether the scenario class `kind` implements a method under its deprecated name `old`."""
    default = vars(DeprecatedScenario)[old]
    if getattr(kind, old, None) is default:  # the usual case, which a frame tests for each agent
        return False
    from engine.declarations.authoring.overrides import effective_definition  # keeps `--help` quick

    if effective_definition(kind, old) is default:
        return False
    return old in nearest_definition(kind, old, _RENAMED_METHODS[old])


# Runs


class DeprecatedSimulation:
    """The deprecated members of `Simulation`."""

    invariants_kept = Renamed("Simulation", "invariant_checker")
    kept = Renamed("Simulation", "view_cache")
    luck = Renamed("Simulation", "stream_seed")
    mail = Renamed("Simulation", "messaging")
    takers = Renamed("Simulation", "handlers")
    travels = Renamed("Simulation", "restores")


def current_invariant_name(name: str, known: Sequence[str]) -> str:
    """Return the current spelling of an invariant's `name`: `total order` becomes `total-order`."""
    hyphenated = name.replace(" ", "-")
    return hyphenated if name not in known and hyphenated in known else name


def events_between_over_checks(agents: int) -> int:
    """Return the number of events between two calls of `Scenario.over`.

    It decides the last event, and so the digest.
    """
    return max(64, agents // 4)
