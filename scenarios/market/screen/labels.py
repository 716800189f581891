"""The columns of the Agents pane, and the glyphs of messages."""

from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column

COLUMNS = (
    Column("limit", "limit", align="right", width=5, help="a buyer's value or a seller's cost"),
    Column("cash", "cash", align="right", width=5, help="money received minus money paid in this period"),
)

MESSAGE_KINDS = (
    MessageKind("bid", "▲", "blue", arrow="traders > maker"),
    MessageKind("ask", "▼", "rose"),
    MessageKind("trade", "◆", "good"),
    MessageKind("cancel", "✕", "warn", arrow=False),
    MessageKind("quote", "·", "dim", quiet=True, arrow=False),
    MessageKind("fetch", "·", "dim", quiet=True, arrow=False),
    MessageKind("question", "◇"),
    MessageKind("opinion", "○", "violet", priority=2),
    MessageKind("answer", "■", "good"),
    MessageKind("verdict", priority=2),
)
