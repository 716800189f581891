"""The parameters of the blackboard scenario."""

import re
from typing import Annotated, Literal

from engine.base.commands.selection import suggest
from engine.base.duration import SECOND
from engine.base.errors import ParameterError, abbreviate
from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import NetworkParams, param
from scenarios.blackboard.protocol.entries import hypothesis_name
from scenarios.blackboard.protocol.sudoku.puzzles import EASY

SUDOKU_SOURCES = ("naked", "rows", "columns", "boxes", "guesser", "checker")
MAX_SENSORS = 100
POLL_INTERVAL_S = 1.0

_PROBLEM_HELP = "sudoku: fill a grid; identification: find the true hypothesis from noisy observations"
_SOURCES_HELP = (
    "the Sudoku's knowledge sources. naked: only one digit fits a cell; rows, columns, boxes: a digit fits only one "
    "cell there; guesser: assumes a digit; checker: retracts the cause of a contradiction"
)
_STRIKES_HELP = "refuted or useless contributions after which a source is picked last; 0: never"


class BlackboardParams(NetworkParams, frozen=True, kw_only=True):
    """The problem, its knowledge sources and the controller's policy."""

    problem: Annotated[Literal["sudoku", "identification"], param(_PROBLEM_HELP)] = "sudoku"
    puzzle: Annotated[str, param("the Sudoku: 81 digits, row by row, with 0 for an empty cell", is_input=True)] = EASY
    sources: Annotated[str, param(_SOURCES_HELP)] = ",".join(SUDOKU_SOURCES)
    batch: Annotated[int, param("most digits that a source posts per activation", low=1, high=81)] = 3
    hypotheses: Annotated[int, param("number of equally likely hypotheses", low=2, high=26)] = 2
    sensors: Annotated[int, param("number of sensors; each observes once", low=1, high=MAX_SENSORS)] = 3
    accuracy: Annotated[float, param("probability that an observation is correct", low=0.001, high=0.999)] = 0.8
    evidence: Annotated[
        str, param("each sensor's observation, such as A,A,B, instead of random ones", is_input=True)
    ] = ""
    problems: Annotated[
        int, param("number of problems; later Sudokus are shuffles of the first; 0: no limit", low=0, high=100_000)
    ] = 1
    work: Annotated[float, param("time that a source needs per activation", unit="s", low=0.001, high=3600.0)] = 0.4
    strikes: Annotated[int, param(_STRIKES_HELP, low=0, high=1000)] = 2
    topology: Annotated[str, param("links in the network drawing; every agent can reach the board")] = "star"

    ignored_params = (
        UNUSED_TOPOLOGY,
        Ignored("puzzle", "sources", "batch", unless={"problem": "sudoku"}),
        Ignored("hypotheses", "sensors", "accuracy", "evidence", unless={"problem": "identification"}),
        Ignored("sensors", unless={"evidence": ""}, hint="there is one sensor for each observation"),
    )

    @property
    def poll_interval_us(self) -> int:
        """The time after which a subscriber of a silent board fetches and retransmits."""
        return self.with_round_trips(POLL_INTERVAL_S)

    def with_round_trips(self, seconds: float) -> int:
        """Return `seconds` plus the time of two round trips, in µs. Timeouts use it to allow for a slow network."""
        return round((seconds + 4 * self.latency) * SECOND)

    def sudoku_sources(self) -> tuple[str, ...]:
        """Return the names in `sources`. Raises ParameterError."""
        names = tuple(dict.fromkeys(_words(self.sources.lower())))
        for name in names or ("",):
            if name not in SUDOKU_SOURCES:
                hint = suggest(name, SUDOKU_SOURCES) or f"; choose from {', '.join(SUDOKU_SOURCES)}"
                raise ParameterError(f"sources is invalid: there is no source {abbreviate(name)!r}{hint}")
        return names

    def observations(self) -> tuple[int, ...]:
        """Return the index of each hypothesis in `evidence`. Raises ParameterError."""
        words = _words(self.evidence.upper())
        names = [hypothesis_name(index) for index in range(self.hypotheses)]
        invalid = f"evidence={abbreviate(self.evidence)} is invalid"
        if len(words) > MAX_SENSORS:
            raise ParameterError(f"{invalid}: it has {len(words):,} observations, but the limit is {MAX_SENSORS}")
        if self.evidence and not (words and set(words) <= set(names)):
            raise ParameterError(
                f"{invalid}: with hypotheses={self.hypotheses}, give letters from A to {names[-1]}, as in A,A,B"
            )
        return tuple(map(names.index, words))


def _words(text: str) -> list[str]:
    return re.findall(r"[^\s,;]+", text)
