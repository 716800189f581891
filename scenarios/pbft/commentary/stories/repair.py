"""A restart, a thaw or a heal: a waiting request commits, or a replica copies what it missed."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.declarations.stories import StoryStop, stage
from engine.runtime.events import KIND, MESSAGE, TARGET, Kind
from engine.runtime.trace.trace import Noted
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.commentary.stories.subject import Figure, RequestStory
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

RESUME_STOP = 2


class Recovery(RequestStory):
    """A request that an earlier fault held up commits, with or without a view change. `opening` is the first stop."""

    title = "A waiting request"

    def __init__(self, sim: PbftRun, side: tuple[int, ...], request: RequestId | None, opening: StoryStop) -> None:
        super().__init__(sim, side, request)
        self.opening = opening
        self.needs_view = self.primary not in side or waiting.is_changing_view(sim)

    def figure(self, stop: int) -> Figure:
        is_changing_view = self.new_view or (self.needs_view and not self.execution)
        return Figure.VIEW_CHANGE if is_changing_view and stop <= RESUME_STOP else Figure.PHASES

    def open(self, sim: PbftRun) -> StoryStop:
        return self.opening._replace(is_ending=self.request is None)

    def follow(self, sim: PbftRun) -> None:
        super().follow(sim)
        self.needs_view = self.needs_view or waiting.is_changing_view(sim)

    def restate(self, sim: PbftRun) -> StoryStop | None:
        return self.describe_new_view(sim) if self.new_view and self.stops == RESUME_STOP and not self.is_over else None

    @stage("Wait for the votes", "The replicas made no progress")
    def resume(self, sim: PbftRun) -> StoryStop | None:
        if self.new_view or not (self.execution or self.answer):
            return self.find_new_view(sim)
        assert self.request is not None
        executed = f"{self.request.describe(sim).capitalize()} was executed without a further view change."
        rule = "Clients and replicas resend their messages, so a lost one only delays a request."
        return StoryStop(f"{executed} {rule}", executed)

    @stage("Follow the request", "The request was not answered")
    def commit(self, sim: PbftRun) -> StoryStop | None:
        return self.find_answer(sim)


class CatchUp(RequestStory):
    """A `replica` that is back gets the batches that the others executed without it. `cause` says how it came back."""

    hears = (notes.CatchesUp,)
    title = "A replica catches up"

    def __init__(self, sim: PbftRun, side: tuple[int, ...], replica: int, cause: str) -> None:
        super().__init__(sim, side)
        self.replica, self.cause, self.name = replica, cause, sim.names[replica]
        self.had = cluster.replicas(sim)[replica].last_executed
        self.goal = max([one.last_executed for one in cluster.correct_replicas(sim)])
        self.sources: list[int] = []
        """The replicas whose copies of missed batches have reached it, in order of arrival."""
        self.duration = 0
        self._read_events = sim.events

    def figure(self, stop: int) -> Figure:
        return Figure.LOGS if self.goal > self.had else Figure.PHASES

    def open(self, sim: PbftRun) -> StoryStop:
        if self.goal <= self.had:
            text = f"{self.cause}, and there is no executed request to catch up on."
            return group.with_guarantee(sim, text, f"{self.cause}.")
        has_asked = cluster.replicas(sim)[self.replica].catching_up
        rule = "It asks them for the rest" if has_asked else "It learns that from their votes or their next checkpoint"
        return StoryStop(
            f"{self.cause}. The log of {self.name} ends at seq {self.had}, but the others have executed up to seq "
            f"{self.goal}. {rule}.",
            f"{self.cause}. {self.name} is at seq {self.had}, and the others at seq {self.goal}.",
        )

    def describe_missed(self) -> str:
        """Return the sequence numbers that it missed, as in `seq 5 to 9`."""
        return f"seq {self.goal}" if self.goal == self.had + 1 else f"seq {self.had + 1} to {self.goal}"

    def follow(self, sim: PbftRun) -> None:
        for event in sim.trace.ring.after(self._read_events):
            message = event[MESSAGE] if event and event[KIND] == Kind.DELIVER else None
            if isinstance(message, m.Committed) and event[TARGET] == self.replica:
                self.sources += [] if message.replica in self.sources else [message.replica]
        self._read_events = sim.events

    @stage("Let {name} catch up", "{name} did not catch up")
    def copy(self, sim: PbftRun) -> StoryStop | None:
        replica, enough = cluster.replicas(sim)[self.replica], sim.params.quorums.report
        if replica.last_executed < self.goal:
            return None
        self.duration = sim.now + 1 - self.start
        transfers = [note for note in self.notes(notes.CatchesUp) if note.agent == self.replica]
        if transfers:
            return self._describe_transfer(sim, transfers[-1])
        missed = self.describe_missed()
        if all(entry.by_votes for entry in replica.chain if self.had < entry.block.seq <= self.goal):
            executed = f"{self.name} executed {missed} when the delayed votes arrived."
            return StoryStop(f"{executed} Each batch had its {sim.params.quorums.commit} commits, as usual.", executed)
        copied = f"{self.name} copied {missed} from {group.list_replicas(sim, self.sources)}"
        return StoryStop(
            f"{copied}. It executes a batch once {enough} replicas have sent the same one, because at least one "
            "of those is honest.",
            f"{copied} ({enough} must match).",
        )

    def _describe_transfer(self, sim: PbftRun, note: Noted[notes.CatchesUp]) -> StoryStop:
        copied = f"{self.name} copied the state at checkpoint {note.data.seq} from {sim.names[note.data.source]}"
        rest = ", and then the later batches" if note.data.seq < self.goal else ""
        enough = sim.params.quorums.report
        return StoryStop(
            f"{copied}{rest}. It trusts that state because {enough} replicas reported the same digest.",
            f"{copied} ({enough} digests match).",
            note,
        )

    @stage("Compare the logs", "{name} did not join the current view")
    def rejoin(self, sim: PbftRun) -> StoryStop | None:
        replica = cluster.replicas(sim)[self.replica]
        if replica.view < cluster.current_view(sim):
            return None
        role = "the primary" if replica.is_primary else "a backup"
        state = f"and is {role} in view {replica.view}"
        if replica.view_pending:
            state = f"but waits for view {replica.view}, so it does not vote"
        caught_up = f"{self.name} caught up in {format_span(self.duration)}"
        return group.with_guarantee(sim, f"{caught_up}, {state}.", f"{caught_up}.")
