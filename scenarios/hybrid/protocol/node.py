"""The base of both modes: a proof-of-work node that collects signed statements and respects finality."""

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from engine.declarations.display import AgentDisplay
from engine.protocols.authentication import is_proven, make_authenticator
from scenarios.hybrid.protocol import notes
from scenarios.hybrid.protocol.fork_choice import OVERRULED
from scenarios.hybrid.protocol.params import HybridParams
from scenarios.hybrid.protocol.statements import GetStatements, Statement, Statements
from scenarios.pow.protocol.chain import Block, BlockRecord, short_id
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.strategy import StrategyFactory


class Node[S: Statement](Miner):
    """A miner that follows the best of the branches that contain `justified`, a descendant of `final`."""

    durable: ClassVar[tuple[str, ...]] = (*Miner.durable, "statements", "justified", "final", "offences")
    display = AgentDisplay(formats={"agent": "signer holders", "agent: _": "offences cast highest"})
    params: HybridParams
    weights: Mapping[int, int]  # current voting weight by agent id

    def __init__(
        self, params: HybridParams, accounts: tuple[str, ...], power: float, strategy_for: StrategyFactory
    ) -> None:
        super().__init__(params, accounts, power, strategy_for)
        self.statements: Statements[S] = Statements()
        self.justified = self.final = self.tree.tip
        self.offences: dict[int, str] = {}  # the offences that it can prove, by agent id

    def init_chain(self) -> None:
        super().init_chain()
        if not self.final.id:
            self.justified = self.final = self.tree.tip

    def settled_height(self) -> int:
        return min(super().settled_height(), self.final.height)

    def prune(self, root: BlockRecord) -> None:
        super().prune(root)
        self.statements.prune(self.epoch_of(root))

    def on_block(self, sender: int, block: Block) -> None:
        super().on_block(sender, block)
        self.update_finality()

    def on_timer(self, name: Any) -> None:
        super().on_timer(name)
        self.update_finality()

    def epoch_of(self, record: BlockRecord) -> int:
        """Return the number of the last checkpoint at or below `record`."""
        return record.height // self.params.checkpoint_every

    def checkpoint_of_epoch(self, epoch: int) -> BlockRecord:
        """Return the checkpoint of `epoch` on this node's public chain."""
        height = epoch * self.params.checkpoint_every
        return next(record for record in self.tree.ancestors(self.visible_tip()) if record.height == height)

    def apply_fork_choice(self, record: BlockRecord, sender: int) -> None:
        rule = self.fork_choice
        if rule.outweighs(record, self.tree.tip) and rule.priority(self, record) == OVERRULED:
            self.ctx.note_once(notes.Spurned(self.justified.height, rule.words.more))
        super().apply_fork_choice(record, sender)

    def update_finality(self) -> None:
        """Act on new blocks and statements. Here, leave a branch that lacks the justified checkpoint."""
        if self.public_tip is None and not self.tree.is_active(self.justified):
            self.follow_best_chain()

    def finalize_checkpoint(self, record: BlockRecord, reason: str) -> None:
        """Mark a checkpoint as finalized, so that this node never reverts it."""
        self.final = record
        self.ctx.note_once(notes.Finalised(short_id(record.id), record.height, self.epoch_of(record), reason))

    def with_authentication(self, statement: S, readers: Sequence[str] = ()) -> S:
        """Return `statement` with this node's signature, which any node can verify."""
        return statement.but(auth=make_authenticator("signature", statement, self.ctx.seed, self.name, readers))

    def sign_and_broadcast(self, statement: S) -> None:
        """Sign a statement and send it directly to every node, regardless of the topology."""
        statement = self.with_authentication(statement)
        if self.accept_statement(statement):
            self.ctx.broadcast(statement)

    def accept_statement(self, statement: S) -> bool:
        """Store and count a statement. Return False if it is known or its signature is invalid."""
        signer = self.ctx.name_of(statement.signer)
        if self.statements.holds(statement) or not is_proven("signature", statement, self.ctx.seed, signer, self.name):
            return False
        self.statements.add(statement)
        offence = self.count_statement(statement)
        if offence and statement.signer not in self.offences and statement.signer != self.id:
            self.offences[statement.signer] = offence
            self.ctx.note_once(notes.Caught(statement.signer, offence), "culprit")
        return True

    def count_statement(self, statement: S) -> str:
        """Count a new statement, and return the offence that it proves, or ""."""
        raise NotImplementedError

    def sync(self) -> None:
        super().sync()
        if (peer := self.random_peer()) is not None:
            self.ctx.send(peer, self.statements.make_sync_request(self.epoch_of(self.final)))

    def on_get_statements(self, sender: int, request: GetStatements) -> None:
        """Send the statements that the peer may be missing."""
        for statement in self.statements.answer_sync_request(request):
            self.ctx.send(sender, statement)
