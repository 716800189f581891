"""The columns of the Agents pane, and the labels of messages."""

from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column

COLUMNS = (
    Column("service", "service", width=8, help="the services that a member advertises, or that a client uses"),
    Column("incarnation", "incarnation", align="right", width=4, help="the member's incarnation number"),
    Column(
        "live",
        "members",
        align="right",
        width=4,
        help="members that it has not declared dead, with itself",
        is_pinned=True,
        is_activity=True,
    ),
)
MESSAGE_KINDS = (
    MessageKind("ping", "○", "blue"),
    MessageKind("ack", "●", "good"),
    MessageKind("ping-req", "◆", "warn"),
    MessageKind("nack", "✕", "bad"),
    MessageKind("heartbeat", "●", "good"),
    MessageKind("lookup", "·", "dim", quiet=True),
    MessageKind("instances", "·", "dim", quiet=True),
    MessageKind("call", "·", "dim", quiet=True),
    MessageKind("result", "·", "dim", quiet=True),
)
