"""The parameters of the voting scenario, and the electorate that they define."""

import re
from collections.abc import Collection
from fractions import Fraction
from math import ceil
from string import ascii_uppercase
from typing import Annotated, Literal, Self

from msgspec.structs import replace

from engine.base.errors import ParameterError, abbreviate
from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import NetworkParams, param
from scenarios.voting.protocol.ballots import MAX_CANDIDATES, MAX_VOTERS, Ballots, parse_ballots
from scenarios.voting.protocol.choice.profiles import Ranking, sort_alphabetically
from scenarios.voting.protocol.choice.rules import KEMENY_MAX_CANDIDATES, MAJORITIES, STATUS_QUO
from scenarios.voting.protocol.preflib import SUFFIXES, format_preflib, read_preflib

MOTION = ("yes", STATUS_QUO)

Rule = Literal[
    "simple",
    "absolute",
    "two-thirds",
    "unanimous",
    "weighted",
    "plurality",
    "borda",
    "copeland",
    "irv",
    "schulze",
    "kemeny",
    "approval",
]
Culture = Literal["impartial", "spatial", "single-peaked", "mallows", "file"]

_RULE_HELP = (
    "how votes are counted. simple, two-thirds: that share of the votes cast; absolute, unanimous: over half or all of "
    "the voters; weighted: over half of the total weight; plurality: most first places; borda: points by rank; "
    "copeland: most pairwise wins; irv: instant run-off; schulze: strongest paths; kemeny: best-fitting order; "
    "approval: points for the upper half. Ties are broken alphabetically"
)
_CANDIDATES_HELP = (
    f"number of candidates, at most {KEMENY_MAX_CANDIDATES} with rule=kemeny; majority rules decide yes or no"
)
_CULTURE_HELP = (
    "source of the preferences. impartial: uniformly random; spatial: by distance in a plane; single-peaked: along one "
    "axis; mallows: near a common ranking; file: the file that profile names"
)


class VotingParams(NetworkParams, frozen=True, kw_only=True):
    """The voters, the candidates and the counting rule."""

    voters: Annotated[
        int,
        param("number of voters, unless profile sets it; by default one for each of the weights", low=1, high=10_000),
    ] = 25
    candidates: Annotated[int, param(_CANDIDATES_HELP, low=2, high=20)] = 4
    rule: Annotated[Rule, param(_RULE_HELP)] = "plurality"
    culture: Annotated[Culture, param(_CULTURE_HELP)] = "impartial"
    profile: Annotated[
        str, param("the preferences, such as A>B>C:3; B>A=C:2, or the path of a PrefLib file", is_input=True)
    ] = ""
    quorum: Annotated[
        float, param("required turnout: a share up to 1, or above 1 a number of votes that the voters have", low=0.0)
    ] = 0.5
    weights: Annotated[
        str, param("votes per voter, such as 3,1,1; of the majority rules, only weighted counts them", is_input=True)
    ] = ""
    deadline: Annotated[float, param("maximum time that a poll stays open", unit="s", low=0.001, high=86_400.0)] = 10.0
    delegation: Annotated[float, param("share of voters who delegate their vote", low=0.0, high=1.0)] = 0.0
    strategic: Annotated[float, param("share of voters who vote strategically", low=0.0, high=1.0)] = 0.0
    availability: Annotated[float, param("probability that a voter is up at the start", low=0.0, high=1.0)] = 1.0
    dispersion: Annotated[
        float, param("mallows: 0 gives identical rankings, 1 uniformly random ones", low=0.0, high=1.0)
    ] = 0.7
    poll_gap: Annotated[
        float,
        param(
            "time from the close of a poll to the next, with new preferences; 0: a single poll",
            unit="s",
            low=0.0,
            high=3600.0,
        ),
    ] = 0.0
    topology: Annotated[str, param("links in the network drawing; every voter can reach the chair")] = "star"

    ignored_params = (
        UNUSED_TOPOLOGY,
        Ignored("voters", "candidates", "dispersion", unless={"profile": ""}, hint="the profile sets the preferences"),
        Ignored("candidates", when={"rule": tuple(MAJORITIES)}, hint="a majority rule decides yes or no"),
        Ignored("culture", when={"culture": ("spatial", "single-peaked", "mallows")}, unless={"profile": ""}),
        Ignored("dispersion", unless={"culture": "mallows"}),
    )

    @property
    def is_profile_a_file(self) -> bool:
        """Whether `profile` is a path, as opposed to inline preferences."""
        if self.profile.lower().endswith(SUFFIXES):
            return True
        if not self.profile or ">" in self.profile:
            return False
        # A name has no slash, and a single name such as ballots.txt would be an election with one candidate.
        return self.culture == "file" or bool(re.search(r"[/\\]|^[^;:=\n]*\.[^;:=\n]*\Z", self.profile))

    def with_derived_defaults(self, explicit: Collection[str]) -> Self:
        """Default to one voter for each of the weights."""
        if "voters" in explicit or self.profile or not self.weights:
            return self
        return replace(self, voters=min(self.weights.count(",") + 1, MAX_VOTERS))

    def file_parameters(self) -> tuple[str, ...]:
        return ("profile",) if self.is_profile_a_file else ()

    def input_excerpts(self) -> dict[str, str]:
        """Return what the run uses of each input. See `scenarios.inputs.excerpts`."""
        return {"profile": format_preflib(self.read_ballots())} if self.is_profile_a_file else {}

    def input_warnings(self) -> tuple[str, ...]:
        if not self.profile:
            return ()
        ballots = self.read_ballots()
        capitalized = [name for name in ballots.candidates if name.lower() in MOTION and name not in MOTION]
        if capitalized and self.rule in MAJORITIES and not self.is_profile_a_file:
            advice = f"{capitalized[0]!r} counts as an ordinary candidate; for a motion, write yes and no in lower case"
            return (*ballots.warnings, advice)
        return ballots.warnings

    def read_ballots(self) -> Ballots:
        """Return the ballots in `profile`, or in the file that it names. Raises ParameterError."""
        return read_preflib(self.profile) if self.is_profile_a_file else parse_ballots(self.profile)

    def quorum_of(self, weight: int) -> int:
        """Return the number of votes that must take part, out of a total of `weight`."""
        return max(1, ceil(self.quorum if self.quorum > 1 else Fraction(str(self.quorum)) * weight))


