"""A replica crashes, freezes, falls silent or is cut off, and the others are still a quorum."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.declarations.decorators import one_of
from engine.declarations.stories import StoryStop, stage
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.commentary.stories.subject import Figure, RequestStory
from scenarios.pbft.protocol.client import Client, request_timeout
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

NEW_VIEW_STOP = 4


def describe_loss(sim: PbftRun, side: tuple[int, ...], lost: list[int]) -> StoryStop:
    """Say that the `lost` replicas no longer take part, and that the `side` is still a quorum."""
    params, names = sim.params, group.list_replicas(sim, lost)
    cause = f"{names} {group.describe_absence(sim, lost[0])}" if len(lost) == 1 else f"{names} take no part"
    count = f"{len(side)} of {params.replicas} replicas are still a quorum"
    return StoryStop(
        f"{cause}. {count}, because each phase needs only {params.quorums.describe_rounds()} votes.",
        f"{cause}. {count}." if len(lost) == 1 else f"{count}.",
    )


class LostBackup(RequestStory):
    """The next request commits without the backups that are `lost`."""

    title = "A backup is missing"

    def __init__(self, sim: PbftRun, side: tuple[int, ...], lost: list[int]) -> None:
        super().__init__(sim, side)
        self.lost = lost

    def open(self, sim: PbftRun) -> StoryStop:
        return describe_loss(sim, self.side, self.lost)

    @stage("Follow the next request", "No new request was answered")
    def commit(self, sim: PbftRun) -> StoryStop | None:
        if self.request is None:
            clients = [one for one in group.clients_of(sim, self.side) if one.sent_at >= self.start]
            self.choose_request(group.oldest_request(clients))
        return self.find_answer(sim, without=group.list_replicas(sim, self.absent))


class LostPrimary(RequestStory):
    """A request is lost, the client resends it, the backups time out, and the next view commits it."""

    title = "The primary is missing"

    def figure(self, stop: int) -> Figure:
        return Figure.VIEW_CHANGE if stop <= NEW_VIEW_STOP else Figure.PHASES

    def open(self, sim: PbftRun) -> StoryStop:
        cause = f"The primary {sim.names[self.primary]} {group.describe_absence(sim, self.primary)}"
        if not group.clients_of(sim, self.side):
            return StoryStop(
                f"{cause}. The other replicas are a quorum, but no client can reach them. A backup suspects the "
                "primary only while it holds a request.",
                f"{cause}, and no client can reach the quorum.",
                tone="warn",
                is_ending=True,
            )
        return StoryStop(
            f"{cause}. No message tells the clients or the backups, so they can find out only by a timeout.",
            f"{cause}. Only a timeout can tell the others.",
        )

    def restate(self, sim: PbftRun) -> StoryStop | None:
        return self.describe_new_view(sim) if self.stops == NEW_VIEW_STOP and not self.is_over else None

    @stage("Wait for a request", "No request was held up")
    def lose_request(self, sim: PbftRun) -> StoryStop | None:
        if self.open_request(sim) is None:
            self.choose_request(group.oldest_request(group.clients_of(sim, self.side)))
        request = self.request
        if request is None or group.is_moving(sim, request):
            return None
        sender = one_of(Client, sim, request.client)
        client = sender.name
        rule = f"The client resends it if it lacks {sim.params.quorums.reply} matching replies after {_timeout(sim)}."
        was_resent = sim.now - sender.sent_at >= request_timeout(sim.params)
        if was_resent or any(self._knows(sim, replica, request) for replica in self.side):
            stuck = f"Request {request.timestamp} of {client} is held up without the primary."
            return StoryStop(f"{stuck} {rule}", stuck)
        target = cluster.primary_of(sim, sender.view)
        addressee, fate = sim.names[target], "it is lost" if sim.lifecycle.is_down(target) else "no backup has it"
        stuck = f"{client} sent request {request.timestamp} only to {addressee}, so {fate}."
        return StoryStop(f"{stuck} {rule}", stuck)

    def _knows(self, sim: PbftRun, replica: int, request: RequestId) -> bool:
        agent = cluster.replicas(sim)[replica]
        queued = agent.pending_requests.get(request.client)
        return request.timestamp <= max(agent.bank.last_timestamp(request.client), queued.timestamp if queued else 0)

    @stage("Wait for the client", "The client did not resend its request")
    def start_timers(self, sim: PbftRun) -> StoryStop | None:
        assert self.request is not None
        if self.answer and not self.new_view:
            return self.find_answer(sim)
        backups = [cluster.replicas(sim)[one] for one in self.side]
        if self.new_view or any(backup.view_pending and backup.view > self.view for backup in backups):
            return StoryStop(
                "A backup starts a timer for each request that it holds. Such a timer has already run out, so the "
                "view change has begun.",
                "A backup's timer has already run out, so the view change has begun.",
            )
        timers = [timer for backup in backups if (timer := waiting.view_change_timer(backup))]
        if not (
            self.resend and timers and group.has_settled(sim, self.resend.time, group.is_moving(sim, self.request))
        ):
            return None
        client, primary = sim.names[self.request.client], sim.names[self.primary]
        return StoryStop(
            f"After {_timeout(sim)} without a result, {client} resent the request to all replicas. A backup forwards "
            f"it to {primary}, and votes for a new view if it is not executed in {format_span(timers[0].duration)}.",
            f"{client} resent request {self.request.timestamp} to all replicas, so the backups started timers.",
            self.resend,
        )

    @stage("Wait for the vote", "No new view started")
    def change_view(self, sim: PbftRun) -> StoryStop | None:
        return self.find_new_view(sim) if self.new_view else self.find_answer(sim)

    @stage("Follow the request", "The request was not answered")
    def commit(self, sim: PbftRun) -> StoryStop | None:
        return self.find_answer(sim, without=group.list_replicas(sim, self.absent))


def _timeout(sim: PbftRun) -> str:
    return format_span(request_timeout(sim.params))
