"""The main view of a hybrid run: the block tree with its checkpoints, the votes, and slashable validators."""

from collections import Counter

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.base.viewdata.main_view import Curve, MatrixCell, MessageKind, Plot, Poll, Polls, StageView, Words, at_least
from engine.simulation import Simulation
from scenarios.common.fault_bound import bound_warning, byzantine_agents
from scenarios.hybrid.protocol.casper import is_supermajority
from scenarios.hybrid.protocol.committee import CommitteeNode
from scenarios.hybrid.protocol.gadget import GadgetNode
from scenarios.hybrid.queries import canonical_node, nodes, proven_offences
from scenarios.pow.protocol.chain import short_id
from scenarios.pow.screen import views as pow_views

MAIN_VIEW_HEIGHT = at_least(15)  # the block tree and four rounds of signatures
SHOWN_ROUNDS = 16  # epochs or batches
LEGEND = (MatrixCell("·", "unsigned", "dim"), MatrixCell("●", "signed", "good"), MatrixCell("≠", "slashable", "bad"))
UNSIGNED, SIGNED, SLASHABLE = range(len(LEGEND))
_PBFT_PHASES = ("pre-prepare", "prepare", "commit")
MESSAGE_KINDS = (
    MessageKind(
        "inv",
        "·",
        "dim",
        quiet=True,
        arrow=lambda params: params.relay == "inventory" and "a node > its peers",
        priority=1,
    ),
    MessageKind("get-data", "▸", "dim", arrow=lambda params: params.relay == "inventory" and "a node < its peers"),
    MessageKind("block", "■", arrow="a node > its peers"),
    MessageKind("vote", "●", "good", arrow=lambda params: params.mode == "gadget"),
    *[MessageKind(kind, arrow=lambda params: params.mode != "gadget", priority=2) for kind in _PBFT_PHASES],
    MessageKind("entry", "●", "good", arrow=lambda params: params.mode != "gadget", priority=1),
    MessageKind("transfer", "◇", "violet", priority=3),
)
KEY_EVENTS = {**pow_views.KEY_EVENTS, "finalised": "finalized", "spurned": "branch ignored", "caught": "slashable"}


def main_view(sim: Simulation, selected: str = "") -> StageView:
    """Return the block tree, the signatures, and either the slashable validators or a chart of finality."""
    node = canonical_node(sim)
    assert isinstance(node, (GadgetNode, CommitteeNode))
    chain = replace(
        pow_views.block_tree(sim),
        final=node.final.height,
        checkpoint_every=sim.params.checkpoint_every,
        justified=frozenset([other.justified.id.hex() for other in nodes(sim)]),
        finalised=frozenset([other.final.id.hex() for other in nodes(sim)]),
    )
    signatures = _checkpoint_votes(sim, node) if isinstance(node, GadgetNode) else _committee_log(sim, node)
    offences = Words(
        "Slashable validators",
        tuple([(f"{sim.names[agent]} {offence}", "bad") for agent, offence in proven_offences(sim).items()]),
    )
    parts = chain, signatures, offences if offences.lines else height_chart(sim)
    view = StageView("Block tree", parts, height=MAIN_VIEW_HEIGHT, warning=_byzantine_warning(sim, node))
    return pow_views.following_block(view, chain, selected)


def _byzantine_warning(sim: Simulation, node: GadgetNode | CommitteeNode) -> tuple[str, ...]:
    """Return a warning if Byzantine nodes have at least a third of the stake or of the seats, or else ()."""
    if isinstance(node, GadgetNode):
        noun, voters = "validator", tuple(node.weights)
    else:
        noun, voters = "seat", node.committee.holders
    byzantine = byzantine_agents(sim, map(sim.agent, voters))
    return bound_warning(len(byzantine), noun, (len(voters) - 1) // 3, "finality")


def height_chart(sim: Simulation) -> Plot:
    """Return a chart of the mined, justified and finalized heights. The order gives each its checkpoint colour."""
    times = tuple([time / SECOND for time in sim.series.times])
    names = {"justified": "justified_height", "finalized": "finalised_height", "mined": "height"}
    return Plot("Heights", "s", "", tuple([Curve(label, times, sim.series[name]) for label, name in names.items()]))


def _voter_marks(sim: Simulation, voters: tuple[int, ...], signers: list[int]) -> bytes:
    """Return the index into `LEGEND` for each of `voters`."""
    offenders = proven_offences(sim)
    marks = {signer: SLASHABLE if signer in offenders else SIGNED for signer in signers}
    return bytes([marks.get(voter, UNSIGNED) for voter in voters])


def _marked_name(sim: Simulation, voter: int) -> str:
    """Return the name of a validator, followed by a glyph if it is down or Byzantine."""
    if sim.lifecycle.is_down(voter):
        return f"{sim.names[voter]}✕"
    return sim.names[voter] + ("☠" if byzantine_agents(sim, [sim.agents[voter]]) else "")


def _checkpoint_votes(sim: Simulation, node: GadgetNode) -> Polls:
    votes = node.statements.from_epoch(node.epoch_of(node.tree.tip) - SHOWN_ROUNDS)
    voters = tuple(node.weights)
    counts = Counter([vote.link for vote in votes if vote.target in node.tree.records])
    passed = [link for link in counts if is_supermajority(counts[link], len(voters)) and link not in node.tally.waiting]
    finalized = {node.final.id, *[link.source for link in passed if link.finalizes_source]}
    polls = []
    for link in counts:
        signers = [vote.signer for vote in votes if vote.link == link]
        target, has_quorum = node.tree.records[link.target], link in passed
        final = "◆ finalized" if target.id in finalized else f"◆ final via {node.final.height}"
        status = final if node.tree.descends_from(node.final, target) else "◈ justified"
        span = link.format_heights(sim.params.checkpoint_every)
        summary = f"{len(signers)}/{len(voters)} {status if has_quorum else 'no quorum'}"
        polls.append(
            Poll(
                short_id(target.id), span, _voter_marks(sim, voters, signers), summary, "good" if has_quorum else "warn"
            )
        )
    title = f"Checkpoint votes at {node.name}" if sim.network.cuts else "Checkpoint votes"
    names = tuple([_marked_name(sim, voter) for voter in voters])
    return Polls(title, names, tuple(polls), LEGEND, ("block", "heights"))


def _committee_log(sim: Simulation, node: CommitteeNode) -> Polls:
    committee = node.committee
    polls = []
    unpaid = sum(len(other.unpaid) for other in sim.alive(CommitteeNode))
    for seq in range(max(1, committee.logged - SHOWN_ROUNDS), committee.logged + 2):
        for batch, signers in node.signers.get((committee.number, seq), {(): []}).items():
            paid = sum(request.transfer.amount > 0 for request in batch)
            summary = plural(paid, "transaction") if paid else "stop request"
            if not batch:
                summary = f"{unpaid:,} waiting"
            marks = _voter_marks(sim, committee.holders, signers)
            polls.append(
                Poll("", f"batch {seq}", marks, summary, "good" if committee.holds_third_of_seats(signers) else "warn")
            )
    return Polls(f"Committee {committee.number}", tuple(map(sim.name_of, committee.holders)), tuple(polls), LEGEND)
