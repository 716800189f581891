"""Byzantine behaviours, in addition to those of `pow`. Breaking an invariant takes a third of the stake or seats."""

from typing import Any

from msgspec.structs import replace

from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour
from engine.protocols.embedding import Hosted
from scenarios.hybrid.protocol.casper import Vote
from scenarios.hybrid.protocol.committee import Entry
from scenarios.hybrid.protocol.gadget import GadgetNode
from scenarios.hybrid.protocol.statements import Statement
from scenarios.pow.checks.faults import MISBEHAVIOURS as POW_MISBEHAVIOURS
from scenarios.pow.checks.faults import PrivateMining
from scenarios.pow.protocol.chain import Block
from scenarios.pow.protocol.messages import Headers, Inv


class VotingFault(Misbehaviour):
    """The base of behaviours that change how a node votes."""

    def suits(self, agent: Any) -> bool:
        """Leave out the miners beside a finality gadget, who have no deposit. In a committee, any miner can vote."""
        return super().suits(agent) and (not isinstance(agent, GadgetNode) or agent.id in agent.weights)


@will(
    "withhold its votes",
    when="any are due",
    detail="more than a third of the validators or members stall finality while the chain grows",
)
class Silent(VotingFault):
    def choose(self, agent: Any, question: str, usual: Any) -> Any:
        return [] if question == "votes" else usual

    def outgoing(self, agent: Any, to: int, message: Any) -> Any:
        return None if isinstance(message, (Statement, Hosted)) else message


@will(
    "vote twice",
    when="it votes",
    detail="a validator votes on every branch and for a fake block, and a member signs conflicting batches",
)
class VotesTwice(VotingFault):
    def choose(self, agent: Any, question: str, usual: Any) -> Any:
        return _vote_on_any_branch(agent) if question == "votes" else usual

    def outgoing(self, agent: Any, to: int, message: Any) -> Any:
        if isinstance(message, Vote) and message.signer == agent.id:
            return [message, agent.with_authentication(message.but(target=message.target[::-1]))]
        if isinstance(message, Entry) and message.signer == agent.id and to % 2:
            return agent.with_authentication(message.but(batch=()))
        # Announcements would show each side of a partition the other side's branch.
        is_announcement = isinstance(message, (Inv, Headers))
        return None if is_announcement and not agent.power else message


@will("cast a surround vote every fourth epoch", detail="it starts from genesis, and the validator votes on any branch")
class Surrounds(VotingFault):
    def choose(self, agent: Any, question: str, usual: Any) -> Any:
        if question != "votes":
            return usual
        votes = [vote for vote in _vote_on_any_branch(agent) if vote.epoch > agent.last_voted_epoch]
        root = agent.tree.root
        return [
            vote if vote.epoch % 4 else vote.but(source_epoch=agent.epoch_of(root), source=root.id) for vote in votes
        ]

    def outgoing(self, agent: Any, to: int, message: Any) -> Any:
        return None if isinstance(message, (Inv, Headers)) and not agent.power else message


def _vote_on_any_branch(node: GadgetNode) -> list[Vote]:
    """Return a vote for the newest block if it is a checkpoint, as if its branch were the only one."""
    target = next(reversed(node.tree.records.values()))
    is_cast = any(link.target == target.id for link in node.slasher.cast.get(node.id, ()))
    if is_cast or not target.height or target.height % node.params.checkpoint_every:
        return []
    justified = (
        record for record in node.tree.ancestors(target) if record is not target and record.id in node.tally.justified
    )
    return [node.make_vote(next(justified, node.tree.root), target)]


class RewriteStrategy(PrivateMining):
    """Private mining that publishes once the branch outweighs the public one and conflicts with a finalized block."""

    def block_found(self, miner: Any, block: Block) -> None:
        self.extend_private_branch(miner, miner.store_mined(block))
        if miner.fork_choice.outweighs(miner.tree.tip, miner.visible_tip()) and not miner.tree.is_active(miner.final):
            self.publish_private_blocks(miner)
            self.follow_public_chain(miner)


@will(
    "mine in private",
    when="it finds a block",
    detail="with 51% of the hash power (`hashpower AGENT 0.51`), it tries to revert finalized blocks",
)
class Rewriter(Misbehaviour):
    def begins(self, agent: Any) -> None:
        agent.apply_mode()
        if agent.power and not isinstance(agent.strategy, RewriteStrategy):
            agent.set_strategy(RewriteStrategy())


BROKEN_BY_CONFLICT = ("agreement", "one-chain", "finality-follows")
MISBEHAVIOURS = (
    VotesTwice(breaks=(*BROKEN_BY_CONFLICT, "paid")),
    Surrounds(breaks=BROKEN_BY_CONFLICT, role="gadget-node"),
    Silent(breaks=("finality-follows", "paid")),
    Rewriter(breaks=()),
    *[replace(attack, breaks=()) for attack in POW_MISBEHAVIOURS],
)
