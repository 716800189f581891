"""The primary equivocates: it proposes two batches, A and B, with one sequence number."""

from engine.declarations.stories import Effect, StoryStop, stage
from engine.protocols.replicated import Batch
from engine.runtime.events import MESSAGE, SENT, TARGET
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.commentary.stories.subject import RequestStory, compare_logs
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.queries import cluster, observed, waiting
from scenarios.pbft.queries.run import PbftRun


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
        self.told: dict[str, list[int]] = {}
        """The backups to which each version was sent."""

    @classmethod
    def at_change(cls, sim: PbftRun, change: FaultOrRepair) -> Lie | None:
        """Begin if the primary has turned into an equivocator, and the other working replicas are an honest quorum."""
        story = cls(sim)
        attackers = {one: sim.agents[one].mode for one in story.side if sim.agents[one].mode != "honest"}
        is_new = change.effect is Effect.LIES and story.primary in change.agents
        can_replace = group.can_commit(sim) and group.served_clients(sim) and not waiting.changing_replicas(sim)
        return story if is_new and attackers == {story.primary: "equivocator"} and can_replace else None

    def open(self, sim: PbftRun) -> StoryStop:
        event = f"The primary {self.primary_name} became Byzantine"
        text = f"{event}. An equivocator proposes two requests with one sequence number."
        return StoryStop(text, f"{event}, which lets it lie.")

    def follow(self, sim: PbftRun) -> None:
        lies = [note for note in self.take(observed.Equivocates) if note.agent == self.primary]
        if lies and self.lie is None:
            self._record_lie(sim, lies[0])
        super().follow(sim)

    def _record_lie(self, sim: PbftRun, lie: Noted[observed.Equivocates]) -> None:
        self.lie, self.seq = lie, lie.data.seq
        batches: dict[str, Batch] = {}
        events = [event for event in (*sim.trace.ring.after(lie.index), *sim.calendar) if event]
        for event in sorted([event for event in events if event[SENT] == lie.time], key=lambda event: event[TARGET]):
            message = event[MESSAGE]
            if isinstance(message, m.PrePrepare) and message.seq == self.seq:
                letter = self.letters.setdefault(message.digest, "B" if self.letters else "A")
                batches[letter] = message.batch
                self.told[letter] = sorted({*self.told.get(letter, ()), event[TARGET]})
        self.choose_request(sim, RequestId.of(batches["A"][0]))

    def _is_in_flight(self, sim: PbftRun, *kinds: type[m.PrePrepare | m.Prepare | m.Commit]) -> bool:
        return waiting.is_in_flight(sim, lambda message: isinstance(message, kinds) and message.seq == self.seq)

    @stage("Wait for the lie", "{primary_name} sent no conflicting proposals")
    def equivocate(self, sim: PbftRun) -> StoryStop | None:
        if self.lie is None:
            replaced = f"{self.primary_name} was replaced before it could lie."
            return StoryStop(replaced, is_ending=True) if self.new_view else None
        if not group.has_settled(sim, self.lie.time, self._is_in_flight(sim, m.PrePrepare)):
            return None
        first, second = [group.list_replicas(sim, self.told[letter]) for letter in "AB"]
        sent = f"As seq {self.seq}, {self.primary_name} sent"
        brief = f"{self.primary_name} proposed request A to some backups, but B to others."
        return StoryStop(f"{sent} request A to {first}, but B to {second}. Clients had signed both.", brief, self.lie)

    @stage("Count the votes", "The votes did not arrive")
    def count_votes(self, sim: PbftRun) -> StoryStop | None:
        assert self.lie is not None
        if not group.has_settled(sim, self.lie.time, self._is_in_flight(sim, m.PrePrepare, m.Prepare, m.Commit)):
            return None
        quorums, backups = sim.params.quorums, [one for one in cluster.replicas(sim) if one.id != self.primary]
        slots = {one.id: slot for one in backups if (slot := waiting.accepted_slot(one, self.seq, self.lie.data.view))}
        prepared = [replica for replica, slot in slots.items() if slot.prepared]
        brief = f"Neither A nor B was committed, because {self.primary_name} split the votes."
        votes = f"{quorums.prepare} prepare votes"
        if not prepared:
            text = f"{self.primary_name} had split the backups, so neither A nor B had the {votes} that a commit needs."
            return StoryStop(text, brief)
        letter = self.letters[slots[prepared[0]].digest]
        return StoryStop(
            f"Only {group.list_replicas(sim, prepared)} had {votes} for {letter}. "
            f"{self.primary_name} withheld its commit, so no backup had {quorums.commit} commits.",
            brief,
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
        kept = self.letters.get(digests.get(self.seq, b""), "")
        if self.execution is None:
            return None
        if not kept:
            return StoryStop(
                f"No honest voter had prepared A or B, so neither could have committed, and {heir} was free to choose.",
                f"{heir} could choose any request: nobody had committed A or B.",
            )
        witnesses = [
            change.replica
            for change in message.changes
            if change.replica != self.primary
            and any((entry.seq, entry.digest) == (self.seq, digests[self.seq]) for entry in change.prepared)
        ]
        names = group.list_replicas(sim, witnesses or [self.primary])
        return StoryStop(
            f"{heir} proposed {kept} again as seq {self.seq}: {names} had prepared it, so it might have been executed.",
            f"{heir} proposed {kept} again, in case a replica had executed it.",
        )

    conclude = compare_logs
