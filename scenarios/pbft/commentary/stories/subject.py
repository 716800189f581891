"""The base of PBFT's stories, which follows one request and the view changes that it needs."""

from __future__ import annotations

from enum import Enum, auto
from typing import ClassVar

from engine.base.duration import MILLISECOND, format_span
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.notes import Note
from engine.declarations.stories import Story, StoryStop, fitting_text
from engine.runtime.trace.trace import Noted
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

MAX_WAIT_TIMEOUTS = 18  # for one stage; each failed view change doubles the wait
NOTABLE_QUEUE_TIME = 10 * MILLISECOND  # the precision of a span in a sentence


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

    def __init__(self, sim: PbftRun, request: RequestId | None = None) -> None:
        super().__init__(sim)
        self.side = waiting.working_replicas(sim)
        self.absent = [one for one in range(sim.params.replicas) if one not in self.side]
        self.since = sim.now
        """A time (µs) before the result of the request, from which the diagram looks for it."""
        self.view = cluster.current_view(sim)
        """The view at the start."""
        self.primary = cluster.primary_of(sim, self.view)
        self.request: RequestId | None = None
        self.arrival: int | None = None
        """The time (µs) at which the request arrived at its client, which may have queued it."""
        self.longest_wait = 0
        """The longest time (µs) from the arrival of any request to its result."""
        self._arrivals: dict[tuple[int, int], int] = {}  # of the requests that were pending at the last `follow`
        self.resend: Noted[notes.AsksAll] | None = None
        self.execution: Noted[notes.Executed] | None = None
        """The first execution of the request by an honest replica since the start."""
        self.answer: Noted[notes.Answered] | None = None
        self.new_view: Noted[notes.NewView] | None = None
        """The start of the latest view, up to the execution of the request."""
        self.voters: list[int] = []
        """The replicas whose view-changes started that view."""
        self.view_stop = 0
        """The number of the stop about that view, once it is told."""
        self.choose_request(sim, request)

    def figure(self, stop: int) -> Figure:
        """Return the picture on the way to the stop with this number, and at that stop."""
        return Figure.PHASES

    def stage_timeout(self, sim: PbftRun) -> int:
        return max(super().stage_timeout(sim), MAX_WAIT_TIMEOUTS * int(sim.params.timeout_us))

    def follow(self, sim: PbftRun) -> None:
        """Keep the notes about the request, and discard the others, which a heavy load produces in great numbers."""
        for note in self.take(notes.NewView):
            message = cluster.replicas(sim)[note.agent].new_view
            if message and note.data.view > self.view and self.follows_views():
                self.new_view, self.voters = note, [change.replica for change in message.changes]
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
            arrival = self._arrivals.get((answer.agent, answer.data.timestamp), answer.time - answer.data.waited)
            self.longest_wait = max(self.longest_wait, answer.time - arrival)
        self._arrivals = {(one.id, one.timestamp): one.arrivals[0] for one in cluster.clients(sim) if one.pending}

    def follows_views(self) -> bool:
        """Return whether a view that starts now is part of the story."""
        return self.execution is None

    def open_request(self, sim: PbftRun) -> RequestId | None:
        """Return the request, if its client runs and still waits for it."""
        request = self.request
        return request if request and sim.lifecycle.is_up(request.client) and group.is_pending(sim, request) else None

    def choose_request(self, sim: PbftRun, request: RequestId | None) -> None:
        """Follow another request."""
        self.request, self.resend, self.execution, self.answer = request, None, None, None
        is_pending = request is not None and group.is_pending(sim, request)
        self.arrival = one_of(Client, sim, request.client).arrivals[0] if request and is_pending else None

    def keep_a_request(self, sim: PbftRun) -> None:
        """Go on to the oldest request that waits, if the followed one no longer does, or can get no result."""
        request = self.open_request(sim)
        is_awaited = request is not None and not waiting.client_isolation(sim, request.client)
        if not is_awaited and (oldest := group.oldest_request(group.served_clients(sim))):
            self.choose_request(sim, oldest)

    def find_new_view(self, sim: PbftRun) -> StoryStop | None:
        """Return the stop at a new view, once its new-view messages have arrived."""
        note = self.new_view
        if note is None:
            return None
        is_moving = group.is_in_flight(sim, lambda message: isinstance(message, m.NewView))
        if not group.has_settled(sim, note.time, is_moving):
            return None
        self.view_stop = self.stops + 1
        return self.describe_new_view(sim)

    def restate(self, sim: PbftRun) -> StoryStop | None:
        return self.describe_new_view(sim) if self.stops == self.view_stop and not self.is_over else None

    def describe_new_view(self, sim: PbftRun) -> StoryStop:
        """Say how the latest view started."""
        assert self.new_view is not None
        view, heir, votes = self.new_view.data.view, sim.names[self.new_view.agent], sim.params.quorums.view_change
        failed = f"View {view - 1} failed too" if view > self.view + 1 else f"View {self.view} timed out"
        return StoryStop(
            f"{failed}, and {group.list_replicas(sim, self.voters)} voted for view {view}. A quorum of "
            f"{votes} votes made {heir} the primary. A view is one replica's turn as primary, and {heir} is next.",
            f"{failed}. {votes} votes made {heir} the primary; replicas take turns.",
            self.new_view,
        )

    def find_answer(self, sim: PbftRun, without: str = "") -> StoryStop | None:
        """Return the stop at which the client has its result. `without` names the replicas that took no part."""
        answer, request = self.answer, self.request
        if answer is None or request is None or not group.has_settled(sim, answer.time, group.is_moving(sim, request)):
            return None
        queued = 0 if self.arrival is None else answer.time - answer.data.waited - self.arrival
        client, waited = sim.names[request.client], format_span(answer.data.waited + queued)
        text = f"{client} has the result of request {request.timestamp} after {waited}"
        text += f", including {format_span(queued)} in its queue." if queued >= NOTABLE_QUEUE_TIME else "."
        if self.execution:
            text += f" It committed in view {self.execution.data.view}{without and ' without '}{without}."
        brief = f"{client} has its result after {waited}."
        if "drain" in self.plan and any(one.has_work for one in group.served_clients(sim)):
            if backlog := group.count_queued(sim):
                text = fitting_text(f"{text} The clients still have {plural(backlog, 'request')} queued.", text)
            return StoryStop(text, brief, answer)
        self.omit("drain")
        return group.with_guarantee(sim, text, brief)._replace(note=answer)

    def find_empty_queues(self, sim: PbftRun) -> StoryStop | None:
        """Return the last stop, once the requests that waited with the followed one are answered and none is queued."""
        answer, clients = self.answer, group.served_clients(sim)
        if answer is None or any(one.backlog or (one.pending and one.arrivals[0] <= answer.time) for one in clients):
            return None
        elapsed = f"{format_span(sim.now - self.start)} after the {'repair' if self.change.is_repair else 'fault'}"
        cost = f"Requests waited up to {format_span(self.longest_wait)}."
        pending = sum([one.pending is not None for one in clients])
        rest = f", with {plural(pending, 'later request')} in progress" if pending else ""
        text = f"Service is back. The backlog ended {elapsed}{rest}. {cost}"
        return group.with_guarantee(sim, text, f"Service is back. {cost}")
