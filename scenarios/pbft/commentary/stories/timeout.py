"""A replica times out although the primary works with a quorum: votes are lost or late, or the primary is Byzantine."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.declarations.stories import Effect, StoryStop, fitting_text, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.commentary.stories.subject import Figure, RequestStory
from scenarios.pbft.commentary.why import attacks
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.replica import timeout_after
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

TIMEOUT_STOP = 2
NEW_VIEW_STOP = 3
WATCHED_TIMEOUTS = 8  # for which a stage waits for a further view change
NETWORK_FAULTS = {Effect.LOSS: "stop the loss of votes", Effect.DELAY: "speed up the network"}


class Timeout(RequestStory):
    """A replica leaves its view. Either it stays alone, or a new view starts, which a faulty network ends again."""

    cues = (notes.WantsView,)
    title = "A replica times out"
    blames_primary = True

    def __init__(self, sim: PbftRun, cue: Noted[notes.WantsView], effect: Effect) -> None:
        replica = cluster.replicas(sim)[cue.agent]
        super().__init__(sim, RequestId(*replica.timed_request))
        self.cue, self.name, self.view = cue, replica.name, cue.data.before
        self.primary = cluster.primary_of(sim, self.view)
        self.timeout = timeout_after(sim.params, replica.view_change_attempts - 1)
        self.since = cue.time - WATCHED_TIMEOUTS * self.timeout
        mode = sim.agents[self.primary].mode
        self.attack = attacks.describe_action(mode, is_primary=True) if mode in attacks.OBSTRUCTING_MODES else ""
        self.network = "" if self.attack else NETWORK_FAULTS.get(effect, "")
        self.first_view: Noted[notes.NewView] | None = None
        self.omit("commit" if self.network else "repeat")

    @classmethod
    def at_cue(cls, sim: PbftRun, change: FaultOrRepair, cue: Noted[notes.WantsView]) -> Timeout | None:
        """Begin if the timer of a request has made a working replica leave the group's view."""
        replica, view = cluster.replicas(sim)[cue.agent], cluster.current_view(sim)
        has_entered = not replica.view_pending and replica.view == cue.data.view
        is_current = cue.data.before == view or has_entered
        is_working = replica.id in waiting.working_replicas(sim) and replica.mode == "honest"
        if cue.data.joins or replica.timed_request[0] < 0 or not (is_current and is_working):
            return None
        return cls(sim, cue, change.effect) if group.can_commit(sim) and group.served_clients(sim) else None

    def figure(self, stop: int) -> Figure:
        shows_votes = not self.attack if stop <= TIMEOUT_STOP else stop > NEW_VIEW_STOP and not self.network
        return Figure.PHASES if shows_votes else Figure.VIEW_CHANGE

    def follows_views(self) -> bool:
        return not self.is_over and (bool(self.network) or self.stops < NEW_VIEW_STOP or self.execution is None)

    @stage("Wait for a timeout", "No replica timed out")
    def time_out(self, sim: PbftRun) -> StoryStop | None:
        assert self.request is not None
        replica, wanted = cluster.replicas(sim)[self.cue.agent], self.cue.data.view
        expired = f"{self.name} timed out on {self.request.describe(sim)}"
        brief = f"{expired}, and voted for view {wanted}."
        if self.attack:
            return StoryStop(fitting_text(f"{self.attack} {brief}", brief), brief, self.cue)
        slot = group.slot_of(replica, self.request) if replica.view_pending else None
        votes = group.describe_votes(replica, slot) if slot and slot.view == self.view else ""
        expired += f" with {votes}" if votes else f" after {format_span(self.timeout)}"
        rule = "It cannot tell lost or late messages from a faulty primary, so it stops voting"
        if replica.id == self.primary:
            rule = "Unlike in the paper, the primary has a timer too, so it stops voting"
        return StoryStop(fitting_text(f"{expired}. {rule} and asks for view {wanted}.", brief), brief, self.cue)

    @stage("Wait for the vote", "No new view started")
    def change_view(self, sim: PbftRun) -> StoryStop | None:
        self.first_view = self.new_view
        if self.new_view:
            return self.find_new_view(sim)
        if sim.now - self.start > sim.params.timeout_us // 2:  # until then the diagram shows the request's votes
            self.keep_a_request(sim)
        outvoted = [replica.id for replica in waiting.outvoted_replicas(sim)]
        if not outvoted or sim.now - self.start < WATCHED_TIMEOUTS * sim.params.timeout_us:
            return None
        alone, primary = f"Only {group.list_replicas(sim, outvoted)} voted for a new primary", sim.names[self.primary]
        rule = (
            f"The others would join at {sim.params.quorums.join} such votes, so {primary} stays, and a quorum works on."
        )
        return group.with_guarantee(sim, f"{alone}. {rule}", f"{alone}, so {primary} stays.")

    @stage("Follow the request", "The request was not answered")
    def commit(self, sim: PbftRun) -> StoryStop | None:
        if self.answer is None or self.arrival is None or self.answer.time < self.start:
            self.keep_a_request(sim)
        return self.find_answer(sim)

    @stage("Watch the new view", "No further view started")
    def repeat(self, sim: PbftRun) -> StoryStop | None:
        assert self.first_view is not None and self.new_view is not None
        view, start = self.first_view.data.view, self.first_view.time
        if self.new_view.data.view > view:
            brief = f"View {view} timed out too, and view {self.new_view.data.view} has begun."
            text = f"View {view} timed out too, within {format_span(self.new_view.time - start)}."
            rule = f"A new primary cannot {self.network}, so one view change follows another."
        elif sim.now - start > WATCHED_TIMEOUTS * sim.params.timeout_us and not waiting.is_changing_view(sim):
            text = brief = f"View {view} has lasted {format_span(sim.now - start)}."
            rule = f"A new primary cannot {self.network}, so this view can time out as well."
        else:
            self.keep_a_request(sim)
            return None
        stop = group.with_guarantee(sim, f"{text} {rule}", brief)
        return stop if stop.tone == "bad" else stop._replace(tone="warn")
