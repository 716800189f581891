"""The normal case of PBFT (§4.1 and §4.2), told about one request."""

from collections.abc import Callable

from engine.base.plural import plural
from engine.declarations.normal_case import NormalCase, NormalCaseStory
from engine.declarations.stories import StoryStop, stage
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.protocol import notes, rules
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.log import Slot
from scenarios.pbft.queries import cluster
from scenarios.pbft.queries.run import PbftRun

WAITING_PACE = 2.0  # until a client sends a request
MESSAGE_PACE = 0.12


class OneRequest(NormalCaseStory):
    """Has a stop for each column of the diagram."""

    hears = (notes.Asked,)

    def __init__(self, sim: PbftRun, agent: int | None) -> None:
        super().__init__(sim, agent)
        self.request: RequestId | None = None
        self.seq = 0
        self.pace = WAITING_PACE

    def open(self, sim: PbftRun) -> StoryStop:
        count, f = sim.params.replicas, sim.params.f
        return StoryStop(
            f"{count} servers, called replicas, each store a bank's accounts. They must execute payments in the same "
            f"order, although up to f={f} may lie.",
            f"{count} replicas must agree on an order, although {f} may lie.",
        )

    @stage("Wait for a request", "No client sent a request")
    def sent(self, sim: PbftRun) -> StoryStop | None:
        asked = next((one for one in self.take(notes.Asked) if self.agent in (None, one.agent)), None)
        if asked is None:
            return None
        self.request, self.pace = RequestId(asked.agent, asked.data.timestamp), MESSAGE_PACE
        client, primary = sim.names[asked.agent], cluster.current_primary(sim).name
        return StoryStop(
            f"Client {client} sent a payment request to {primary}, the primary: the one replica that proposes the "
            "order, so that proposals do not compete.",
            f"{client} sent a request to {primary}, which proposes the order.",
            asked,
        )

    def _replica_with(self, sim: PbftRun, test: Callable[[Slot], object]) -> str:
        """Return the name of a replica whose slot for the request passes `test`, or an empty string."""
        assert self.request is not None
        for replica in cluster.replicas(sim):
            if (slot := group.slot_of(replica, self.request)) and slot.pre_prepare and test(slot):
                self.seq = slot.pre_prepare.seq
                return replica.name
        return ""

    @stage("See the proposal", "The primary proposed no sequence number")
    def proposed(self, sim: PbftRun) -> StoryStop | None:
        if not self._replica_with(sim, lambda slot: True):
            return None
        primary = cluster.current_primary(sim).name
        return StoryStop(
            f"{primary} proposed its place in the order, seq {self.seq}, in a pre-prepare. The others, the backups, "
            f"must check: {primary} might tell each something else.",
            f"{primary} proposed seq {self.seq} for it, but a primary may lie.",
        )

    @stage("See the first vote", "No replica had enough prepare votes")
    def prepared(self, sim: PbftRun) -> StoryStop | None:
        if not (name := self._replica_with(sim, lambda slot: slot.prepared)):
            return None
        votes = sim.params.quorums.prepare
        return StoryStop(
            f"Round 1, prepare: {name} had {rules.PREPARE}={votes} votes, its own included. A rival request would "
            f"need {votes} too, but honest replicas vote only once.",
            f"{name} got {votes} prepare votes, so no rival can win seq {self.seq}.",
        )

    @stage("See the second vote", "No replica had enough commits")
    def committed(self, sim: PbftRun) -> StoryStop | None:
        if not (name := self._replica_with(sim, lambda slot: slot.committed)):
            return None
        votes = sim.params.quorums.commit
        return StoryStop(
            f"Round 2, commit: {votes} replicas, {name} included, confirmed round 1. Otherwise only {name} might "
            f"know, and a new primary could reuse seq {self.seq}.",
            f"{name} got {votes} commits, so any later primary must keep seq {self.seq}.",
        )

    @stage("See the result", "The client had too few replies")
    def answered(self, sim: PbftRun) -> StoryStop | None:
        assert self.request is not None
        if group.is_pending(sim, self.request):
            return None
        client, replies = sim.names[self.request.client], sim.params.quorums.reply
        return StoryStop(
            f"Replicas executed the request and replied. {client} waited for {rules.REPLY}={replies} matching "
            f"replies: at most {sim.params.f} can lie, so one is honest.",
            f"{client} got {replies} matching replies, so one of them is honest.",
            tone="good",
        )


def _problem(sim: PbftRun) -> tuple[str, ...]:
    count, f = sim.params.replicas, sim.params.f
    lie = f"even if {f} {'lies' if f == 1 else 'lie'}"
    return (
        f"The problem: {count} servers must agree on the order of their clients' payments, {lie}.",
        f"{count} servers must agree on each payment, {lie}.",
    )


def _status(sim: PbftRun) -> tuple[str, ...]:
    primary, votes = cluster.current_primary(sim).name, sim.params.quorums.request
    rounds = f"{votes} of {plural(sim.params.replicas, 'replica')}"
    brief = f"Primary {primary} orders the requests, and {rounds} confirm each"
    executed = max([replica.last_executed for replica in cluster.replicas(sim)], default=0)
    full = f"{brief} in two rounds of votes"
    return f"{full} · executed up to seq {executed:,}" if executed else full, full, brief


NORMAL_CASE = NormalCase(
    _problem,
    OneRequest,
    status=_status,
    follows=lambda sim, agent: isinstance(sim.agents[agent], Client),
    applies_to=lambda sim: sim.params.f > 0 and not sim.params.is_silent,
)
