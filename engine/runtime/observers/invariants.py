"""Checks a scenario's safety, liveness and `sometimes` invariants during a run."""

from __future__ import annotations

import traceback
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from itertools import groupby
from typing import TYPE_CHECKING, Any

from msgspec import Struct

from engine.base.duration import format_duration
from engine.declarations.decorators import InvariantSpec, NoteFilter, method_named
from engine.declarations.exceptions import SCENARIO_ERRORS, exception_detail
from engine.declarations.fault_model import unsafe_combinations
from engine.runtime.events import Event
from engine.runtime.trace.trace import Noted

if TYPE_CHECKING:
    from engine.simulation import Simulation


HOLDS = ""  # the usual result of a check; any other object takes the general path, `record_result`

EventCheck = tuple[Callable[..., object], dict[Any, Any], InvariantSpec]
"""An invariant's method, memory and declaration. A plain tuple unpacks faster than a named one."""


class Unpromised(str):
    """The result of a safety check for a violation outside the protocol's fault model, such as with too many faults.

    The invariant is then reported as neither OK nor violated. If a liveness check returns it, the invariant is pending
    as usual, but a run that ends so has not [hung](verdicts.md#hangs).
    """


class _NotChecked(str):
    """The type of `NOT_CHECKED`."""


NOT_CHECKED = _NotChecked()
"""The result of a safety check that compared nothing, for example because the note only updated its memory.

It is an empty string, but does not make the invariant exercised.
"""


class FirstViolation(Struct, frozen=True):
    """The first violation of a safety invariant: its time in µs, the index of its event and a description."""

    time: int
    index: int
    detail: str


class _Check:
    """A safety or `sometimes` invariant, with its method and memory looked up in advance because it runs so often."""

    __slots__ = ("declared_method", "is_decided", "memory", "method", "spec")

    def __init__(self, spec: InvariantSpec, method: Callable[..., object], memory: dict[Any, Any]) -> None:
        self.spec = spec
        self.declared_method = method
        self.method = method  # until it has checked a note, a wrapper that records its calls
        self.memory = memory
        self.is_decided = False  # once it is violated or reached, it is not checked again


_CheckGroup = tuple[bool, NoteFilter | None, list[_Check]]
"""Consecutive checks of one note kind, after the `of_correct` and `only_if` that they share."""


def _group_checks(checks: list[_Check]) -> list[_CheckGroup]:
    groups = groupby(checks, lambda check: (check.spec.of_correct, check.spec.only_if))
    return [(of_correct, only_if, list(group)) for (of_correct, only_if), group in groups]


