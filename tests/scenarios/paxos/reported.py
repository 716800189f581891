"""Bugs modelled on public reports against Paxos implementations, each with a script that exposes it."""

from scenarios.paxos.protocol.messages import Promise
from scenarios.paxos.protocol.proposer import Proposer
from tests.support.planted import Planted, Report


class CountsStalePromises(Proposer):
    """a proposer counts promises for its earlier ballots"""

    def on_promise(self, acceptor: int, promise: Promise) -> None:
        super().on_promise(acceptor, promise.but(ballot=self.ballot) if promise.slot == self.slot else promise)


REPORTS = (
    Report(
        Planted("paxos", CountsStalePromises),
        "https://github.com/luohaha/MyPaxos/issues/18",
        "agreement",
        {"acceptors": 3, "proposers": 2, "requests": 1, "backoff": 0.0, "latency": 0.01},
        0,
        """at 0s latency 10ms
        at 0s latency 1050ms a-2 > p-1
        at 0s partition p-1 | a-3,p-2,l-1
        at 0s partition p-2 | a-1
        at 200ms propose p-2 tea""",
    ),
)
