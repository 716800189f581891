"""The base of PBFT's stories, which follows one request and the view changes that it needs."""

from enum import Enum, auto
from typing import ClassVar

from engine.declarations.notes import Note
from engine.declarations.stories import Story, StoryStop, stage
from engine.runtime.trace.trace import Noted
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

MAX_WAIT_TIMEOUTS = 18  # for one stage; each failed view change doubles the wait


class Figure(Enum):
    """The picture in the main view."""

    PHASES = auto()
    VIEW_CHANGE = auto()


class RequestStory(Story):
    """A story whose subject is one request. `side` has the working replicas at its start."""

    hears: ClassVar[tuple[type[Note], ...]] = (notes.AsksAll, notes.Answered, notes.Executed, notes.NewView)
    title: ClassVar[str]
    """The title of the main view."""
    blames_primary: ClassVar[bool] = False
    """Whether that title is about the primary, and so ends with its view."""
    view_change_stages: tuple[str, ...] = ("change_view",)
    """The stages whose stops are about the picture of the view change. The first stop is called `open`."""

    def __init__(self, sim: PbftRun, request: RequestId | None = None) -> None:
        super().__init__(sim)
        self.side = waiting.working_replicas(sim)
        self.absent = [one for one in range(sim.params.replicas) if one not in self.side]
        self.since = sim.now
        """A time (µs) before the result of the request, from which the diagram looks for it."""
        self.view = cluster.current_view(sim)
        """The view at the start."""
        self.primary = cluster.primary_of(sim, self.view)
        self.request = request
        self.resend: Noted[notes.AsksAll] | None = None
        self.execution: Noted[notes.Executed] | None = None
        """The first execution of the request by an honest replica since the start."""
        self.answer: Noted[notes.Answered] | None = None
        self.new_view: Noted[notes.NewView] | None = None
        """The start of the latest view, up to the execution of the request."""

    def figure(self, stop: int) -> Figure:
        """Return the picture that the stop with this number is about."""
        name = ("open", *self.plan)[stop - 1]
        return Figure.VIEW_CHANGE if name in self.view_change_stages else Figure.PHASES

    def stage_timeout(self, sim: PbftRun) -> int:
        return max(super().stage_timeout(sim), MAX_WAIT_TIMEOUTS * int(sim.params.timeout_us))

    def follow(self, sim: PbftRun) -> None:
        """Keep the notes about the request, and discard the others, which a heavy load produces in great numbers."""
        for note in self.take(notes.NewView):
            if note.data.view > self.view and self.follows_views():
                self.new_view = note
        for resend in self.take(notes.AsksAll):
            if (resend.agent, resend.data.timestamp) == self.request:
                self.resend = self.resend or resend
        for execution in self.take(notes.Executed):
            served = [(client, timestamp) for client, timestamp, _ in execution.data.requests]
            if self.request in served and sim.agents[execution.agent].mode == "honest":
                self.execution = self.execution or execution
        for answer in self.take(notes.Answered):
            if (answer.agent, answer.data.timestamp) == self.request:
                self.answer = answer

    def follows_views(self) -> bool:
        """Return whether a view that starts now is part of the story."""
        return self.execution is None

    def open_request(self, sim: PbftRun) -> RequestId | None:
        """Return the request, if its client runs and still waits for it."""
        request = self.request
        return request if request and sim.is_up(request.client) and group.is_pending(sim, request) else None

    def choose_request(self, sim: PbftRun, request: RequestId | None) -> None:
        """Follow another request."""
        self.request, self.resend, self.execution, self.answer = request, None, None, None

    def keep_a_request(self, sim: PbftRun) -> None:
        """Go on to the oldest request that waits, if the followed one no longer does, or can get no result."""
        request = self.open_request(sim)
        is_awaited = request is not None and not waiting.client_isolation(sim, request.client)
        if not is_awaited and (oldest := group.oldest_request(group.served_clients(sim))):
            self.choose_request(sim, oldest)

    def find_new_view(self, sim: PbftRun) -> StoryStop | None:
        """Return the stop at a new view, once its new-view messages have arrived."""
        note = self.new_view
        if note is None or waiting.is_unheard(sim, note.agent):
            return None
        is_moving = waiting.is_in_flight(sim, lambda message: isinstance(message, m.NewView))
        if not group.has_settled(sim, note.time, is_moving):
            return None
        view, heir, votes = note.data.view, sim.names[note.agent], sim.params.quorums.view_change
        cause = f"After view {view - 1} failed too" if view > self.view + 1 else "After a timeout"
        voters = f"{votes} of {sim.params.replicas} replicas"
        return StoryStop(
            f"{cause}, {voters} voted for view {view}. A view is a turn as primary, here {heir}'s.",
            f"View {view - 1} timed out, so {votes} votes made {heir} the new primary.",
            note,
        )

    def has_answer(self, sim: PbftRun) -> bool:
        """Return whether the client has its result, and the other messages about the request have arrived."""
        answer, request = self.answer, self.request
        return bool(answer and request and group.has_settled(sim, answer.time, group.is_moving(sim, request)))

    def find_answer(self, sim: PbftRun, without: str = "") -> StoryStop | None:
        """Return the stop at which the client has its result. `without` names the replicas that took no part."""
        if self.request is None or not self.has_answer(sim):
            return None
        client, quorums = sim.names[self.request.client], sim.params.quorums
        result = f"{client} got the result of request {self.request.timestamp}"
        if self.execution is None:
            brief = f"{client} got its result, because {quorums.reply} replies matched."
            text = f"{result}. A client needs {quorums.reply} matching replies, so that one is honest."
            return StoryStop(text, brief, self.answer)
        votes = f"{quorums.commit} votes committed it"
        text = f"{result}, because {votes} in view {self.execution.data.view}{without and ' without '}{without}."
        return StoryStop(
            text, f"{client} got its result after {quorums.commit} replicas voted to commit it.", self.answer
        )


@stage("Compare the logs", "The logs were not compared")
def compare_logs(story: RequestStory, sim: PbftRun) -> StoryStop:
    """Return the last stop of a story, with the rule that has kept the replicas in agreement."""
    if story.new_view is None:
        return tell_overlap(sim)
    text = f"{group.GUARANTEE} A new primary keeps each committed request."
    return group.tell_guarantee(sim, text)


def tell_overlap(sim: PbftRun) -> StoryStop:
    """Return a last stop with the rule that keeps the replicas in agreement within one view."""
    return group.tell_guarantee(sim, f"{group.GUARANTEE} Any two quorums share an honest replica.")
