"""The primary equivocates: it proposes two batches, A and B, with one sequence number."""

from __future__ import annotations

from engine.declarations.stories import Effect, StoryStop, stage
from engine.protocols.replicated import Batch
from engine.runtime.events import MESSAGE, SENT, TARGET
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.commentary.stories.subject import Figure, RequestStory
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.queries import cluster, observed, waiting
from scenarios.pbft.queries.run import PbftRun

NEW_VIEW_STOP = 4


class Lie(RequestStory):
    """Neither version commits, the backups replace the primary, and the new one keeps what was prepared."""

    hears = (*RequestStory.hears, observed.Equivocates)
    title = "The primary lies"
    blames_primary = True

    def __init__(self, sim: PbftRun) -> None:
        super().__init__(sim)
        self.primary_name = sim.names[self.primary]
        self.lie: Noted[observed.Equivocates] | None = None
        self.seq = 0
        self.letters: dict[bytes, str] = {}
        """The letter of each version's digest."""
        self.batches: dict[str, Batch] = {}
        self.told: dict[str, list[int]] = {}
        """The backups to which each version was sent."""
        self.is_replay = False
        """Whether B was executed earlier, with another sequence number."""
        self.kept = ""
        """The version that the new view carries over, if any."""

    @classmethod
    def at_change(cls, sim: PbftRun, change: FaultOrRepair) -> Lie | None:
        """Begin if the primary has turned into an equivocator, and the other working replicas are an honest quorum."""
        story = cls(sim)
        attackers = {one: sim.agents[one].mode for one in story.side if sim.agents[one].mode != "honest"}
        is_new = change.effect is Effect.LIES and story.primary in change.agents
        can_replace = group.can_commit(sim) and group.served_clients(sim) and not waiting.changing_replicas(sim)
        return story if is_new and attackers == {story.primary: "equivocator"} and can_replace else None

    def figure(self, stop: int) -> Figure:
        return Figure.VIEW_CHANGE if stop == NEW_VIEW_STOP else Figure.PHASES

    def open(self, sim: PbftRun) -> StoryStop:
        return StoryStop(
            f"The primary {self.primary_name} is now Byzantine. It will propose two different requests with the same "
            "sequence number, to make the backups disagree.",
            f"The primary {self.primary_name} will propose two requests with one sequence number.",
        )

    def follow(self, sim: PbftRun) -> None:
        lies = [note for note in self.take(observed.Equivocates) if note.agent == self.primary]
        if lies and self.lie is None:
            self._record_lie(sim, lies[0])
        super().follow(sim)

    def _record_lie(self, sim: PbftRun, lie: Noted[observed.Equivocates]) -> None:
        self.lie, self.seq = lie, lie.data.seq
        events = [event for event in (*sim.trace.ring.after(lie.index), *sim.calendar) if event]
        for event in sorted([event for event in events if event[SENT] == lie.time], key=lambda event: event[TARGET]):
            message = event[MESSAGE]
            if isinstance(message, m.PrePrepare) and message.seq == self.seq:
                letter = self.letters.setdefault(message.digest, "B" if self.letters else "A")
                self.batches[letter] = message.batch
                self.told[letter] = sorted({*self.told.get(letter, ()), event[TARGET]})
        self.choose_request(sim, RequestId.of(self.batches["A"][0]))
        other = self.batches["B"][0]
        self.is_replay = cluster.replicas(sim)[self.primary].bank.last_timestamp(other.client) >= other.timestamp

    def _is_in_flight(self, sim: PbftRun, *kinds: type[m.PrePrepare | m.Prepare | m.Commit]) -> bool:
        return group.is_in_flight(sim, lambda message: isinstance(message, kinds) and message.seq == self.seq)

    @stage("Wait for the lie", "{primary_name} sent no conflicting proposals")
    def equivocate(self, sim: PbftRun) -> StoryStop | None:
        if self.lie is None:
            replaced = f"{self.primary_name} was replaced before it could lie."
            return group.with_guarantee(sim, replaced, replaced) if self.new_view else None
        if not group.has_settled(sim, self.lie.time, self._is_in_flight(sim, m.PrePrepare)):
            return None
        first, second = [group.list_replicas(sim, self.told[letter]) for letter in "AB"]
        a, b = [RequestId.of(self.batches[letter][0]).describe(sim) for letter in "AB"]
        return StoryStop(
            f"{self.primary_name} told {first} that seq {self.seq} is A ({a}), but told {second} that it is B "
            f"({'the old ' if self.is_replay else ''}{b}). Clients signed both.",
            f"{self.primary_name} told {first} that seq {self.seq} is A, but {second} that it is B.",
            self.lie,
        )

    @stage("Count the votes", "The votes did not arrive")
    def count_votes(self, sim: PbftRun) -> StoryStop | None:
        assert self.lie is not None
        if not group.has_settled(sim, self.lie.time, self._is_in_flight(sim, m.PrePrepare, m.Prepare, m.Commit)):
            return None
        quorums, backups = sim.params.quorums, [one for one in cluster.replicas(sim) if one.id != self.primary]
        slots = {one.id: slot for one in backups if (slot := waiting.accepted_slot(one, self.seq, self.lie.data.view))}
        prepared = [replica for replica, slot in slots.items() if slot.prepared]
        outcome = f"No honest replica has {quorums.commit} commits, so none executes seq {self.seq}."
        votes = f"{quorums.prepare} prepare votes"
        if not prepared:
            return StoryStop(f"The votes are split, and neither A nor B has {votes}. {outcome}", outcome)
        letter = self.letters[slots[prepared[0]].digest]
        return StoryStop(
            f"Only {group.list_replicas(sim, prepared)} got {votes} for {letter} and sent a commit, and "
            f"{self.primary_name} withholds its own. {outcome}",
            outcome,
        )

    @stage("Wait for the vote", "No new view started")
    def change_view(self, sim: PbftRun) -> StoryStop | None:
        return self.find_new_view(sim)

    @stage("See what it proposes", "The new view executed nothing")
    def propose_again(self, sim: PbftRun) -> StoryStop | None:
        assert self.new_view is not None
        message = cluster.replicas(sim)[self.new_view.agent].new_view
        assert message is not None
        heir, digests = sim.names[message.replica], {one.seq: one.digest for one in message.pre_prepares}
        self.kept = self.letters.get(digests.get(self.seq, b""), "")
        if self.execution is None:
            return None
        if not self.kept:
            return StoryStop(
                f"No view-change reported A or B as prepared, so no replica can have executed either at seq "
                f"{self.seq}. {heir} was free to order the waiting requests again.",
                f"No vote reported A or B as prepared, so {heir} was free to choose.",
            )
        witnesses = [
            change.replica
            for change in message.changes
            if change.replica != self.primary
            and any((entry.seq, entry.digest) == (self.seq, digests[self.seq]) for entry in change.prepared)
        ]
        names = group.list_replicas(sim, witnesses or [self.primary])
        return StoryStop(
            f"{heir} had to propose {self.kept} again at seq {self.seq}, because {names} reported it as prepared. A "
            "prepared request may already have been executed somewhere.",
            f"{heir} had to propose {self.kept} again, because {names} had prepared it.",
        )

    @stage("Let the backlog clear", "The clients' queues did not empty")
    def drain(self, sim: PbftRun) -> StoryStop | None:
        return self.find_empty_queues(sim)
