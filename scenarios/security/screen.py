"""The main view and the agent rows of the security scenario."""

from engine.base.duration import seconds
from engine.base.plural import noun_for, plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import Matrix, MatrixCell, MessageKind, StageView, Tree, TreeNode, Words, at_least
from engine.base.viewdata.panes import AgentRow, Column
from engine.declarations.agent import Agent
from engine.declarations.decorators import one_of
from engine.views.rows import row_of
from scenarios.common.fault_bound import bound_warning, byzantine_agents
from scenarios.security.checks.adversary import CompromisedBroker, adversary_of
from scenarios.security.commentary.stories import AttackStory
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.authority import Authority
from scenarios.security.protocol.client import Client
from scenarios.security.protocol.params import DEFENCES
from scenarios.security.protocol.party import Party, x_of
from scenarios.security.protocol.principal import Principal
from scenarios.security.protocol.worker import Worker
from scenarios.security.queries import counters
from scenarios.security.queries.cluster import auditor_of, computed_totals, parties_of
from scenarios.security.queries.evidence import Case, evidence_of, known_shares, learned_inputs
from scenarios.security.queries.run import SecurityRun

MAIN_VIEW_HEIGHT = at_least(12)  # the summary of the attack
Lines = list[tuple[str, Tone]]

MAX_LISTED = 6  # logs, and learned inputs
CHECK_NAMES = ("encryption", "signature", "replay", "access")  # in the order of `DEFENCES`

ENCRYPTED = MatrixCell("■", "encrypted", "good")
PLAINTEXT = MatrixCell("□", "plaintext", "warn")
INTERNAL = MatrixCell("·", "not sent", "dim")
INTERFERENCE = {
    "overheard": MatrixCell("◉", "overheard", "bad"),
    "intercepted": MatrixCell("◉", "intercepted", "violet"),
    "replayed": MatrixCell("↶", "replayed", "violet"),
    "altered": MatrixCell("✎", "altered", "violet"),
    "forged": MatrixCell("!", "forged", "violet"),
}
PASSED = MatrixCell("✓", "passed", "good")
FAILED = MatrixCell("✗", "failed", "warn")
DISABLED = MatrixCell("○", "off", "dim")
SKIPPED = MatrixCell(" ", "not reached", "dim")

SHARE_LEGEND = (
    MatrixCell("·", "missing", "dim"),
    MatrixCell("■", "held", "good"),
    MatrixCell("◉", "known to adversary", "bad"),
)

COLUMNS = (Column("log", "log", align="right", width=4, help="entries in the agent's audit log"),)

MESSAGE_KINDS = (
    MessageKind("handshake", "◇", "blue", arrow="client party > broker", priority=3, recovery=True),
    MessageKind("call", "▶", "accent", arrow="client party > broker"),
    MessageKind("call", arrow="broker > worker party"),
    MessageKind("response", "■", "good", arrow="broker < worker party", priority=2),
    MessageKind("response", arrow="client party < broker", priority=1),
    MessageKind("nack", "✕", "bad", arrow=False),
    MessageKind("revocation-list", "⊘", "warn", quiet=True, arrow=False),
    MessageKind("audit-request", "·", "dim", quiet=True, arrow=False),
    MessageKind("audit-reply", "·", "dim", quiet=True, arrow=False),
)


def main_view(sim: SecurityRun) -> StageView:
    """Return the newest decisions with the checks behind them, or who holds which shares."""
    if sim.params.mode == "mpc":
        byzantine = len(byzantine_agents(sim, parties_of(sim)))
        warning = bound_warning(byzantine, "party", sim.params.threshold, "security", symbol="t")
        parts = _share_matrix(sim), _mpc_summary(sim)
        return StageView("Secret sharing", parts, height=MAIN_VIEW_HEIGHT, warning=warning)
    nodes = tuple([_node(sim, case) for case in reversed(evidence_of(sim).cases)])
    names = [
        name if getattr(sim.params, defence) else f"{name} ({DISABLED.glyph} off)"
        for name, defence in zip(CHECK_NAMES, DEFENCES, strict=True)
    ]
    tree = Tree("Newest first", nodes, ("in transit", "", "decision"), mark_names=tuple(names))
    return StageView("The four checks of each request", (tree, _summary(sim)), height=MAIN_VIEW_HEIGHT)


# Decisions


def _key(sim: SecurityRun, case: Case) -> str:
    return f"entry {case.entry} of {sim.names[case.agent]}"


def _node(sim: SecurityRun, case: Case) -> TreeNode:
    decision = case.decision
    outcome, tone = _outcome(case)
    if case.agent == m.AUTHORITY:
        label = f"authority revokes {sim.name_of(decision.subject)}"
        return TreeNode(_key(sim, case), label, INTERNAL, outcome="revoked", tone="accent", agent=case.agent)
    label = f"{sim.name_of(decision.subject)}→{sim.names[case.agent]} {decision.action}"
    story = sim.fault_log.stories.current
    if isinstance(story, AttackStory) and case == story.case:
        label += " ◀"
    owner = decision.subject if 0 <= decision.subject < len(sim.agents) else case.agent
    return TreeNode(_key(sim, case), label, _transit(sim, case), _checks(sim, case), outcome, tone, agent=owner)


def _transit(sim: SecurityRun, case: Case) -> MatrixCell:
    if case.interference is not None:
        return INTERFERENCE[case.interference]
    return ENCRYPTED if sim.params.encryption else PLAINTEXT


def _checks(sim: SecurityRun, case: Case) -> tuple[MatrixCell, ...]:
    """Return the result of each of the four checks."""
    marks: list[MatrixCell] = []
    for defence in DEFENCES:
        if defence == case.decision.failed:
            marks.append(FAILED)
        elif not getattr(sim.params, defence):
            marks.append(DISABLED)
        else:
            marks.append(SKIPPED if FAILED in marks else PASSED)
    return tuple(marks)


