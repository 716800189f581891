"""The `output` lines of a recording: what real programs did in virtual time, so that a replay needs no program."""

import re
from collections.abc import Iterable, Iterator

import msgspec

from app.runs.recordings.run_reader import LineError
from engine.declarations.scenario import Scenario
from scenarios.real_programs.node.virtual_time.programs import Programs, Reaction
from scenarios.real_programs.node.virtual_time.scenario import VirtualTimeNodes

_STATE = re.compile("[0-9a-f]{16}")
_REACTION = msgspec.json.Decoder(Reaction)


class ProgramOutputWriter:
    """Formats each reaction of the programs of `scenario` once."""

    def __init__(self, scenario: Scenario) -> None:
        assert isinstance(scenario, VirtualTimeNodes)
        self._programs = scenario.programs
        self._unwritten = dict(self._programs.recorded)  # No simulation may have visited their branches.
        self._written: set[str] = set()  # the states whose whole past has been written

    def new_lines(self, states: Iterable[str]) -> Iterator[str]:
        """Yield the lines for the steps that led to `states`, except those that were yielded before."""
        reactions, self._unwritten = self._unwritten, {}
        steps = []
        for state in states:
            for step in self._programs.past(state):
                if step.state in self._written:
                    break
                self._written.add(step.state)
                steps.append(step)
        steps.reverse()
        for step in sorted(steps, key=lambda step: step.stimulus.time):
            if step.state not in self._programs.recorded:
                reactions[step.state] = step.reaction
        for state, reaction in reactions.items():
            yield f"output {state} {msgspec.json.encode(reaction).decode()}"


class ProgramOutputReader:
    """Collects the `output` lines of a recording of the scenario `kind`. Raises LineError."""

    def __init__(self, kind: type[Scenario]) -> None:
        if not issubclass(kind, VirtualTimeNodes):
            raise LineError(f"{kind.name} runs no programs in virtual time, so it has no “output” lines")
        self._reactions: dict[str, Reaction] = {}
        self.kind = kind.using(Programs(recorded=self._reactions))
        """The scenario whose nodes repeat the output."""

    def parse_line(self, rest: str) -> None:
        """Read the `rest` of a line, after its first word."""
        state, _, text = rest.partition(" ")
        if not _STATE.fullmatch(state):
            raise LineError("expected “output” followed by 16 hexadecimal digits and a JSON object")
        try:
            self._reactions[state] = _REACTION.decode(text)
        except (msgspec.DecodeError, RecursionError) as error:
            raise LineError(f"the program's output is invalid: {error}") from None
