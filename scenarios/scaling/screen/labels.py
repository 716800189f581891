"""The columns of the Agents pane, the glyphs of messages and the labels of key events."""

from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column

COLUMNS = (
    Column("tasks", "tasks", align="right", width=5, help="assigned or open tasks", is_activity=True),
    Column("done", "done", align="right", width=6, help="tasks done", is_secondary=True),
    Column("busy", "busy", align="right", width=4, help="reported utilization", is_secondary=True, is_activity=True),
    Column(
        "suspicion",
        "suspicion",
        align="right",
        width=6,
        help="suspicion level: φ, or the share of the timeout",
        is_secondary=True,
    ),
    Column(
        "pace",
        "pace",
        align="right",
        width=6,
        help="recent task duration relative to the expected one",
        is_secondary=True,
    ),
    Column("team", "team", width=7, help="the lead of its team", is_secondary=True),
    Column("detector", "detector", width=9, help="whether its manager has noticed that it stopped", is_pinned=True),
)
MESSAGE_KINDS = (
    MessageKind("submit", "▸", priority=2),
    MessageKind("assign", "◇", "blue", arrow="coordinator > lead"),
    MessageKind("result", "✓", "good", arrow="coordinator < lead"),
    MessageKind("heartbeat", "·", "dim", quiet=True, arrow="coordinator < lead", priority=2),
    MessageKind(
        "assign", arrow=lambda params: "lead > worker" if params.teams > 1 else "coordinator > worker", priority=1
    ),
    MessageKind("result", priority=1),
    MessageKind("heartbeat", priority=2),
    MessageKind("hello", tone="blue", priority=4, recovery=True),
    MessageKind("retire", tone="plain", priority=4, recovery=True),
    MessageKind("accepted", "·", "dim", quiet=True, arrow=False),
)
KEY_EVENTS = {
    "degraded": "load shedding",
    "relieved": "shedding ended",
    "closed": "arrivals ended",
    "grows": "scale up",
    "shrinks": "scale down",
    "dead": "declared dead",
    "ejected": "worker ejected",
}
