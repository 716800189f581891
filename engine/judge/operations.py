"""What clients asked a service for, and what came of it: the history that the judges look at.

    class Client(Agent):
        durable = ("operation",)

        def ask(self):
            self.operation = self.ctx.invoked("write", "x", 5)     # when it first asks, not at each retry
            self.ctx.send(...)

        def on_answer(self, sender, answer):
            self.ctx.returned(self.operation, answer.result)       # the first answer counts

Whoever stops waiting says `ctx.gave_up(operation)`: the operation may have taken effect, or still may. One that
certainly never will is taken back by `ctx.failed(operation)`. Keep the number where a crash does not take it, if the
client goes on asking after it; otherwise the operation stays open, which is true as well.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Literal

from msgspec import Struct

from engine.judge.models import UNKNOWN

if TYPE_CHECKING:
    from engine.judge.judges import Judge, Misfit
    from engine.simulation import Simulation

RECENT, SHOWN = 128, 9  # operations that are remembered, and those of them that are shown

Fate = Literal["open", "returned", "failed", "lost"]


class Operation(Struct):
    """One operation of a client. Times are µs of true time; events are the indices by which `why` finds them."""

    number: int
    client: int
    call: str  # what the model calls it: read, write, cas …
    key: str = ""
    argument: Any = None
    invoked: int = 0
    invoked_event: int = 0
    result: Any = UNKNOWN
    returned: int = -1  # −1 while it is open, and for one that was given up
    returned_event: int = -1
    version: int | None = None  # which of the service's writes it made or saw, where the service says so
    fate: Fate = "open"

    def __str__(self) -> str:
        """What was asked, and what came of it: `write x 5`, `read x → 5`."""
        asked = " ".join([self.call, self.key, "" if self.argument is None else _words(self.argument)])
        answer = "" if self.result is UNKNOWN or (self.result is None and self.call in _SILENT) else _words(self.result)
        return " ".join(asked.split()) + (f" → {answer}" if answer else "")


_SILENT = frozenset({"write", "add", "remove", "put", "receive", "may-receive"})


def _words(value: Any) -> str:
    if value is None:
        return "nothing"
    if isinstance(value, bool):
        return "yes" if value else "no"
    return " ".join(map(_words, value)) if isinstance(value, tuple) else str(value)


class Counterexample(Struct, frozen=True):
    """What broke a guarantee first, and the latest operations on the same key, to be shown."""

    misfit: Misfit
    around: tuple[Operation, ...]


class Operations:
    """The operations of one run. Those that ended are the judges' to remember, as far as they need them."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self.count = 0
        self.open: dict[int, Operation] = {}
        self.judges: dict[str, Judge] = {
            spec.name: spec.guarantee.judge() for spec in sim.scenario.invariants if spec.guarantee is not None
        }
        self.recent: list[Operation] = []
        self.broken: dict[str, Counterexample] = {}
        self._verdicts: dict[str, tuple[tuple[int, ...], tuple[bool | None, str]]] = {}

    def invoked(self, client: int, call: str, key: str = "", argument: Any = None) -> int:
        """A client begins an operation; returns the number that names it."""
        self.count += 1
        if self.judges:
            calendar = self._sim.calendar
            operation = Operation(self.count, client, call, key, argument, calendar.now, calendar.index)
            self.open[self.count] = operation
            self.recent.append(operation)
            if len(self.recent) > 2 * RECENT:
                del self.recent[:RECENT]
            for name, judge in self.judges.items():
                if name not in self.broken:
                    judge.begins(operation)
        return self.count

    def returned(self, number: int, result: Any = None, version: int | None = None) -> None:
        """It has its answer; a second one changes nothing."""
        operation = self.open.get(number)
        if operation is not None:
            calendar = self._sim.calendar
            operation.result, operation.version = result, version
            operation.returned, operation.returned_event = calendar.now, calendar.index
            self._end(operation, "returned")

    def failed(self, number: int) -> None:
        """It had no effect, and never will."""
        if number in self.open:
            self._end(self.open[number], "failed")

    def gave_up(self, number: int) -> None:
        """Its client waits no longer: nobody knows whether it took effect, or still will."""
        if number in self.open:
            self._end(self.open[number], "lost")

    def _end(self, operation: Operation, fate: Fate) -> None:
        del self.open[operation.number]
        operation.fate = fate
        for name, judge in self.judges.items():
            if name not in self.broken and (misfit := judge.ends(operation)):
                self.broken[name] = Counterexample(misfit, self._around(misfit.operation))
                self._sim.invariant_checker.breaks(name, misfit.words(self._sim.name_of))

    def _around(self, wrong: Operation) -> tuple[Operation, ...]:
        """An operation, and the latest on its key: first of all those that had returned when it began, which it is
        at odds with."""
        same = [one for one in self.recent if one.key == wrong.key and one.number != wrong.number]
        before = [one for one in same if 0 <= one.returned <= wrong.invoked]
        beside = [one for one in same if one.invoked <= wrong.returned and one not in before][-(SHOWN // 2) :]
        return tuple(sorted([*before, *beside, wrong][-SHOWN:], key=lambda one: one.number))

    def verdict(self, name: str) -> tuple[bool | None, str]:
        """Whether a guarantee holds by now, None where nobody knows, and in words what is wrong."""
        moment = self._sim.restores, self.count, len(self.open)
        if name not in self._verdicts or self._verdicts[name][0] != moment:  # panes ask many times a second
            found = self.judges[name].look()
            verdict: tuple[bool | None, str] = (None, f"nobody knows: {found}") if found else (True, "")
            if not isinstance(found, str):
                verdict = False, f"broken: {found.words(self._sim.name_of)}"
            self._verdicts[name] = moment, verdict
        return self._verdicts[name][1]

    def state(self) -> dict[str, Any]:
        """Plain data for a checkpoint."""
        return {
            "count": self.count,
            "open": self.open,
            "judges": self.judges,
            "recent": self.recent,
            "broken": self.broken,
        }

    def load(self, state: dict[str, Any]) -> None:
        """Become what `state` says."""
        self.count, self.open = state["count"], state["open"]
        self.judges, self.recent, self.broken = state["judges"], state["recent"], state["broken"]
