"""The views of the generals scenario: each lieutenant's tree of relayed orders, and the decision that follows."""

from bisect import bisect
from collections.abc import Iterator

from msgspec.structs import replace

from engine.base.plural import plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import (
    FALSE_MESSAGE,
    MatrixCell,
    MessageKind,
    SpaceTime,
    StageView,
    Tree,
    TreeNode,
    Wait,
    Words,
    at_least,
    walk,
)
from engine.base.viewdata.panes import AgentRow, Column, Headline
from engine.declarations.agent import Agent
from engine.runtime.events import MESSAGE
from engine.views.headline import NEWS, NOW
from engine.views.memoize import memoize, state_cache_key
from engine.views.messages.traffic import message_of, recent_messages, spacetime
from engine.views.parts.countdowns import soonest, status_texts, timer_countdown
from engine.views.rows import row_of
from engine.views.stopped import stopped_label
from scenarios.common.fault_bound import bound_warning
from scenarios.generals.protocol.general import COMMANDER, DEFAULT_ORDER, General
from scenarios.generals.protocol.messages import MESSAGE_TYPES, Order, OrderMessage, Path
from scenarios.generals.protocol.notes import Verdict
from scenarios.generals.queries import counters
from scenarios.generals.queries.campaigns import has_verdict, is_order_missing, participating_generals
from scenarios.generals.queries.run import GeneralsRun

MAX_NODES = 4_000
MAX_DEPTH = 20
MAX_CHILDREN = 40
MAX_LIEUTENANTS_TO_EXPAND = 8  # with more, an expanded tree would push the others off the screen
SMALL_TREE_ROWS = 11  # the tree of OM(1) for four generals, fully expanded
MAX_LANES = 10  # in the sequence diagram
MAX_LIVE_MESSAGES = 1_000  # the tree of a larger campaign is updated once per round, not after each message
ORDER_CELLS = {
    "attack": MatrixCell("▲", "attack", "accent"),
    "retreat": MatrixCell("▽", "retreat", "warn"),
    None: MatrixCell("·", "pending", "dim"),
}
MESSAGE_KINDS = tuple(
    [MessageKind(order, ORDER_CELLS[order].glyph, ORDER_CELLS[order].tone) for order in MESSAGE_TYPES]
)
BOTH_ORDERS = MatrixCell("◆", "both", "bad")
NO_ORDER = MatrixCell("✕", "nothing", "bad")
LIE = "a lie"
_STATUS_GLYPHS = {"loyal": "", "traitor": " ☠", "down": " ✕", "omission": " ?"}
COLUMNS = (
    Column("received", "received", align="right", width=8, help="orders that it has received on time", is_pinned=True),
)
KEY_EVENTS = {
    "orders": "order sent",
    "verdict": "outcome",
}


def main_view(sim: GeneralsRun) -> StageView:
    """Return the message tree. With room, the view also has the sequence diagram."""
    params = sim.params
    legend = " · ? = omission fault" if participating_generals(sim, "omission") else ""
    order = f", order {counters.CAMPAIGNS.value(sim)}" if params.order_interval else ""
    signed = " with signatures" if params.algorithm == "sm" else ""
    title = f"Message tree of {params.generals} generals{signed}{order}{legend}"
    height = SMALL_TREE_ROWS if _is_small_tree(sim) else at_least(SMALL_TREE_ROWS)
    tree = message_tree(sim)
    full = tree, sequence_diagram(sim)
    wide = full if _is_small_tree(sim) else ()
    return StageView(title, (tree,), height=height, zoomed_parts=full, wide_parts=wide, warning=_traitor_warning(sim))


def _traitor_warning(sim: GeneralsRun) -> tuple[str, ...]:
    """Return a warning if the campaign has more traitors than theorems 1 and 2 cover, or else ()."""
    params, traitors = sim.params, len(participating_generals(sim, "traitor"))
    if traitors and params.tolerated_traitors < params.m:
        cause = f"m={params.m} needs {3 * params.m + 1:,} generals"
        return f"{cause}: agreement is not guaranteed", cause
    return bound_warning(traitors, "general", params.m, "agreement", symbol="m")


