"""Finds out whether a program reacts to the same input in the same way."""

from itertools import zip_longest
from typing import NamedTuple

from engine.base.duration import format_duration, seconds
from engine.simulation import Simulation
from scenarios.real_programs.node.protocol import MAX_QUOTED_CHARS, shorten
from scenarios.real_programs.node.virtual_time.programs import Programs, Reaction, Runner, Step
from scenarios.real_programs.node.virtual_time.scenario import nodes_of

CONTEXT_CHARS = 60  # before the first character that differs
CAUSES = "look for memory addresses, native code and files outside its folder, and do not edit it during a run"


class Nondeterminism(NamedTuple):
    """The actions of `node` at the virtual `time` (µs) in both runs, as phrases such as `wrote …`."""

    node: str
    time: int
    first: str
    second: str

    def __str__(self) -> str:
        return (
            f"{self.node} is not deterministic: at {format_duration(self.time)} it {self.first} in the first run, "
            f"but {self.second} with the same input in the second; {CAUSES}"
        )

    def as_record(self) -> dict[str, object]:
        """Return the fields as `--json` prints them."""
        return {**self._asdict(), "time": seconds(self.time)}


def find_nondeterminism(sim: Simulation, programs: Programs, runner: Runner) -> Nondeterminism | None:
    """Repeat the run `sim` of `programs` with a new `runner`, and return the first difference, if any.

    The simulation is deterministic, so it is enough to repeat each node's input.
    """
    differences = []
    for node in nodes_of(sim):
        for step in reversed(list(programs.past(node.program_state))):
            reaction = runner.run(node.name, step.previous, step.state, step.stimulus, ())
            if difference := compare_reaction(node.name, step, reaction):
                differences.append(difference)
                break
    return min(differences, key=lambda difference: difference.time, default=None)


def compare_reaction(node: str, step: Step, repeated: Reaction) -> Nondeterminism | None:
    """Return how the `repeated` reaction of `node` differs from that in `step`, or None."""
    if repeated.behaviour == step.reaction.behaviour:
        return None
    return Nondeterminism(node, step.stimulus.time, *_describe_difference(step, step.reaction, repeated))


def _describe_difference(step: Step, first: Reaction, second: Reaction) -> tuple[str, str]:
    if first.problem == second.problem and first.exit == second.exit:
        for one, other in zip_longest(first.lines, second.lines, fillvalue=""):
            if one != other:
                common = next(at for at, (left, right) in enumerate(zip_longest(one, other)) if left != right)
                return _describe_line(one, common), _describe_line(other, common)
    return _describe_ending(step, first, second), _describe_ending(step, second, first)


def _describe_line(line: str, common: int) -> str:
    """Describe writing `line`, whose first `common` characters are the same in both runs."""
    if not line:
        return "wrote nothing more"
    start = max(0, common - CONTEXT_CHARS) if len(line) > MAX_QUOTED_CHARS else 0
    return f"wrote {'…' if start else ''}{shorten(line[start:])}"


def _describe_ending(step: Step, reaction: Reaction, other: Reaction) -> str:
    if reaction.problem:
        return f"failed ({reaction.problem})"
    if reaction.exit:
        return f"{reaction.exit}{reaction.last_words}"
    if reaction.unread != other.unread and reaction.deadline == other.deadline:
        return f"left {reaction.unread:,} bytes of input unread"
    if reaction.deadline is None:
        return "waited for input"
    return f"set a timer for {format_duration(max(0, reaction.deadline - step.stimulus.monotonic))}"
