"""The agent rows and the main view of proof of work: the block tree, the hash power, and a chart."""

import math
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator
from itertools import pairwise

from msgspec.structs import asdict, replace

from engine.base.duration import SECOND
from engine.base.plural import abbreviate_list, plural
from engine.base.tone import Health, Tone
from engine.base.viewdata.main_view import (
    BarSegment,
    BlockStatus,
    Chain,
    ChainBlock,
    Curve,
    MessageKind,
    Plot,
    Reorganisation,
    StackedBar,
    StageView,
    Tip,
)
from engine.base.viewdata.main_view.followed_fork import ChainWithFork, FollowedFork
from engine.base.viewdata.panes import AgentRow, Column
from engine.declarations.agent import Agent
from engine.declarations.normal_case import TITLE
from engine.declarations.theory import broken_premise
from engine.views.faults import side_labels
from engine.views.memoize import memoize
from engine.views.rows import row_of
from engine.views.stopped import stopped_label
from scenarios.common.fault_bound import byzantine_agents
from scenarios.pow.checks import theory
from scenarios.pow.checks.faults import DoubleSpender, Selfish
from scenarios.pow.commentary.stories.base import MiningStory
from scenarios.pow.commentary.stories.branches import mined_records
from scenarios.pow.commentary.stories.normal_case import OneBlock
from scenarios.pow.commentary.stories.partition import Partition
from scenarios.pow.protocol.block_name import block_name
from scenarios.pow.protocol.chain import short_id
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import public_chain
from scenarios.pow.queries.propagation import follows_best_chain
from scenarios.pow.queries.run import PowRun
from scenarios.pow.screen.activities import ON_A_FORK, activities
from scenarios.pow.screen.sides import with_sides

MAIN_VIEW_HEIGHT = (14, 22)  # three branches and the hash power; also the chart
MAX_SHOWN_BLOCKS = 1_500
SHOWN_REORGS = 8
MERGED_REORG_INTERVALS = 4  # a reorg names the nodes that have left the same tip within this many block intervals
CDF_BLOCKS = 500  # recent blocks in the distribution of block intervals
CDF_RANGE_INTERVALS = 5  # the width of its x axis, in mean intervals

COLUMNS = (
    Column("share", "power", align="right", width=6, help="share of the hash power", is_secondary=True),
    Column("tip", "tip", width=8, help="height and id of the node's tip", is_pinned=True),
    Column("mined", "mined", align="right", width=5, help="valid blocks mined"),
    Column("revenue", "revenue", align="right", width=5, help="share of the canonical blocks", is_secondary=True),
    Column("reorgs", "reorgs", align="right", width=6, help="recent reorgs, up to 8", is_secondary=True),
    Column(
        "pool",
        "mempool",
        align="right",
        width=5,
        help="transactions in the mempool",
        is_secondary=True,
        is_activity=True,
    ),
)
MESSAGE_KINDS = (
    MessageKind(
        "inv",
        "·",
        "dim",
        quiet=True,
        arrow=lambda params: params.relay == "inventory" and "a miner > its peers",
        priority=1,
    ),
    MessageKind("get-data", "▸", "dim", arrow=lambda params: params.relay == "inventory" and "a miner < its peers"),
    MessageKind("block", "■", arrow="a miner > its peers"),
    MessageKind("transfer", "◇", "violet", priority=2),
)
KEY_EVENTS = {
    "defrauded": "payment reverted",
    "revealed": "blocks published",
    "double-spend-ends": "attack abandoned",
    "eclipsed": "eclipse",
    "released": "eclipse ended",
    "hashpower": "hash power changed",
    "found": "block mined",
    "overruled": "reorg to checkpoint",
}


def miner_mark(sim: PowRun, agent: int) -> str:
    """Return the short label of a miner, which is its number, or "?" for an unknown id."""
    return sim.names[agent].rpartition("-")[2] if 0 <= agent < len(sim.names) else "?"


# --- agents ---------------------------------------------------------------------------------------