def _outcome(case: Case) -> tuple[str, Tone]:
    if case.decision.failed:
        return f"✗ {case.decision.reason}", "warn"
    if case.is_forged:
        return "! forgery accepted", "bad"
    if case.is_repeat:
        return "! accepted again", "bad"
    return ("! beyond its role", "bad") if case.exceeds_role else ("✓ accepted", "good")


def _summary(sim: SecurityRun) -> Words:
    """Return the defences, what the adversary has read, and the state of the audit."""
    lines: Lines = []
    for defence in DEFENCES:
        name = defence.replace("_", " ")
        lines.append((f"✓ {name}", "good") if getattr(sim.params, defence) else (f"○ {name} is off", "warn"))
    lines += [("", "plain"), ("The adversary has read", "dim")]
    lines += [(f"◉ {text}", "bad") for text in reversed(evidence_of(sim).overheard)] or [("nothing", "good")]
    lines += [("", "plain"), ("Audit logs: entries, root hash", "dim")]
    owners = [agent for agent in sim.agents if isinstance(agent, Principal) and agent.log.size]
    for owner in owners[:MAX_LISTED]:
        status, tone = _audit_status(sim, owner)
        lines.append((f"{owner.name} {owner.log.size} {owner.log.root().hex()[:6]} {status}", tone))
    return Words(f"Attack: {adversary_of(sim).attack}", tuple(lines))


def _audit_status(sim: SecurityRun, owner: Principal) -> tuple[str, Tone]:
    if counters.ALARMS_ABOUT.per(owner.id).value(sim):
        return "✗ tampered", "bad"
    return f"✓ {auditor_of(sim).head_of(owner.id).size} audited", "plain"


def _find_case(sim: SecurityRun, key: str) -> Case | None:
    return next((case for case in evidence_of(sim).cases if _key(sim, case) == key), None)


def item_event(sim: SecurityRun, key: str) -> int:
    """Return the index of the event that wrote the audit entry `key`, or 0."""
    case = _find_case(sim, key)
    return 0 if case is None else case.event


def detail(sim: SecurityRun, key: str) -> Words | None:
    """Return the checks of the selected decision, and its inclusion proof."""
    case = _find_case(sim, key)
    if case is None:
        return None
    decision = case.decision
    lines: Lines = [(f"{seconds(case.time):.3f}s: {decision.action}, {sim.name_of(decision.subject)}", "plain")]
    lines.append(_outcome(case))
    if not decision.failed:
        lines.append((f"right: {decision.reason}", "plain"))
    if case.agent != m.AUTHORITY:
        marks = zip(DEFENCES, _checks(sim, case), strict=True)
        lines += [(f"{mark.glyph} {defence}: {mark.meaning}", mark.tone) for defence, mark in marks]
    log = one_of(Principal, sim, case.agent).log
    if log.first <= case.entry < log.size:
        proof = " ".join([node.hex()[:6] for node in log.inclusion_proof(case.entry)]) or "empty"
        lines.append((f"inclusion proof for the root {log.root().hex()[:6]}: {proof}", "dim"))
    return Words(key, tuple(lines))


# The secret computation


def _share_matrix(sim: SecurityRun) -> Matrix:
    """Return a row for each party, with its share of each party's secret and of the totals."""
    parties, known = parties_of(sim), known_shares(sim)
    rows = []
    for holder in parties:
        x = x_of(holder.id)
        cells = [2 if x in known.get(dealer.id, ()) else int(dealer.id in holder.shares) for dealer in parties]
        rows.append(bytes([*cells, holder.id in holder.totals]))
    names = tuple([party.name for party in parties])
    ids = tuple([party.id for party in parties])
    return Matrix("Shares", names, (*names, "sum"), tuple(rows), SHARE_LEGEND, row_ids=ids)


def _mpc_summary(sim: SecurityRun) -> Words:
    threshold, totals = sim.params.threshold, computed_totals(sim)
    lines: Lines = [(f"An input needs {threshold + 1} shares.", "plain")]
    if totals is None:
        lines.append(("No result yet", "dim"))
    else:
        lines += [(f"✓ sum {totals[0]:,}", "good"), (f"✓ {totals[1]} of {sim.params.parties} vote yes", "good")]
    learned = list(learned_inputs(sim).items())
    lines.append(("The adversary knows", "dim"))
    lines += [(f"◉ {sim.names[party]} has {number:,}", "bad") for party, number in learned[:MAX_LISTED]]
    if not learned:
        lines.append(("no input", "good"))
    return Words(f"Threshold t = {threshold}", tuple(lines))


# Other panes


def agent_row(sim: SecurityRun, agent: Agent) -> AgentRow:
    """Return the row of `agent` in the Agents pane."""
    if isinstance(agent, CompromisedBroker) and agent.attack != "none":
        return row_of(sim, agent, agent.attack, tone="violet")
    state, category = _state(agent)
    return row_of(sim, agent, state, {"log": agent.log.size if isinstance(agent, Principal) else ""}, category=category)


def _state(agent: Agent) -> tuple[str, str]:
    """Return the `state` and `category` of the agent's row."""
    match agent:
        case Client():
            return agent.access_role, ""
        case Worker():
            return plural(len(agent.records), "record"), noun_for(len(agent.records), "record")
        case Party() if agent.is_done:
            return ("no result", "") if agent.result is None else (f"sum {agent.result[0]}", "sum")
        case Party():
            return ("sharing" if agent.id in agent.members else "idle"), ""
        case Authority():
            return f"{sum(agent.serials.values())} revoked", "revoked"
        case CompromisedBroker():
            return "relaying", ""
    return "auditing", ""
