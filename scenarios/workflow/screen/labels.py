"""The columns of the Agents pane, and the glyphs of messages."""

from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column

COLUMNS = (
    Column("execution", "execution", width=6, help="the execution that its task belongs to", is_activity=True),
    Column("done", "done", align="right", width=5, help="tasks completed"),
)
MESSAGE_KINDS = (
    MessageKind("assign", "◇", "blue"),
    MessageKind("call", "▸", "violet"),
    MessageKind("response", "◂", "violet"),
    MessageKind("result", "✓", "good"),
    MessageKind("request-vote", "?", "blue"),
    MessageKind("vote", "●", "good"),
    MessageKind("heartbeat", "·", "dim", quiet=True),
    MessageKind("ping", "·", "dim", quiet=True),
)
