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
    MessageKind("read", "▸", "plain"),
    MessageKind("read-reply", "◂", "blue"),
    MessageKind("write", "■", "accent"),
    MessageKind("write-ack", "✓", "good"),
    MessageKind("read-repair", "◆", "warn"),
    MessageKind("handoff", "▲", "violet"),
    MessageKind("handoff-ack", "△", "violet"),
    MessageKind("sync-keys", "●", "rose"),
    MessageKind("sync-reply", "○", "rose"),
    MessageKind("sync-root", "·", "dim", quiet=True),
    MessageKind("sync-branches", "·", "dim", quiet=True),
)
KEY_EVENTS = {"timed-out": "no quorum", "conflict": "siblings"}
