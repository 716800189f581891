"""A replica times out although the primary works with a quorum: votes are lost or late, or the primary is Byzantine."""

from collections.abc import Sequence
from statistics import median_low

from engine.base.commands.values import format_percent
from engine.base.duration import format_span
from engine.declarations.stories import Effect, StoryStop, stage, stories_of
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.opening import Opening
from engine.runtime.trace.trace import Noted
from scenarios.common.link_delay import typical_delay
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.commentary.stories.subject import RequestStory, compare_logs
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

PHASES = 3  # each takes one message delay
WATCHED_TIMEOUTS = 8  # for which a stage waits for the other replicas to join a view change
SYMPTOMS = {Effect.LOSS: "loss", Effect.DELAY: "delay", Effect.PACE: "delay"}
ATTACKS = {
    "silent": "A silent primary orders nothing.",
    "unfair": "An unfair primary ignores one client.",
    "liar": "The backups reject a liar's false digests.",
    "equivocator": "An equivocator splits the votes.",
    "colluder": "A colluder splits the votes.",
    "slow": "A slow primary holds each request back.",
}


class SlowCommits(Opening):
    """A commit takes longer than the timeout. The first stop says so, and `Timeout` continues the story."""

    @classmethod
    def at_change(cls, sim: PbftRun, change: FaultOrRepair) -> SlowCommits | None:
        side, stories = waiting.working_replicas(sim), stories_of(type(sim.scenario))
        is_due = change.effect is Effect.DELAY and len(side) > 1 and _commit_time(sim, side) > sim.params.timeout_us
        return cls(sim, change, stories) if is_due and stories else None

    def open(self, sim: PbftRun) -> StoryStop:
        duration, timeout = _commit_time(sim, waiting.working_replicas(sim)), format_span(sim.params.timeout_us)
        shortfall = f"{format_span(duration)}, but the timeout is {timeout}"
        cause = f"Messages began to take {format_span(duration // PHASES)}"
        return StoryStop(
            f"{cause}, so the three phases of a commit take {shortfall}.", f"A commit began to take {shortfall}."
        )