def agent_row(sim: PowRun, agent: Agent) -> AgentRow:
    """Return the miner's row in the agents pane."""
    assert isinstance(agent, Miner)
    tip = agent.tree.tip
    state, tone = _miner_state(agent, cluster.canonical_chain(sim))
    share = cluster.hash_power_shares(sim).get(agent.id, 0.0)
    revenue = cluster.revenue_share(sim, [agent.id])
    cells = {
        "share": f"{100 * share:.3g}%",
        "tip": f"#{tip.height} {short_id(tip.id)}",
        "mined": cluster.mined_count(sim, agent),
        "revenue": f"{100 * revenue:.0f}%",
        "reorgs": len(agent.reorgs) or "",
        "pool": len(agent.mempool) or "",
    }
    shown = state
    if state == "mining":  # a miner on a fork mines too, and in an even split, neither side has the main chain
        activity = activities(sim).get(agent.id) if sim.network.cuts else None
        shown = ON_A_FORK if activity and activity.texts[-1] == ON_A_FORK else "main chain"
    elif state == "behind" and follows_best_chain(sim, agent):  # it lacks only blocks that are in flight
        shown, tone = "main chain", "accent"
    row = row_of(sim, agent, shown, cells, tone=tone, category="hiding" if _is_shown_hiding(agent) else shown)
    return replace(row, selector_state=_miner_state(agent, cluster.chain_for_selectors(sim))[0])


def _is_shown_hiding(agent: Miner) -> bool:
    return agent.public_tip is not None and bool(agent.hidden) and not agent.eclipsed_by


def _miner_state(agent: Miner, canonical: cluster.CanonicalChain) -> tuple[str, Tone]:
    """Return the miner's state, as `state:` selects it, and its tone."""
    tip = agent.tree.tip
    if agent.eclipsed_by:
        return "eclipsed", "bad"
    if _is_shown_hiding(agent):
        return f"hiding {len(agent.hidden)}", "bad"
    if agent.downloader.pending_headers:
        return "syncing", "warn"
    if canonical.tip.id == tip.id:
        return ("mining" if agent.power else "following"), "accent"
    return ("behind", "dim") if canonical.holds(tip.id, tip.height) else (ON_A_FORK, "warn")


def node_style(sim: PowRun, agent: Agent) -> tuple[Tone, str]:
    """Return the miner's tone in the network view, and a badge with the number of blocks that it lags."""
    assert isinstance(agent, Miner)
    state, tone = _miner_state(agent, cluster.canonical_chain(sim))
    lag = cluster.canonical_chain(sim).tip.height - agent.tree.tip.height
    if lag <= 0 or state == "mining":
        return tone, ""
    return tone, f"-{lag}" if lag < 10 else "«"  # a badge has two cells


# --- main view --------------------------------------------------------------------------------------


def main_view(sim: PowRun, selected: str = "") -> StageView:
    """Return the main view. Its chart shows block intervals until there is a stale block or an attacker."""
    suffix = " (sampled mining)" if sim.params.mining == "sampled" else ""
    forked = cluster.block_counts(sim).stale or cluster.attackers(sim)
    chart = stale_or_revenue_chart(sim) if forked else interval_distribution(sim)
    tree, title, told = block_tree(sim), f"Block tree{suffix}", sim.fault_log.normal_case.current
    if isinstance(told, OneBlock) and not tree.has_item(selected):
        title = f"{TITLE} · following {cluster.name_block(sim, told.block)}" if told.block else TITLE
        tree = replace(tree, title="", followed=told.block.id.hex() if told.block else "")
    parts = _with_followed_fork(sim, tree), hash_power(sim), chart
    view = StageView(title, parts, height=MAIN_VIEW_HEIGHT, warning=_majority_warning(sim))
    return following_block(view, tree, selected)


def following_block(view: StageView, tree: Chain, selected: str) -> StageView:
    """Return `view` with a title that names the `selected` block, which the `tree` keeps in view."""
    block = next((one for one in tree.blocks if one.id == selected), None)
    return view.following(f"block {block_name(block.height)}") if block else view


def _with_followed_fork(sim: PowRun, chain: Chain) -> Chain:
    """Add the fork of the story that is being told. That of a partition remains until the heal."""
    log = sim.fault_log.stories
    story = log.latest if isinstance(log.latest, Partition) else log.current
    fork = story.followed_fork(sim) if isinstance(story, MiningStory) else None
    return ChainWithFork(**asdict(chain), fork=_with_work(sim, fork)) if fork else chain


