"""The columns of the Agents pane, and the labels of messages and key events."""

from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column

COLUMNS = (
    Column("begun", "sent", align="right", width=6, help="messages that it has created"),
    Column(
        "open",
        "unacked",
        align="right",
        width=5,
        help="unacked messages; for a broker, also its queued tasks",
        is_pinned=True,
    ),
    Column("had", "received", align="right", width=5, help="distinct messages that it has received"),
    Column("dead", "dead letters", align="right", width=5, help="messages that it has dead-lettered"),
)
MESSAGE_KINDS = MessageKind("letter", "▸"), MessageKind("receipt", "◂", "good")  # ◆ is taken by brokers
KEY_EVENTS = {
    "ran-again": "task repeated",
    "given-up": "dead letter",
    "redelivered": "task requeued",
    "full": "queue full",
}
