"""The status line of a hybrid run: slashable validators, lagging finality, a view change, or too few votes."""

from collections.abc import Iterator

from engine.base.plural import abbreviate_list
from engine.base.viewdata.panes import Headline
from engine.declarations.obstacles import Obstacle, Reach
from engine.declarations.stories import obstacle_of
from engine.protocols.embedding import GuestTimer
from engine.runtime.liveness.stalls import stall_of
from engine.simulation import Simulation
from engine.views.headline import BROKEN
from engine.views.parts.countdowns import soonest, status_texts, timer_countdown
from scenarios.common.coordinator import suggested_repair
from scenarios.common.silence import can_exchange, is_silent
from scenarios.hybrid.protocol.casper import is_supermajority
from scenarios.hybrid.protocol.committee import CommitteeNode
from scenarios.hybrid.queries import canonical_node, conflicting_checkpoints, nodes, proven_offences, slashable_share
from scenarios.pbft.queries.waiting import late_after, view_change_timer_name, view_change_wait

SLASHABLE_RANK = 50
LAG_RANK = 55
VIEW_CHANGE_RANK = 56


def headlines(sim: Simulation) -> Iterator[Headline]:
    """Yield headlines for slashable validators, for lagging finality, and for a committee that waits for a timer."""
    offenders = abbreviate_list([sim.names[agent] for agent in proven_offences(sim)], 6)
    if offenders:
        brief = (
            f"Slashable: {offenders} ({slashable_share(sim):.0%} of the {'stake' if sim.params.stakes else 'seats'})"
        )
        conflict = "Finalized checkpoints conflict. " if conflicting_checkpoints(sim) else ""
        yield Headline((conflict + brief, brief), "bad", BROKEN + 1 if conflict else SLASHABLE_RANK)
    node = canonical_node(sim)
    unfinalized = node.tree.tip.height - node.final.height
    is_lagging = unfinalized > sim.params.min_finality_lag + sim.params.checkpoint_every
    if is_lagging and not (stall_of(sim) or obstacle_of(sim)):
        brief = f"Finality lags at height {node.final.height}"
        yield Headline((f"{brief}: {unfinalized} blocks are not finalized", brief), "warn", LAG_RANK)
    if isinstance(node, CommitteeNode):
        yield from _view_change_headline(sim, node)


def _view_change_headline(sim: Simulation, node: CommitteeNode) -> Iterator[Headline]:
    """Yield a headline with the first view-change timer of the late seats in the committee that `node` knows."""
    number, holders = node.committee.number, node.committee.holders
    causes = {}
    for member in sim.alive(CommitteeNode):
        is_running = member.committee.number == number and sim.is_up(member.id)
        for seat, replica in member.committee.seats.items() if is_running else ():
            timer = timer_countdown(member, GuestTimer(number, seat, view_change_timer_name(replica)))
            if timer is None or replica.is_primary:
                continue
            primary = holders[replica.primary_of(replica.view)]
            wait = view_change_wait(member.name, replica, timer)
            if is_silent(sim, primary, member.id):
                causes[wait] = f"{member.name} does not hear its primary {sim.names[primary]}"
            elif timer.duration - timer.remaining > late_after(member.group):
                causes[wait] = "a request is late"
    if first := soonest(causes):
        brief = f"Committee {number} waits"
        yield Headline(status_texts(f"{brief}: {causes[first]}", first, brief), "warn", VIEW_CHANGE_RANK)


def count_voters(sim: Simulation, node: int) -> int:
    """Return the number of validators that get the blocks of `node`, and send it their votes."""
    return sum([sim.agents[one].mode != "silent" and can_exchange(sim, one, node) for one in sim.params.stakes])


def most_voters(sim: Simulation) -> int:
    """Return the highest `count_voters` of any node."""
    return max([count_voters(sim, node.id) for node in nodes(sim)])


def obstacles(sim: Simulation) -> Iterator[Obstacle]:
    """Yield an obstacle if no node can collect the votes of two thirds of the validators."""
    total = len(sim.params.stakes)

    def texts() -> tuple[str, ...]:
        voters = f"{most_voters(sim):,} of {total:,} validators"
        return f"No finality: a block gets votes from {voters}, and needs two thirds", "Too few votes for finality"

    if total and sim.disturbed and not any(is_supermajority(count_voters(sim, one.id), total) for one in nodes(sim)):
        yield Obstacle(Reach.ALL, texts, answer=suggested_repair(sim))
