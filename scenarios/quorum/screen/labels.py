"""The columns of the Agents pane, and the labels of messages and key events."""

from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column

COLUMNS = (
    Column(
        "activity",
        "activity",
        width=14,
        help="a client's last result, or the hints that a node keeps",
        is_pinned=True,
        is_activity=True,
    ),
)
MESSAGE_KINDS = (
    MessageKind("write", "■", "accent"),
    MessageKind("write-ack", "✓", "good"),
    MessageKind("read", "▸", "plain"),
    MessageKind("read-reply", "◂", "blue"),
    MessageKind("read-repair", "◆", "warn", arrow=lambda params: params.read_repair, recovery=True),
    MessageKind("handoff", "▲", "violet", arrow=lambda params: params.sloppy, priority=3, recovery=True),
    MessageKind("handoff-ack", "△", "violet", arrow=False),
    MessageKind("sync-root", "·", "dim", quiet=True),
    MessageKind("sync-branches", "·", "dim", quiet=True, arrow=False),
    MessageKind("sync-keys", "●", "rose", priority=4, recovery=True),
    MessageKind("sync-reply", "○", "rose", arrow=False),
)
KEY_EVENTS = {"timed-out": "no quorum", "conflict": "siblings"}
