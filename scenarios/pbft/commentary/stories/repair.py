"""A restart, a thaw or a heal: a waiting request commits, or a replica copies what it missed."""

from engine.declarations.stories import Effect, Story, StoryStop, stage
from engine.runtime.events import KIND, MESSAGE, TARGET, Kind
from engine.runtime.liveness.stalls import stall_of
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.commentary.stories.lost_replica import LostBackup, describe_loss
from scenarios.pbft.commentary.stories.subject import Figure, RequestStory, compare_logs
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

RESUME_STOP = 2


class Recovery(RequestStory):
    """A request that an earlier fault held up commits, with or without a view change."""

    title = "A delayed request"

    def __init__(self, sim: PbftRun, request: RequestId) -> None:
        super().__init__(sim, request)
        self.needs_view = self.primary not in self.side or waiting.is_changing_view(sim)

    @classmethod
    def at_change(cls, sim: PbftRun, change: FaultOrRepair) -> Story | None:
        """Begin if a request is held up. A fault that leaves the story about it as it was does not interrupt that."""
        previous = change.previous if isinstance(change.previous, RequestStory) else None
        clients = group.served_clients(sim)
        if not (group.can_commit(sim) and clients):
            return None
        request = previous.open_request(sim) if previous and not isinstance(previous, LostBackup) else None
        if request and sim.agents[request.client] not in clients:
            request = None
        if change.is_repair:
            if previous and not previous.side:  # there was no quorum
                request = request or group.oldest_request(clients)
            elif request is None and (stall_of(sim) or CatchUp.at_change(sim, change) is None):
                request = group.oldest_request([one for one in waiting.late_clients(sim) if one in clients])
        elif previous is None or previous.is_over or previous.answer or isinstance(previous, (LostBackup, CatchUp)):
            return None
        elif previous.side == waiting.working_replicas(sim) and request == previous.request:
            return None if change.effect is Effect.LIES else previous
        else:
            request = request or group.oldest_request(clients)
        return cls(sim, request) if request else None

    def figure(self, stop: int) -> Figure:
        is_changing_view = self.new_view or (self.needs_view and not self.execution)
        return Figure.VIEW_CHANGE if is_changing_view and stop <= RESUME_STOP else Figure.PHASES

    def open(self, sim: PbftRun) -> StoryStop:
        assert self.request is not None
        if lost := group.lost_replicas(sim, self.change):
            return describe_loss(sim, lost)
        if self.change.is_repair and _returned_replicas(sim, self.change):
            count = f"{len(self.side)} of {sim.params.replicas} replicas"
            return group.after_cause(self.change, f"{count} could vote again, and a commit needs {sim.params.quorum}.")
        stop = group.after_cause(self.change, f"{self.request.describe(sim).capitalize()} was waiting for its result.")
        return stop._replace(brief=self.change.brief)

    def follow(self, sim: PbftRun) -> None:
        super().follow(sim)
        self.needs_view = self.needs_view or waiting.is_changing_view(sim)

    @stage("Wait for the votes", "The replicas made no progress")
    def resume(self, sim: PbftRun) -> StoryStop | None:
        if self.new_view or not (self.execution or self.answer):
            return self.find_new_view(sim)
        assert self.request is not None
        request = self.request.describe(sim).capitalize()
        if self.execution is None:
            repeated = f"{request} had already been executed."
            return StoryStop(f"{repeated} A replica answers a repeat with its stored reply.", repeated)
        if self.resend:
            text = f"{request} needed no further view change, because a client resends until it has a result."
            return StoryStop(text, f"{request} was executed after a resend.")
        text = f"{request} needed no further resend or view change, because it had reached a replica."
        return StoryStop(text, "The request needed no resend, because a replica had it.")

    @stage("Follow the request", "The request was not answered")
    def commit(self, sim: PbftRun) -> StoryStop | None:
        return self.find_answer(sim)

    conclude = compare_logs


class CatchUp(RequestStory):
    """A `replica` that is back gets the batches that the others executed without it."""

    hears = (notes.CatchesUp,)
    title = "A replica catches up"

    def __init__(self, sim: PbftRun, replica: int) -> None:
        super().__init__(sim)
        self.replica, self.name = replica, sim.names[replica]
        self.had = cluster.replicas(sim)[replica].last_executed
        self.goal = max([one.last_executed for one in cluster.correct_replicas(sim)])
        self.sources: list[int] = []
        """The replicas whose copies of missed batches have reached it, in order of arrival."""
        self._read_events = sim.events

    @classmethod
    def at_change(cls, sim: PbftRun, change: FaultOrRepair) -> CatchUp | None:
        back = [cluster.replicas(sim)[one] for one in _returned_replicas(sim, change)]
        if not back:
            previous = change.previous
            return previous if change.is_repair and isinstance(previous, CatchUp) and not previous.is_over else None
        story = cls(sim, min(back, key=lambda one: (one.last_executed, one.id not in change.agents)).id)
        return story if story.goal > story.had else None

    def open(self, sim: PbftRun) -> StoryStop:
        event = f"came back at seq {self.had}"
        brief = f"{self.name} {event}, but the others had reached seq {self.goal}."
        if self.change.has_restarted(sim, self.replica):
            event = f"restarted at seq {self.had}, from its disk"
        return StoryStop(f"{self.name} {event}, but the others had executed up to seq {self.goal} without it.", brief)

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
        transfers = [note for note in self.notes(notes.CatchesUp) if note.agent == self.replica]
        if transfers:
            return self._describe_transfer(sim, transfers[-1])
        missed = self.describe_missed()
        if all(entry.by_votes for entry in replica.chain if self.had < entry.block.seq <= self.goal):
            executed = f"{self.name} executed {missed} when the delayed votes arrived."
            return StoryStop(f"{executed} Each batch had its {sim.params.quorums.commit} commits.", executed)
        copied, sources = f"{self.name} copied {missed}", group.list_replicas(sim, self.sources)
        return StoryStop(
            f"{copied} from {sources}. It needs {enough} matching copies, so that one is honest.",
            f"{copied} from the others to catch up.",
        )

    def _describe_transfer(self, sim: PbftRun, note: Noted[notes.CatchesUp]) -> StoryStop:
        copied, enough = f"{self.name} copied the state at seq {note.data.seq}", sim.params.quorums.report
        source = sim.names[note.data.source]
        return StoryStop(
            f"{copied} from {source}, and trusted this checkpoint because {enough} replicas had its digest.",
            f"{copied} from {source} to catch up.",
            note,
        )

    @stage("Compare the logs", "{name} did not join the current view")
    def rejoin(self, sim: PbftRun) -> StoryStop | None:
        replica = cluster.replicas(sim)[self.replica]
        if replica.view < cluster.current_view(sim):
            return None
        if replica.view_pending:
            return describe_outvoted(replica)
        event = f"{self.name} rejoined view {replica.view} as {'the primary' if replica.is_primary else 'a backup'}"
        return group.tell_guarantee(sim, f"{event}. {group.GUARANTEE}")


def describe_outvoted(replica: Replica) -> StoryStop:
    """Say why `replica`, which has asked for a view that has not started, casts no votes."""
    brief = f"{replica.name} could not vote, because it had asked for view {replica.view}."
    return StoryStop(f"{brief} A replica never returns to an earlier view.", brief, tone="warn")


def _returned_replicas(sim: PbftRun, change: FaultOrRepair) -> list[int]:
    """Return the working replicas that `change` has reconnected to another of them."""
    working = waiting.working_replicas(sim)
    return [one for one in working if any(change.reconnects(one, other) for other in working if other != one)]