def sequence_diagram(sim: GeneralsRun) -> SpaceTime:
    """Return the messages about the order that the tree shows, with a tag on each lie."""
    diagram, order = spacetime(sim, sim.present()[:MAX_LANES], notes={}), counters.CAMPAIGNS.value(sim)
    messages, generals = [(one, message_of(sim, one)) for one in diagram.passages], participating_generals(sim)
    shown = [(one, sent) for one, sent in messages if isinstance(sent, OrderMessage) and sent.campaign == order]
    lies = [one for one, sent in shown if sent.order not in _truthful_orders(generals[one.source], sent.path)]
    tags = tuple([(one.number, FALSE_MESSAGE) for one in lies if one.source in sim.lifecycle.misbehaved])
    return replace(diagram, passages=tuple([one for one, _ in shown]), marks=diagram.marks if shown else (), tags=tags)


def _truthful_orders(sender: General, path: Path) -> list[Order]:
    """Return the orders that a loyal `sender` could send on `path` in its current campaign."""
    return [message.order for message in sender.campaign.received.get(path[:-1], ())] or [DEFAULT_ORDER]


def _is_small_tree(sim: GeneralsRun) -> bool:
    """Return whether the whole tree fits into `SMALL_TREE_ROWS` rows."""
    return bool(sim.params.m <= 1 and sim.params.generals <= 4)


def _tree_cache_key(sim: GeneralsRun) -> object:
    if sim.params.message_count <= MAX_LIVE_MESSAGES:
        return state_cache_key(sim)
    rounds = [
        (general.campaign.round, general.campaign.status) for general in participating_generals(sim)[: MAX_CHILDREN + 1]
    ]
    return sim.restores, len(sim.commands), rounds