def _with_work(sim: PowRun, fork: FollowedFork) -> FollowedFork:
    """Add the work of each branch if the blocks differ in difficulty, so that the longer branch may lose."""
    if not sim.params.retarget:
        return fork
    records, weight = mined_records(sim), sim.params.fork_choice.weight
    blocks = [[records[bytes.fromhex(key)] for key in branch.blocks] for branch in fork.branches]
    works = [[weight(block) - weight(records[block.parent]) for block in branch] for branch in blocks]
    if len({*works[0], *works[1]}) < 2:
        return fork
    first, second = [replace(branch, hashes=sum(work)) for branch, work in zip(fork.branches, works, strict=True)]
    return replace(fork, branches=(first, second))


def _majority_warning(sim: PowRun) -> tuple[str, ...]:
    """Return a warning if the honest miners lack a majority of the hash power (Nakamoto 2008, §11), or else ()."""
    shares = cluster.hash_power_shares(sim)
    share = math.fsum([shares[miner.id] for miner in byzantine_agents(sim, map(sim.agent, shares))])
    if round(share, 9) < 1 / 2:
        return ()
    brief = f"{share:.0%} of the hash power is Byzantine"
    return (
        f"{brief}, but less than half is tolerated: any block can be reverted",
        f"{share:.0%} Byzantine hash power: any block can be reverted",
        f"{share:.0%} Byzantine hash power",
    )


def hash_power(sim: PowRun) -> StackedBar:
    """Return the running miners' shares of the hash power, which are their chances of mining the next block."""
    shares = cluster.hash_power_shares(sim)
    sides = side_labels(sim)
    segments = [
        BarSegment(
            name=sim.names[miner],
            value=share,
            agent=miner,
            mark=miner_mark(sim, miner),
            side=sides.get(miner, ""),
            is_faulty=sim.health(miner) == Health.BYZANTINE,
        )
        for miner, share in shares.items()
    ]
    blocks = cluster.found_blocks(sim)
    note = f"{(sim.now - (blocks[-1].time if blocks else 0)) / SECOND:.1f} s since the last block"
    for state, agents in _stopped_by_state(
        sim, [one for one in sim.present() if cluster.miner(sim, one).power]
    ).items():
        note += f" · {abbreviate_list([sim.names[agent] for agent in agents], 3)} {state}"
    has_attacker = any(segment.is_faulty for segment in segments)  # its segment is first, and ends before or after 50%
    return StackedBar("Hash power", tuple(segments), threshold=0.5 if has_attacker else None, note=note)