class Electorate:
    """The candidates, each voter's weight, and each voter's preference if there is a profile. Raises ParameterError."""

    def __init__(self, params: VotingParams) -> None:
        self.candidates = MOTION if params.rule in MAJORITIES else tuple(ascii_uppercase[: params.candidates])
        self.preferences: list[Ranking] = []
        if params.profile:
            self._read_profile(params)
        elif params.culture == "file":
            raise ParameterError("culture=file needs a file; name it as in profile=election.soc")
        if problem := candidate_count_problem(params.rule, len(self.candidates)):
            is_one_word = len(self.candidates) == 1 and params.profile == self.candidates[0]
            raise ParameterError(f"{problem}; if the profile is a file, add culture=file" if is_one_word else problem)
        weights = _parse_weights(params.weights)
        voters = len(self.preferences) or params.voters
        if len(weights) > voters:
            raise ParameterError(f"there are {len(weights):,} weights for {voters:,} voters; give at most one for each")
        self.weights = weights + [1] * (voters - len(weights))
        if (total := sum(self.weights)) < max(1, params.quorum):
            raise ParameterError(
                f"quorum={params.quorum:g} cannot be reached: the voters have {total:,} votes in total"
            )

    def _read_profile(self, params: VotingParams) -> None:
        ballots = params.read_ballots()
        voters = sum(count for _, count in ballots.votes)
        if not 1 <= voters <= MAX_VOTERS:
            raise ParameterError(f"the profile has {voters:,} voters; it must have 1 to {MAX_VOTERS:,}")
        is_motion = params.rule in MAJORITIES and {*ballots.candidates} <= {*MOTION}
        self.candidates = MOTION if is_motion else sort_alphabetically(ballots.candidates)
        self.preferences = [ranking for ranking, count in ballots.votes for _ in range(count)]


def _parse_weights(text: str) -> list[int]:
    if not re.fullmatch(r"(\d{1,6}( *, *\d{1,6})*)?", text):
        raise ParameterError(f"weights={abbreviate(text)} is invalid: give whole numbers up to 999999, as in 3,1,1")
    if number := re.search(r"\d+,0\d+", text):
        raise ParameterError(
            f"weights={abbreviate(text)} is ambiguous: commas separate voters; write {number[0]} without one"
        )
    return [int(weight) for weight in text.split(",") if weight]


def candidate_count_problem(rule: str, candidates: int) -> str:
    """Return why `rule` cannot count an election with this number of candidates, or "" if it can."""
    limit = KEMENY_MAX_CANDIDATES if rule == "kemeny" else MAX_CANDIDATES
    return "" if 2 <= candidates <= limit else f"{rule} takes 2 to {limit} candidates, not {candidates}"
