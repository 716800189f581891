"""The parameters of the Paxos scenario, and the quorum sizes that follow from them."""

from typing import Annotated, Literal

from engine.base.duration import SECOND
from engine.base.errors import ParameterError
from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import NetworkParams, param
from engine.protocols.workload import MIN_RATE_PER_S
from scenarios.paxos.protocol.messages import FAST_BALLOT, Ballot

TIMEOUT_MESSAGE_DELAYS = 10
MIN_TIMEOUT_US = 20_000


class PaxosParams(NetworkParams, frozen=True, kw_only=True):
    """The variant, the number of agents in each role, the quorums and the workload."""

    variant: Annotated[
        Literal["basic", "multi", "flexible", "fast"],
        param(
            "basic: both phases for each value; multi: a stable leader skips phase 1; flexible: multi with different "
            "quorums for the two phases; fast: proposers send values straight to the acceptors"
        ),
    ] = "basic"
    acceptors: Annotated[int, param("number of acceptors", low=1, high=1_000)] = 5
    proposers: Annotated[int, param("number of proposers", low=1, high=1_000)] = 2
    learners: Annotated[int, param("number of learners besides the proposers", low=1, high=1_000)] = 1
    q1: Annotated[
        int,
        param(
            "phase 1 quorum, at most all acceptors; 0: a majority, or with flexible the smallest that is safe",
            low=0,
            high=1_000,
        ),
    ] = 0
    q2: Annotated[
        int,
        param(
            "phase 2 quorum, at most all acceptors; 0: a majority, or with flexible a minority or what q1 needs",
            low=0,
            high=1_000,
        ),
    ] = 0
    qf: Annotated[int, param("fast quorum, at most all acceptors; 0: the smallest that is safe", low=0, high=1_000)] = 0
    unsafe: Annotated[bool, param("allow quorums that do not intersect")] = False
    backoff: Annotated[
        float,
        param(
            "maximum random delay before a failed ballot is retried, doubled each time; 0: retry at once",
            unit="s",
            low=0.0,
            high=60.0,
        ),
    ] = 0.2
    requests: Annotated[
        int, param("total values to propose, after which the run ends; 0: no limit", low=0, high=10_000_000)
    ] = 20
    rate: Annotated[
        float,
        param("new values per second per proposer; with 0, proposers propose only on command", low=0.0, high=100_000.0),
    ] = 1.0
    backlog: Annotated[
        int, param("waiting values at which a proposer stops creating more; 0: no limit", low=0, high=100_000)
    ] = 0
    retain: Annotated[
        int, param("chosen slots that agents keep before they truncate the log; 0: keep all", low=0, high=100_000)
    ] = 0
    topology: Annotated[str, param("links drawn in the network view; any agent can still reach any other")] = "mesh"

    ignored_params = (
        UNUSED_TOPOLOGY,
        Ignored("qf", unless={"variant": "fast"}),
        Ignored("requests", "backlog", when={"rate": 0.0}),
    )

    @property
    def is_silent(self) -> bool:
        """Whether proposers get values only on command."""
        return self.rate < MIN_RATE_PER_S

    @property
    def request_limit(self) -> int:
        """The number of values after which the run ends, or 0 if it has no end."""
        return 0 if self.is_silent else self.requests

    @property
    def has_stable_leader(self) -> bool:
        """Whether one phase 1 covers all future slots."""
        return self.variant in ("multi", "flexible")

    @property
    def majority(self) -> int:
        """The smallest majority of the acceptors."""
        return self.acceptors // 2 + 1

    @property
    def phase1_quorum(self) -> int:
        """The number of promises that a proposer needs."""
        return self.q1 or (self.acceptors + 1 - self.phase2_quorum if self.variant == "flexible" else self.majority)

    @property
    def phase2_quorum(self) -> int:
        """The number of acceptances that choose a value in a classic ballot."""
        if self.q2 or self.variant != "flexible":
            return self.q2 or self.majority
        return max(1, self.acceptors + 1 - self.q1 if self.q1 else (self.acceptors - 1) // 2)

    @property
    def fast_quorum(self) -> int:
        """The number of acceptances that choose a value in a fast ballot.

        Any two fast quorums and any phase 1 quorum must have an acceptor in common (Lamport 2006).
        """
        return self.qf or (2 * self.acceptors - self.phase1_quorum) // 2 + 1

    def quorum_to_choose(self, ballot: Ballot) -> int:
        """Return the number of acceptances that choose a value in `ballot`."""
        return self.fast_quorum if ballot == FAST_BALLOT else self.phase2_quorum

    @property
    def quorum_timeout(self) -> int:
        """The time in µs that a proposer waits for a quorum, until it finds that the network is slower."""
        return max(MIN_TIMEOUT_US, round(TIMEOUT_MESSAGE_DELAYS * self.latency * SECOND))

    def check_quorums(self) -> None:
        """Raise ParameterError if a quorum is too large, or if the quorums need not intersect and `unsafe` is off."""
        n = self.acceptors
        q1 = self.phase1_quorum
        q2 = self.phase2_quorum
        qf = self.fast_quorum
        for name, size in (("q1", q1), ("q2", q2), ("qf", qf)):
            if size > n:
                raise ParameterError(f"{name} is {size}, but there are only {n} acceptors")
        if self.unsafe:
            return
        if q1 + q2 <= n:
            raise ParameterError(
                f"q1={q1} and q2={q2} of {n} acceptors need not intersect, so two values could be chosen; "
                f"make q1 + q2 greater than {n}, or set unsafe=yes"
            )
        if self.variant == "fast" and q1 + 2 * qf <= 2 * n:
            raise ParameterError(
                f"q1={q1} and qf={qf} of {n} acceptors are too few for fast ballots; "
                f"make q1 + 2·qf greater than {2 * n}, or set unsafe=yes"
            )