def interval_distribution(sim: PowRun) -> Plot:
    """Return the cumulative distribution of recent block intervals, with the exponential one that theory expects."""
    mean = sim.params.interval
    start = [] if cluster.canonical_chain(sim).miner.tree.root.height else [0]  # the time of the genesis block
    times = [*start, *[block.time for block in cluster.found_blocks(sim)]][-1 - CDF_BLOCKS :]
    waited = (sim.now - times[-1]) / SECOND
    longest = CDF_RANGE_INTERVALS * mean
    intervals = sorted([(later - time) / SECOND for time, later in pairwise(times)])
    curves = []
    if intervals:
        xs = [0.0, *[x for interval in intervals for x in (interval, interval)], longest]
        ys = [index // 2 / len(intervals) for index in range(1, len(xs) + 1)]
        curves.append(Curve("measured", tuple(xs), (0.0, *ys[:-1])))
    curves.append(Curve(f"current: {waited:.1f} s", (waited, waited), (0.0, 1.0)))
    if not (sim.params.retarget or broken_premise(sim.disturbed, theory.LOAD_COMMANDS)):
        xs = [longest * index / 50 for index in range(51)]
        chances = tuple([1.0 - math.exp(-x / mean) for x in xs])
        curves.append(Curve(f"theory, mean {mean:g} s", tuple(xs), chances, theory=True))
    return Plot("Block interval (CDF)", "s", "", tuple(curves), (0.0, longest), (0.0, 1.0), percent=True)


def _block_tree_key(sim: PowRun) -> tuple[object, ...]:
    """Return a cache key that changes whenever `block_tree` would."""
    nodes = [
        (
            node.tree.tip.id,
            len(node.mined_blocks),
            len(node.tree.records),
            len(node.orphans),
            len(node.hidden),
            next(reversed(node.invalid_blocks), b""),
            next(reversed(node.mutated_blocks), b""),
            node.reorgs,
            node.mode,
            sim.health(node.id),
            node.visible_tip().id,
        )
        for node in cluster.miners(sim)
    ]
    return sim.restores, len(sim.commands), *sim.network.cuts, *nodes


@memoize(_block_tree_key)
def block_tree(sim: PowRun) -> Chain:
    """Return the newest blocks of all branches, with each node's tip and the recent reorgs."""
    canonical = public_chain(sim)
    all_mined = cluster.found_blocks(sim)
    lowest = (
        sorted(mined.height for mined in all_mined)[-MAX_SHOWN_BLOCKS] + 1 if len(all_mined) > MAX_SHOWN_BLOCKS else 0
    )
    genesis_id = canonical.miner.tree.id_at(0)
    blocks: dict[bytes, tuple[int, int, ChainBlock]] = {}
    if genesis_id and not lowest:
        genesis = ChainBlock(
            genesis_id.hex(), "", 0, short_id(genesis_id), "canonical", note="genesis", signs=("genesis", "0 s")
        )
        blocks[genesis_id] = 0, -1, genesis
    for mined in all_mined:
        if mined.height >= lowest:
            blocks[mined.id] = mined.height, mined.time, _block_view(sim, canonical, mined)
    for block_id, height, time, block in _invalid_blocks(sim, lowest, set(blocks)):
        blocks.setdefault(block_id, (height, time, block))
    shown = sorted(blocks.values(), key=lambda entry: entry[:2])
    shown_ids = {block_id.hex() for block_id in blocks}
    chain = Chain(
        title="Block tree",
        blocks=tuple([block for _, _, block in shown]),
        tips=tuple([tip for tip in _tips(sim) if tip.block in shown_ids]),
        reorganisations=tuple(_recent_reorgs(sim)[-SHOWN_REORGS:]),
        hidden_note="; ".join([_attack_summary(sim, node) for node in cluster.miners(sim) if node.hidden][:2]),
        role=sim.names[0].rpartition("-")[0],
    )
    return with_sides(sim, chain, [time for _, time, _ in shown])


def _block_view(sim: PowRun, canonical: cluster.CanonicalChain, mined: cluster.FoundBlock) -> ChainBlock:
    record = cluster.miner(sim, mined.miner).tree.records.get(mined.id)
    status: BlockStatus = "canonical"
    if mined.hidden:
        status = "hidden"
    elif not canonical.holds(mined.id, mined.height):
        status = "orphan" if _is_orphan(sim, mined) else "stale"
    parent = "" if record is None else record.parent.hex()
    return ChainBlock(
        mined.id.hex(),
        parent,
        mined.height,
        short_id(mined.id),
        status,
        mined.miner,
        miner_mark(sim, mined.miner),
        signs=(sim.names[mined.miner], f"{mined.time / SECOND:.1f} s"),
        by_attacker=mined.miner in sim.lifecycle.misbehaved,
    )


def _is_orphan(sim: PowRun, mined: cluster.FoundBlock) -> bool:
    """Return whether running nodes have the block only as an orphan, because its parent's miner stopped."""
    live = cluster.running_miners(sim)
    return not any(mined.id in node.tree.records for node in live) and any(mined.id in node.orphans for node in live)


def _invalid_blocks(sim: PowRun, lowest: int, shown: set[bytes]) -> Iterator[tuple[bytes, int, int, ChainBlock]]:
    """Yield the id, height, time and view of each rejected block whose parent is shown."""
    for node in cluster.miners(sim):
        for block_id, (block, reason) in (*node.invalid_blocks.items(), *node.mutated_blocks.items()):
            parent = node.tree.records.get(block.header.parent)
            if parent is None or parent.height + 1 < lowest or parent.id not in shown:
                continue
            height = parent.height + 1
            miner_id = block.miner if 0 <= block.miner < len(sim.names) else -1
            drawn = ChainBlock(
                block_id.hex(),
                parent.id.hex(),
                height,
                short_id(block_id),
                "invalid",
                miner_id,
                miner_mark(sim, miner_id),
                reason,
            )
            yield block_id, height, block.header.time, drawn


def _tips(sim: PowRun) -> Iterator[Tip]:
    agents_by_tip: defaultdict[bytes, list[int]] = defaultdict(list)
    for agent in sim.present():
        agents_by_tip[cluster.miner(sim, agent).tree.tip.id].append(agent)
    for tip_id, agents in agents_by_tip.items():
        marks = tuple([miner_mark(sim, agent) for agent in agents])
        yield Tip(
            tip_id.hex(),
            tuple(agents),
            marks,
            _stopped_note(sim, agents),
            is_running=any(map(sim.is_up, agents)),
        )


def _stopped_by_state(sim: PowRun, agents: list[int]) -> dict[str, list[int]]:
    """Return those of `agents` that are not running, under the words `down` and `frozen`."""
    stopped: dict[str, list[int]] = {}
    for agent in agents:
        if label := stopped_label(sim, agent):
            stopped.setdefault(label.text, []).append(agent)
    return stopped


def _stopped_note(sim: PowRun, agents: list[int]) -> str:
    """Say which of the `agents` at a tip have stopped: `miner 3 down`, `2 of 8 frozen`, or `down` for all of them."""
    clauses = []
    for state, stopped in _stopped_by_state(sim, agents).items():
        if len(stopped) == len(agents):
            return state
        subject = f"{len(stopped)} of {len(agents)}" if len(stopped) > 1 else sim.names[stopped[0]].replace("-", " ")
        clauses.append(f"{subject} {state}")
    return ", ".join(clauses)


def _recent_reorgs(sim: PowRun) -> list[Reorganisation]:
    """Return the recent reorgs of honest nodes, merged by the tip that they left, oldest first."""
    by_old_tip: defaultdict[str, list[tuple[int, int, str, int]]] = defaultdict(list)
    for node in cluster.miners(sim):
        for past in node.reorgs if node.mode == "honest" else ():
            by_old_tip[past.left.hex()].append((past.time, past.depth, past.joined.hex(), node.id))
    times = [mined.time for mined in cluster.found_blocks(sim)]
    merged = []
    for left, entries in by_old_tip.items():
        time, depth, joined, _ = max(entries)
        since = time - MERGED_REORG_INTERVALS * sim.params.interval * SECOND
        agents = tuple([agent for at, _, _, agent in entries if at >= since])
        merged.append(Reorganisation(time, left, joined, depth, agents, len(times) - bisect_right(times, time)))
    return sorted(merged, key=lambda reorg: (reorg.time, reorg.left))


def _attack_summary(sim: PowRun, node: Miner) -> str:
    """Describe the private blocks of `node` and when it will publish them."""
    if stopped := stopped_label(sim, node.id):
        return f"{node.name} ({stopped.text}) has {plural(len(node.hidden), 'private block')}"
    if node.public_tip is None:
        return f"{node.name} withholds {plural(len(node.hidden), 'block')}"
    height = node.tree.tip.height
    public_height = node.public_tip.height
    attack = node.strategy
    if isinstance(attack, DoubleSpender) and attack.payment:
        race = f"{height - attack.fork_height} private vs {public_height - attack.fork_height} public"
        return f"{node.name}: {race}, publishes when ahead after {plural(attack.confirmations, 'confirmation')}"
    if not isinstance(attack, (Selfish, DoubleSpender)):
        return f"{node.name} has {plural(len(node.hidden), 'private block')}"
    plans = {1: "will publish to tie the next honest block", 2: "will publish both after the next honest block"}
    lead = height - public_height
    return f"{node.name}: lead {lead}, {plans.get(lead, 'will publish one block per honest block')}"


def stale_or_revenue_chart(sim: PowRun) -> Plot:
    """Return the attackers' revenue over time, or the stale rate if there are none, with the theoretical curve."""
    params = sim.params
    times = tuple([time / SECOND for time in sim.series.times])
    attackers = cluster.attackers(sim)
    name, title = ("attacker_revenue", "Attacker revenue") if attackers else ("stale_rate", "Stale rate so far")
    values = sim.series[name]
    curves = [Curve("measured", times, values)] if values else []
    expected = tuple(sim.series.expected.get(name, ()))
    end = max(times[-1] if times else 0.0, params.interval)
    if expected:
        curves.append(Curve("theory", times, expected, theory=True))
    if attackers and theory.attacker_revenue(sim).value is not None:
        curves.append(Curve("hash power", (0.0, end), (params.attacker_share,) * 2, theory=True))
    highest = max([*values, *filter(math.isfinite, expected), 0.05])
    return Plot(title, "s", title, tuple(curves), (0.0, end), (0.0, min(1.0, 1.2 * highest)), percent=True)