@memoize(_tree_cache_key)
def message_tree(sim: GeneralsRun) -> Tree:
    """Return a tree with one root per general. With few generals, the first loyal lieutenant's root is expanded."""
    commander, *lieutenants = participating_generals(sim)
    roots = [_commander_node(sim, commander)]
    shown = lieutenants[:MAX_CHILDREN]
    expanded = None
    if len(shown) <= MAX_LIEUTENANTS_TO_EXPAND:
        expanded = next((general for general in shown if general.campaign.status != "traitor"), None)
    for general in shown:
        is_open = general is expanded or _is_small_tree(sim)
        roots.append(replace(_lieutenant_tree(sim, general, MAX_NODES // len(shown)), is_open=is_open))
    headings = ("order", "votes" if sim.params.algorithm == "om" else "signed", "outcome")
    tree = Tree("Relayed orders", tuple(roots), headings, len(lieutenants) - len(shown))
    return replace(tree, title=_lie_summary(sim, tree) or tree.title)


def _commander_node(sim: GeneralsRun, commander: General) -> TreeNode:
    verb, order = "commands", ORDER_CELLS[commander.campaign.received[()][0].order]
    remark = "is a traitor" if commander.campaign.status == "traitor" else ""
    if stopped := stopped_label(sim, COMMANDER):
        verb, remark = "commanded", f"is {stopped.text}"
    if is_order_missing(sim):
        verb, order = "gave no order", NO_ORDER
    label = f"{_marked_name(sim, commander)} {verb}"
    return TreeNode(commander.name, label, order, outcome=remark, tone="dim", agent=COMMANDER)


def _lie_summary(sim: GeneralsRun, tree: Tree) -> str:
    """Say how many of the orders in `tree` are lies. Return "" if a missing or hidden order leaves that open."""
    nodes = list(walk(tree.roots))
    if tree.more or any(node.more for node in nodes):
        return ""
    faulty = [node.value for node in nodes if node.value.tone == "bad"]
    if lies := sum([cell == BOTH_ORDERS or cell.meaning.endswith(LIE) for cell in faulty]):
        return f"{plural(lies, 'lie')} about this order"
    if faulty:
        return ""
    return "No lie about this order" if has_verdict(sim) else "No lie so far"


def _lieutenant_tree(sim: GeneralsRun, general: General, max_nodes: int) -> TreeNode:
    """Return a lieutenant's tree, with its decision or the decision that it would make now."""
    campaign = general.campaign
    rounds = min(campaign.round - (sim.params.message_count > MAX_LIVE_MESSAGES), sim.params.m + 1)
    root = _path_subtree(sim, general, (COMMANDER,), rounds, max_nodes)
    if sim.params.algorithm == "sm":
        root = replace(root, marks=tuple([ORDER_CELLS[order] for order in general.distinct_orders(rounds)]))
    tentative = None
    if not campaign.decision and root.value != ORDER_CELLS[None]:
        tentative = general.decide_order(rounds)
    outcome, tone = _outcome_label(sim, general, tentative)
    label = f"{_marked_name(sim, general)} heard g0 say"
    return replace(root, label=label, outcome=outcome, tone=tone, agent=general.id)


def _outcome_label(sim: GeneralsRun, general: General, tentative: Order | None) -> tuple[str, Tone]:
    campaign = general.campaign
    if (stopped := stopped_label(sim, general.id)) and not campaign.decision:
        return f"is {stopped.text}", "dim"
    if campaign.status == "traitor":
        return "is a traitor", "dim"
    if campaign.status == "down":
        return "was down", "dim"
    if campaign.decision:
        return f"{campaign.decision}s", ORDER_CELLS[campaign.decision].tone
    return f"would {tentative}" if tentative else "", ORDER_CELLS[tentative].tone


@memoize(lambda sim: (sim.restores, sim.events))
def _arrival_events(sim: GeneralsRun) -> dict[tuple[int, int, Path], int]:
    """Return the event index of each recent arrival, by campaign, receiver and path."""
    indexes = {}
    for passage in recent_messages(sim, 0):
        event = sim.trace.ring.at(passage.index)
        if event and isinstance(event[MESSAGE], OrderMessage):
            message = event[MESSAGE]
            indexes[message.campaign, passage.target, message.path] = passage.index
    return indexes


def _path_subtree(sim: GeneralsRun, receiver: General, path: Path, rounds: int, max_nodes: int) -> TreeNode:
    """Return the subtree of what `receiver` got on `path` in `rounds` rounds, with at most `max_nodes` descendants."""
    campaign = receiver.campaign
    sender = participating_generals(sim)[path[-1]]
    depth = len(path)
    key = " ← ".join([sim.names[general] for general in (receiver.id, *path[:0:-1])])
    label = f"{_marked_name(sim, sender)} says " + " ".join([f"{sim.names[general]} said" for general in path[-2::-1]])
    value = _received_cell(receiver, sender, path) if depth <= rounds else ORDER_CELLS[None]
    arrivals = _arrival_events(sim)
    hops = [arrivals.get((campaign.number, to, path[:hop])) for hop, to in enumerate((*path[1:], receiver.id), 1)]
    node = TreeNode(key, label, value, agent=sender.id, events=tuple(filter(None, hops)))
    if depth > sim.params.m:
        return node
    if sim.params.algorithm == "om":
        relayers = receiver.other_lieutenants(path)
        votes = receiver.votes_for_path(path, rounds) if depth <= rounds else []
        marks = [ORDER_CELLS[vote] for vote in votes] + [ORDER_CELLS[None]] * (1 + len(relayers) - len(votes))
        marks.insert(bisect(relayers, receiver.id), marks.pop(0))  # sort by general, so that rows line up
        outcome = f"counts as {ORDER_CELLS[receiver.majority_order(votes)].glyph}" if any(votes) else ""
        node = replace(node, marks=tuple(marks), outcome=outcome, tone="dim")
    else:
        paths = (*campaign.received, *campaign.rejected)
        relayers = sorted(
            {longer[depth] for longer in paths if depth < len(longer) <= rounds and longer[:depth] == path}
        )
    shown = relayers[: min(MAX_CHILDREN, max_nodes)] if depth < MAX_DEPTH else []
    children = [
        _path_subtree(sim, receiver, (*path, relayer), rounds, max_nodes // len(shown) - 1) for relayer in shown
    ]
    return replace(node, children=tuple(children), more=len(relayers) - len(shown))


def _received_cell(receiver: General, sender: General, path: Path) -> MatrixCell:
    """Return the cell for the order received on `path`. It marks lies, which the receiver itself cannot detect."""
    messages = receiver.campaign.received.get(path)
    if not messages:
        reason = receiver.campaign.rejected.get(path)
        if reason or receiver.received_order(path):
            return replace(NO_ORDER, meaning=reason) if reason else NO_ORDER
        return ORDER_CELLS[None]
    if len(messages) > 1:
        return BOTH_ORDERS
    cell = ORDER_CELLS[messages[0].order]
    is_true = messages[0].order in _truthful_orders(sender, path)
    return cell if is_true else MatrixCell(cell.glyph, f"{cell.meaning}, {LIE}", "bad")


def _marked_name(sim: GeneralsRun, general: General) -> str:
    """Return the general's name, followed by a glyph if it is faulty."""
    if sim.lifecycle.is_frozen(general.id):
        return f"{general.name} ◐"
    return general.name + _STATUS_GLYPHS[general.campaign.status if sim.lifecycle.is_alive(general.id) else "down"]


def detail(sim: GeneralsRun, key: str) -> Words | None:
    """Describe the tree node with this key. Return None if there is none."""
    node = message_tree(sim).find(key)
    if node is None:
        return None
    lines = [(f"{node.label}: {node.value.meaning}", node.value.tone)]
    if node.outcome and node.key != sim.names[COMMANDER]:
        attack = node.marks.count(ORDER_CELLS["attack"])
        retreat = node.marks.count(ORDER_CELLS["retreat"])
        votes = "this order and its relayed copies" if sim.params.algorithm == "om" else "orders signed by g0"
        lines.append((f"{votes}: {attack} for attack, {retreat} for retreat → {node.outcome}", "plain"))
    return Words(key, (*lines, ("a missing order or a tie counts as retreat; generals cannot see who lies", "dim")))


def agent_row(sim: GeneralsRun, agent: Agent) -> AgentRow:
    """Return the general's row in the Agents pane."""
    assert isinstance(agent, General)
    decision = agent.campaign.decision
    if decision:
        state = f"{decision}s"
    elif agent.id == COMMANDER:
        state = "commands"
    else:
        state = "undecided" if agent.campaign.number else "observer"
    received = "" if agent.id == COMMANDER else sum(map(len, agent.campaign.received.values()))
    return row_of(sim, agent, state, {"received": received}, tone=ORDER_CELLS[decision].tone)


def _round_action(sim: GeneralsRun, number: int) -> str:
    """Say what the generals do in the round `number`."""
    if is_order_missing(sim):
        return "g0 gave no order"
    if number > 1:
        return f"lieutenants relay the orders of round {number - 1}"
    return "g0 sends its order" if sim.is_up(COMMANDER) else "g0 sent its order before it stopped"


def headlines(sim: GeneralsRun) -> Iterator[Headline]:
    """Yield the status line: the current round, or the outcome of the campaign."""
    prefix = f"order {counters.CAMPAIGNS.value(sim)}: " if sim.params.order_interval else ""
    if not has_verdict(sim):
        number = min(max(1, *[general.campaign.round for general in participating_generals(sim)]), sim.params.m + 1)
        brief = f"round {number} of {sim.params.m + 1}"
        timers = [timer_countdown(one, "round") for one in participating_generals(sim) if sim.is_up(one.id)]
        wait = soonest([Wait(("the round ends in",), timer) for timer in timers if timer])
        texts = status_texts(f"{prefix}{brief}: {_round_action(sim, number)}", wait, f"{prefix}{brief}")
        yield Headline((*texts, brief), "accent", NEWS - 1)
    elif verdict := next((note.data for note in reversed(sim.trace.notes) if isinstance(note.data, Verdict)), None):
        hint = "" if sim.params.order_interval else "; the command “order attack” starts another campaign"
        cause = "g0 gave no order; " if is_order_missing(sim) else ""
        texts = (f"{prefix}{cause}{verdict.outcome}{hint}", verdict.outcome, verdict.outcome.partition(";")[0])
        if verdict.get_tone() != "good":
            texts += ("the campaign failed",)
        yield Headline(texts, verdict.get_tone(), NOW + 1)