class Invariants:
    """The invariant checker of one run. `memory` holds a dict for each invariant, which checkpoints keep."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self.broken: dict[str, FirstViolation] = {}
        self.memory: dict[str, dict[Any, Any]] = {spec.name: {} for spec in sim.scenario.invariants}
        self.unpromised: dict[str, str] = {}
        self.reached: dict[str, int] = {}  # `sometimes` invariant → index of the event that satisfied it
        self.called: set[str] = set()  # the invariants that have been given a note
        self.applied: set[str] = set()  # the invariants that have checked a note, or compared facts
        self._checks = [
            _Check(spec, method_named(sim.scenario, spec.method), self.memory[spec.name])
            for spec in sim.scenario.invariants
            if spec.kind != "liveness" and spec.guarantee is None
        ]
        by_kind: dict[str, list[_Check]] = {}
        for check in self._checks:
            if check.spec.lists_facts:
                continue
            for kind in check.spec.on.split("|"):
                by_kind.setdefault(kind, []).append(check)
        self._on_note = {kind: _group_checks(checks) for kind, checks in by_kind.items()}
        self.event_checks: list[EventCheck] = []
        """The undecided invariants that apply after each event."""
        self._update_checks()
        self._watch_first_calls()

    def _watch_first_calls(self) -> None:
        """Make each check of notes add itself to `called` and `applied`, without a cost for later calls."""
        for check in self._checks:
            if check.spec.on and not check.spec.lists_facts:
                check.method = partial(self._call_watched, check)

    def _call_watched(self, check: _Check, *arguments: object) -> object:
        self.called.add(check.spec.name)
        result = check.declared_method(*arguments)
        if result is not NOT_CHECKED:
            self.applied.add(check.spec.name)
            check.method = check.declared_method
        return result

    def on_note(self, note: Noted) -> None:
        """Check the invariants that are declared for the kind of `note`."""
        sim = self._sim
        for of_correct, only_if, checks in self._on_note.get(note.kind, ()):
            if of_correct and note.agent in sim.lifecycle.misbehaved:
                continue
            try:
                if only_if is not None and not only_if(sim, note):
                    continue
            except SCENARIO_ERRORS as error:
                for check in checks:
                    if not check.is_decided:
                        self.record_error(check.spec, error)
            for check in checks:
                if check.is_decided:
                    continue
                method = check.method  # Calling a slot directly is slower.
                try:
                    result = method(sim, note, check.memory)
                except SCENARIO_ERRORS as error:
                    self.record_error(check.spec, error)
                else:
                    if result is not HOLDS and result is not NOT_CHECKED:
                        self.record_result(check.spec, result)

    def before_crash(self, agent: int) -> None:
        """Remember the facts that the durability invariants require `agent` to keep."""
        for check, facts in self._durable_facts(agent):
            check.memory[agent] = facts

    def after_restart(self, agent: int) -> None:
        """Check that `agent` has recovered every fact that `before_crash` remembered."""
        for check, facts in self._durable_facts(agent):
            recovered = set(facts)
            if required := check.memory.pop(agent, ()):
                self.applied.add(check.spec.name)
            if lost := [fact for fact in required if fact not in recovered]:
                self.record_violation(check.spec.name, f"{self._sim.names[agent]} lost {lost[0]} in a crash")

    def _durable_facts(self, agent: int) -> Iterator[tuple[_Check, list[str]]]:
        """Yield each undecided durability invariant, with the facts that it lists for `agent` now."""
        sim = self._sim
        if agent in sim.lifecycle.misbehaved:
            return
        for check in self._checks:
            if check.spec.lists_facts and not check.is_decided:
                try:
                    facts = _as_facts(check.method(sim, sim.agent(agent)))
                except SCENARIO_ERRORS as error:
                    self.record_error(check.spec, error)
                else:
                    yield check, facts

    def after_event(self, event: Event) -> None:
        """Check the invariants that apply after each event. The event loop has an inlined copy of this method."""
        for method, memory, spec in self.event_checks:
            try:
                result = method(self._sim, event, memory)
            except SCENARIO_ERRORS as error:
                self.record_error(spec, error)
            else:
                self.record_result(spec, result)

    def record_result(self, spec: InvariantSpec, result: object) -> None:
        """Record what the method of `spec` returned."""
        try:
            outcome = bool(result) if spec.kind == "sometimes" else _as_detail(result)
        except SCENARIO_ERRORS as error:
            self.record_error(spec, error)
            return
        if outcome is True:
            self.reached[spec.name] = self._sim.events
            self._update_checks()
        elif isinstance(outcome, Unpromised):
            self.unpromised[spec.name] = str(outcome)
        elif outcome:
            self.record_violation(spec.name, outcome)

    def record_error(self, spec: InvariantSpec, error: BaseException) -> None:
        """Record an exception in the method of `spec` as a violation, so that the running agent is not blamed."""
        extra_fields = {"traceback": "".join(traceback.format_exception(error))}
        self.record_violation(spec.name, exception_detail(error), extra_fields)

    def _update_checks(self) -> None:
        """Update the checks after a change to `broken`, `reached` or `memory`."""
        for check in self._checks:
            name = check.spec.name
            check.memory = self.memory[name]
            check.is_decided = name in self.broken or name in self.reached
        self.event_checks = [
            (check.method, check.memory, check.spec)
            for check in self._checks
            if not check.spec.on and not check.is_decided
        ]

    def record_violation(self, name: str, detail: str, extra_fields: Mapping[str, str] = {}) -> None:
        """Record a violation of the safety invariant `name`, and note it with `detail` and the `extra_fields`."""
        calendar = self._sim.calendar
        if self._sim.holds.clock_hint and _assumes_bounded_clocks(self._sim):
            detail += self._sim.holds.clock_hint
        self.broken[name] = FirstViolation(calendar.now, calendar.index, detail)
        self._update_checks()
        self._sim.note(None, "broken", {"invariant": name, "text": detail, **extra_fields})

    def report(self) -> list[dict[str, Any]]:
        """Return a dict for each invariant, with `name`, `kind`, `holds` (None if undecided) and `detail`."""
        return [self._report_invariant(spec) for spec in self._sim.scenario.invariants]

    def unmet_liveness(self) -> dict[str, str]:
        """Return what is still missing for each pending liveness invariant, by name."""
        reports = [self._report_invariant(spec) for spec in self._sim.scenario.invariants if spec.kind == "liveness"]
        return {one["name"]: one["detail"] for one in reports if one["holds"] is False}

    def unmet_promises(self) -> dict[str, str]:
        """Return `unmet_liveness` without the invariants whose result is `Unpromised`."""
        details = {
            spec.name: self._check_liveness(spec) for spec in self._sim.scenario.invariants if spec.kind == "liveness"
        }
        return {name: detail for name, detail in details.items() if detail and not isinstance(detail, Unpromised)}

    def _check_liveness(self, spec: InvariantSpec) -> str:
        try:
            return _as_detail(method_named(self._sim.scenario, spec.method)(self._sim))
        except SCENARIO_ERRORS as error:
            return exception_detail(error)

    def _report_invariant(self, spec: InvariantSpec) -> dict[str, Any]:
        detail = ""
        if spec.guarantee is not None and spec.name not in self.broken:
            holds, detail = self._sim.operations.verdict(spec.name)
            return {"name": spec.name, "kind": spec.kind, "holds": holds, "detail": detail}
        if spec.kind == "liveness":
            detail = str(self._check_liveness(spec))
        elif spec.kind == "sometimes" and spec.name not in self.reached and spec.name not in self.broken:
            detail = "it has not happened yet"
        elif broken := self.broken.get(spec.name):
            detail = f"broken at {format_duration(broken.time)} by event {broken.index}: {broken.detail}"
        elif spec.name in self.unpromised:
            return {"name": spec.name, "kind": spec.kind, "holds": None, "detail": self.unpromised[spec.name]}
        return {"name": spec.name, "kind": spec.kind, "holds": not detail, "detail": detail}

    def state(self) -> dict[str, Any]:
        """Return the checker's state for a checkpoint."""
        return {
            "broken": self.broken,
            "memory": self.memory,
            "reached": self.reached,
            "unpromised": self.unpromised,
            "called": sorted(self.called),
            "applied": sorted(self.applied),
        }

    def load(self, state: dict[str, Any]) -> None:
        """Restore the checker's state from a checkpoint."""
        self.broken = state["broken"]
        self.memory = state["memory"]
        self.reached = state["reached"]
        self.unpromised = state["unpromised"]
        self.called = set(state["called"])
        self.applied = set(state["applied"])
        self._update_checks()
        self._watch_first_calls()


def _as_detail(result: object) -> str:
    """Return a check's `result` as text. Raise TypeError unless it is a string or None, since False is ambiguous."""
    if isinstance(result, str):
        return result
    if result is None:
        return ""
    raise TypeError(f"it must return a description of the violation, or an empty string, not {result!r:.60}")


def _as_facts(result: object) -> list[str]:
    """Return the `result` of a durability invariant as a list. Raise TypeError unless it is a series of strings."""
    facts = list(result) if isinstance(result, Iterable) and not isinstance(result, str) else None
    if facts is None or not all(isinstance(fact, str) for fact in facts):
        raise TypeError(f"it must yield each fact as a string, not {facts or result!r:.60}")
    return facts


def _assumes_bounded_clocks(sim: Simulation) -> bool:
    """Return whether the scenario declares clock skew as `unsafe` with the run's current parameters."""
    combinations = unsafe_combinations(type(sim.scenario))
    return any(one.kinds == ("skew",) and one.applies_to(sim.current_params) for one in combinations)
