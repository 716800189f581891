"""A replica crashes, freezes, falls silent or is cut off, and the others are still a quorum."""

from engine.base.duration import format_span
from engine.declarations.decorators import one_of
from engine.declarations.stories import StoryStop, fitting_brief, stage
from engine.runtime.stories.change import FaultOrRepair
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.subject import RequestStory, compare_logs
from scenarios.pbft.commentary.why.ordering import knows
from scenarios.pbft.protocol.client import Client, request_timeout
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun


def describe_loss(sim: PbftRun, lost: list[int]) -> StoryStop:
    """Say that the `lost` replicas have stopped taking part, and that the others were a quorum."""
    params, names = sim.params, group.list_replicas(sim, lost)
    cause = f"{names} {group.describe_absence(sim, lost[0]) if len(lost) == 1 else 'dropped out'}"
    left = f"{len(waiting.working_replicas(sim))} of {params.replicas} replicas"
    rule = f"each phase needs only {params.quorums.describe_rounds()} votes"
    brief = fitting_brief(f"{cause}, but {rule}.", f"{rule.capitalize()}.")
    return StoryStop(f"{cause}, but {left} were enough, because {rule}.", brief)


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

    conclude = compare_logs


class LostPrimary(RequestStory):
    """A request is lost, the client resends it, the backups time out, and the next view commits it."""

    title = "The primary is missing"
    blames_primary = True
    view_change_stages = ("open", "lose_request", "start_timers", "change_view")

    @classmethod
    def at_change(cls, sim: PbftRun, change: FaultOrRepair) -> LostPrimary | None:
        story = cls(sim)
        is_due = story.primary in group.lost_replicas(sim, change) and group.can_commit(sim)
        return story if is_due else None

    def follows_views(self) -> bool:
        return self.new_view is None or self.execution is None

    def open(self, sim: PbftRun) -> StoryStop:
        event = f"{sim.names[self.primary]} {group.describe_absence(sim, self.primary)}"
        clients = group.served_clients(sim)
        if any(client.has_work for client in clients):
            rule = "Only a timeout can tell the others."
            text = f"The primary {event}. No message says so, and only a timeout can tell the others."
            return StoryStop(text, fitting_brief(f"The primary {event}. {rule}", f"{event}. {rule}", rule))
        rule = "Without a request, no timer runs, so no backup votes."
        if clients:
            return StoryStop(f"The primary {event}. {rule}", rule)
        text = f"The primary {event}. No client reached a backup, and only a request starts a timer."
        return StoryStop(text, rule, tone="warn", is_ending=True)

    @stage("Wait for a request", "Without a request, no backup started a timer")
    def lose_request(self, sim: PbftRun) -> StoryStop | None:
        if self.open_request(sim) is None:
            self.choose_request(sim, group.oldest_request(group.served_clients(sim)))
        request = self.request
        if request is None or group.is_moving(sim, request):
            return None
        sender = one_of(Client, sim, request.client)
        assert sender.pending is not None
        client = sender.name
        rule = f"A client waits {_timeout(sim)} for {sim.params.quorums.reply} matching replies."
        was_resent = sim.now - sender.sent_at >= request_timeout(sim.params)
        if was_resent or any(knows(cluster.replicas(sim)[one], sender.pending) for one in self.side):
            stuck = f"Request {request.timestamp} of {client} was held up without the primary."
            return StoryStop(f"{stuck} {rule}", stuck)
        target = cluster.primary_of(sim, sender.view)
        addressee, fate = sim.names[target], "it was lost" if sim.lifecycle.is_down(target) else "no backup had it"
        stuck = f"{client} sent request {request.timestamp} only to {addressee}, so {fate}."
        return StoryStop(f"{stuck} {rule}", stuck)

    @stage("Wait for the client", "The client did not resend its request")
    def start_timers(self, sim: PbftRun) -> StoryStop | None:
        assert self.request is not None
        if not self.new_view:
            self.keep_a_request(sim)
        backups = [cluster.replicas(sim)[one] for one in self.side]
        if self.new_view or any(backup.view_pending and backup.view > self.view for backup in backups):
            return self.pass_on(sim)
        timers = [timer for backup in backups if (timer := waiting.view_change_timer(backup))]
        if not (
            self.resend and timers and group.has_settled(sim, self.resend.time, group.is_moving(sim, self.request))
        ):
            return None
        client, timeout = sim.names[self.request.client], format_span(timers[0].duration)
        return StoryStop(
            f"After {_timeout(sim)}, {client} resent request {self.request.timestamp} to all replicas. "
            f"A backup then gives the primary {timeout} to order it.",
            f"{client} resent its request to the backups, which started timers.",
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

    conclude = compare_logs


def _timeout(sim: PbftRun) -> str:
    return format_span(request_timeout(sim.params))
