"""A node that runs Casper FFG on proof of work (Buterin & Griffith 2017). `casper.py` has the rules."""

from typing import ClassVar, Self

from engine.base.duration import SECOND
from engine.declarations.display import AgentDisplay, Field
from scenarios.hybrid.protocol import former_names, notes
from scenarios.hybrid.protocol.casper import CheckpointLink, FinalityTally, Slasher, Vote
from scenarios.hybrid.protocol.node import Node
from scenarios.hybrid.protocol.params import HybridParams
from scenarios.pow.protocol.chain import BlockRecord, short_id
from scenarios.pow.protocol.strategy import StrategyFactory


class GadgetNode(Node[Vote]):
    """A node that counts votes, and also votes if it has a deposit."""

    durable: ClassVar[tuple[str, ...]] = (*Node.durable, "tally", "slasher", "last_voted_epoch")
    display = AgentDisplay(
        Field("tip", "the head of the chain that it follows", "tree.tip"),
        Field("justified", "its highest justified checkpoint"),
        Field("finalized", "its last checkpoint that cannot be reverted", "final"),
        Field("deposit", "its stake, which weighs its votes", lambda agent: agent.weights.get(agent.id, 0)),
        Field("lastVote", "the last target epoch that it voted for", "last_voted_epoch"),
        Field("slashable", "validators proven to have broken a rule", lambda agent: list(agent.offences), "agent"),
        Field("hashPower", "its share of the initial hash rate", "power", "percent"),
        Field("mempool", "valid transactions not in its chain yet", count=True),
        formats={"agent: time": "votes_requested_at"},
    )

    def __init__(
        self, params: HybridParams, accounts: tuple[str, ...], power: float, strategy_for: StrategyFactory
    ) -> None:
        super().__init__(params, accounts, power, strategy_for)
        self.weights = params.stakes
        self.tally = FinalityTally()
        self.slasher = Slasher(params.checkpoint_every)
        self.last_voted_epoch = 0
        self.votes_requested_at: dict[int, int] = {}  # by peer, in µs on the monotonic clock

    def prune(self, root: BlockRecord) -> None:
        super().prune(root)
        self.tally.prune(self.epoch_of(root))
        self.slasher.prune(self.epoch_of(root))

    def start_from_snapshot(self, peer: Self) -> None:
        """Also trust `peer` for the justified checkpoints, because the votes that justified the root are pruned."""
        super().start_from_snapshot(peer)
        self.tally.justified.update(peer.tally.justified)

    def on_vote(self, sender: int, vote: Vote) -> None:
        """Count a vote if its signer has a deposit (§2)."""
        if vote.signer in self.weights and self.accept_statement(vote):
            self.update_finality()
            if sender == vote.signer and vote.source_epoch > self.epoch_of(self.justified):
                # The sender has justified a later checkpoint, so it has votes that this node lacks.
                self.request_votes(sender)

    def request_votes(self, peer: int) -> None:
        """Ask `peer` for the votes since the finalized epoch, at most once per round trip.

        After a freeze, each queued vote would otherwise fetch the same votes again.
        """
        now = self.ctx.steady
        previous = self.votes_requested_at.get(peer)
        if previous is None or now - previous > round(2 * self.params.latency * SECOND):
            self.votes_requested_at[peer] = now
            self.ctx.send(peer, self.statements.make_sync_request(self.epoch_of(self.final)))

    def count_statement(self, statement: Vote) -> str:
        self.tally.add(statement, self.weights)
        return self.slasher.check_vote(statement)

    def update_finality(self) -> None:
        for link in self.tally.justify_targets(self.is_in_tree):
            self.follow_link(link)
        super().update_finality()
        if self.id in self.weights and (votes := self.ctx.choose("votes", self.due_votes())):
            for vote in votes:
                self.last_voted_epoch = max(self.last_voted_epoch, vote.epoch)
                self.sign_and_broadcast(vote)
            self.update_finality()

    def is_in_tree(self, link: CheckpointLink) -> bool:
        """Return whether both ends of `link` are known checkpoints and the target descends from the source (§2)."""
        source = self.tree.records.get(link.source)
        target = self.tree.records.get(link.target)
        epoch_length = self.params.checkpoint_every
        if source is None or target is None or not self.tree.descends_from(target, source):
            return False
        return (source.height, target.height) == (link.source_epoch * epoch_length, link.epoch * epoch_length)

    def follow_link(self, link: CheckpointLink) -> None:
        """Justify the target of a supermajority link, and finalize its source if the two are adjacent (§2)."""
        source, target = self.tree.records[link.source], self.tree.records[link.target]
        self.ctx.note_once(notes.Justified(short_id(target.id), target.height))
        if not self.tree.descends_from(target, self.final):
            return  # §4.1: a node never reverts a block that it has seen finalized
        if link.finalizes_source and source.height > self.final.height:
            self.finalize_checkpoint(source, "it has a supermajority link to the next checkpoint")
        if target.height > self.justified.height or not self.tree.descends_from(self.justified, self.final):
            self.justified = target

    def due_votes(self) -> list[Vote]:
        """Return a vote for the newest checkpoint, unless this validator has voted in that epoch (§2.1).

        Targets only increase and sources never decrease, so neither slashing condition is violated.
        """
        epoch = self.epoch_of(self.visible_tip())
        source = self.epoch_of(self.justified)
        if epoch <= max(self.last_voted_epoch, source) or source < self.slasher.highest.get(self.id, (0, 0))[0]:
            return []
        return [self.make_vote(self.justified, self.checkpoint_of_epoch(epoch))]

    def make_vote(self, source: BlockRecord, target: BlockRecord) -> Vote:
        """Return an unsigned vote for the link from `source` to `target`."""
        return Vote(self.id, self.epoch_of(target), target.id, self.epoch_of(source), source.id)

    renamed_attributes = former_names.GADGET_NODE