class Timeout(RequestStory):
    """A replica leaves its view. Either it stays alone, or a new view starts, which a faulty network ends again."""

    cues = (notes.WantsView,)
    title = "A replica times out"
    blames_primary = True

    def __init__(self, sim: PbftRun, cue: Noted[notes.WantsView]) -> None:
        replica = cluster.replicas(sim)[cue.agent]
        super().__init__(sim, RequestId(*replica.timed_request))
        self.cue, self.name, self.view = cue, replica.name, cue.data.before
        self.primary = cluster.primary_of(sim, self.view)
        self.since = cue.time - WATCHED_TIMEOUTS * replica.view_change_timeout()
        self.attack = ATTACKS.get(sim.agents[self.primary].mode, "")
        self.view_change_stages = ("change_view", "repeat", *(["time_out"] if self.attack else []))
        self.timeouts: dict[int, int] = {}
        """The timeout (µs) with which the primary of each new view started it."""

    @classmethod
    def at_cue(cls, sim: PbftRun, change: FaultOrRepair, cue: Noted[notes.WantsView]) -> Timeout | None:
        """Begin if the timer of a request has made a working replica leave the group's view."""
        replica, view = cluster.replicas(sim)[cue.agent], cluster.current_view(sim)
        has_entered = not replica.view_pending and replica.view == cue.data.view
        is_current = cue.data.before == view or has_entered
        is_working = replica.id in waiting.working_replicas(sim) and replica.mode == "honest"
        if cue.data.joins or replica.timed_request[0] < 0 or not (is_current and is_working):
            return None
        return cls(sim, cue) if group.can_commit(sim) and group.served_clients(sim) else None

    def follow(self, sim: PbftRun) -> None:
        super().follow(sim)
        if note := self.new_view:
            self.timeouts.setdefault(note.data.view, cluster.replicas(sim)[note.agent].view_change_timeout())

    def follows_views(self) -> bool:
        return not self.is_over and (self.new_view is None or self.execution is None)

    @stage("Wait for a timeout", "No replica timed out")
    def time_out(self, sim: PbftRun) -> StoryStop | None:
        assert self.request is not None
        replica, expired = cluster.replicas(sim)[self.cue.agent], f"{self.name} timed out"
        event = f"{expired} on {self.request.describe(sim)}"
        if self.attack:
            brief = f"{expired}, and voted to replace the Byzantine {sim.names[self.primary]}."
            return StoryStop(f"{event}, and voted for view {self.cue.data.view}. {self.attack}", brief, self.cue)
        slot = group.slot_of(replica, self.request) if replica.view_pending else None
        if votes := group.describe_votes(replica, slot) if slot and slot.view == self.view else "":
            event += f" with {votes}"
        if replica.id == self.primary:
            brief = f"{expired}, because a request took too long to commit."
            return StoryStop(f"{event}. Here, the primary has a timer too.", brief, self.cue)
        rule = f"{SYMPTOMS.get(self.change.effect, 'silence')} looks like a faulty primary"
        return StoryStop(f"{event}. {rule.capitalize()}.", f"{expired}, because {rule}.", self.cue)

    @stage("Wait for the vote", "No new view started")
    def change_view(self, sim: PbftRun) -> StoryStop | None:
        if self.new_view:
            return self.find_new_view(sim)
        if sim.now - self.start > sim.params.timeout_us // 2:  # until then the diagram shows the request's votes
            self.keep_a_request(sim)
        if not waiting.outvoted_replicas(sim) or sim.now - self.start < WATCHED_TIMEOUTS * sim.params.timeout_us:
            return None
        event, votes = f"{sim.names[self.primary]} stayed the primary", sim.params.quorums.join
        return group.tell_guarantee(
            sim,
            f"{event}, because the others join a view change only after {votes} votes for it.",
            f"{event}, because too few replicas timed out.",
        )

    @stage("Watch the new view", "No further view started")
    def repeat(self, sim: PbftRun) -> StoryStop | None:
        """Return the rule by which a fault of the whole network ends one view after another."""
        if (duration := _commit_time(sim, self.side)) > sim.params.timeout_us:
            needed, timeout = format_span(duration), format_span(sim.params.timeout_us)
            return StoryStop(
                f"View changes can repeat, because the three phases take about {needed}, but the timeout is {timeout}.",
                f"View changes can repeat, because each commit takes {needed}.",
                tone="warn",
            )
        if self.attack or not (loss := sim.network.default_link.loss):
            return self.pass_on(sim)
        share = format_percent(loss)
        text = f"With {share} loss, any view can time out, because a new primary cannot stop the loss of votes."
        return StoryStop(
            text, "Any view can time out, because no primary can stop the loss.", tone="warn", is_ending=True
        )

    @stage("Follow the request", "The request was not answered")
    def commit(self, sim: PbftRun) -> StoryStop | None:
        if self.answer is None or self.execution is None or self.execution.data.view <= self.view:
            self.keep_a_request(sim)
        if not (self.request and self.execution and self.has_answer(sim)):
            return None
        view, first = self.execution.data.view, sim.params.timeout_us
        if self.timeouts.get(view, first) == first or _commit_time(sim, self.side) <= first:
            return self.find_answer(sim)
        doubled = format_span(self.timeouts[view])
        return StoryStop(
            f"View {view} committed a request, because failed views had doubled the timeout to {doubled}. "
            "A commit resets it.",
            f"A request committed after the timeout had doubled to {doubled}.",
            self.answer,
            tone="warn",
            is_ending=True,
        )

    conclude = compare_logs


def _commit_time(sim: PbftRun, replicas: Sequence[int]) -> int:
    """Return the time (µs) from a pre-prepare to its execution, over a typical link between the `replicas`."""
    return PHASES * median_low(
        [typical_delay(sim, one, other) for one in replicas for other in replicas if one != other]
    )
