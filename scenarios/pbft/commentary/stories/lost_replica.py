"""A replica crashes, freezes, falls silent or is cut off, and the others are still a quorum."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.declarations.decorators import one_of
from engine.declarations.stories import StoryStop, fitting_brief, stage
from engine.runtime.stories.change import FaultOrRepair
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.commentary.stories.subject import Figure, RequestStory
from scenarios.pbft.protocol.client import Client, request_timeout
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

NEW_VIEW_STOP = 4


def describe_loss(sim: PbftRun, lost: list[int]) -> StoryStop:
    """Say that the `lost` replicas no longer take part, and that the others are still a quorum."""
    params, names = sim.params, group.list_replicas(sim, lost)
    cause = f"{names} {group.describe_absence(sim, lost[0])}" if len(lost) == 1 else f"{names} take no part"
    count = f"{len(waiting.working_replicas(sim))} of {params.replicas} replicas are still a quorum"
    return StoryStop(
        f"{cause}. {count}, because each phase needs only {params.quorums.describe_rounds()} votes.",
        fitting_brief(f"{cause}. {count}.", f"{count}."),
    )


class LostBackup(RequestStory):
    """The next request commits without the backups that are lost."""

    title = "A backup is missing"

    @classmethod
    def at_change(cls, sim: PbftRun, change: FaultOrRepair) -> LostBackup | None:
        is_due = group.lost_replicas(sim, change) and group.can_commit(sim) and group.served_clients(sim)
        return cls(sim) if is_due else None

    def open(self, sim: PbftRun) -> StoryStop:
        return describe_loss(sim, group.lost_replicas(sim, self.change))

    @stage("Follow the next request", "No new request was answered")
    def commit(self, sim: PbftRun) -> StoryStop | None:
        if self.request is None:
            clients = [one for one in group.served_clients(sim) if one.sent_at >= self.start]
            self.choose_request(sim, group.oldest_request(clients))
        return self.find_answer(sim, without=group.list_replicas(sim, self.absent))


class LostPrimary(RequestStory):
    """A request is lost, the client resends it, the backups time out, and the next view commits it."""

    title = "The primary is missing"
    blames_primary = True

    @classmethod
    def at_change(cls, sim: PbftRun, change: FaultOrRepair) -> LostPrimary | None:
        story = cls(sim)
        is_due = story.primary in story.absent and group.lost_replicas(sim, change) and group.can_commit(sim)
        return story if is_due else None

    def figure(self, stop: int) -> Figure:
        return Figure.VIEW_CHANGE if stop <= NEW_VIEW_STOP else Figure.PHASES

    def follows_views(self) -> bool:
        return self.new_view is None or self.execution is None

    def open(self, sim: PbftRun) -> StoryStop:
        cause = f"The primary {sim.names[self.primary]} {group.describe_absence(sim, self.primary)}"
        if not group.served_clients(sim):
            return StoryStop(
                f"{cause}. The other replicas are a quorum, but no client can reach them. A backup suspects the "
                "primary only while it holds a request.",
                fitting_brief(f"{cause}, and no client can reach the quorum.", "No client can reach the quorum."),
                tone="warn",
                is_ending=True,
                names_harm=True,
            )
        return StoryStop(
            f"{cause}. No message tells the clients or the backups, so they can find out only by a timeout.",
            fitting_brief(f"{cause}. Only a timeout can tell the others.", f"{cause}."),
        )

    @stage("Wait for a request", "No request was held up")
    def lose_request(self, sim: PbftRun) -> StoryStop | None:
        if self.open_request(sim) is None:
            self.choose_request(sim, group.oldest_request(group.served_clients(sim)))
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
        if not self.new_view:
            self.keep_a_request(sim)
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
        timeout = format_span(timers[0].duration)
        return StoryStop(
            f"After {_timeout(sim)} without a result, {client} resent the request to all replicas. A backup forwards "
            f"it to {primary}, and votes to replace {primary} if it is not executed in {timeout}.",
            f"{client} resent request {self.request.timestamp} to all replicas, so the backups started timers.",
            self.resend,
        )

    @stage("Wait for the vote", "No new view started")
    def change_view(self, sim: PbftRun) -> StoryStop | None:
        if not self.new_view:
            self.keep_a_request(sim)
        return self.find_new_view(sim)

    @stage("Follow the request", "The request was not answered")
    def commit(self, sim: PbftRun) -> StoryStop | None:
        had_primary = self.execution and self.execution.data.view == self.view
        return self.find_answer(sim, without="" if had_primary else group.list_replicas(sim, self.absent))

    @stage("Let the backlog clear", "The clients' queues did not empty")
    def drain(self, sim: PbftRun) -> StoryStop | None:
        return self.find_empty_queues(sim)


def _timeout(sim: PbftRun) -> str:
    return format_span(request_timeout(sim.params))
