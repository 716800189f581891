"""The columns of the Agents pane, and the glyphs of messages."""

from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column

COLUMNS = (
    Column("limit", "limit", align="right", width=5, help="a buyer's value or a seller's cost"),
    Column("cash", "cash", align="right", width=5, help="money received minus money paid in this period"),
)

MESSAGE_KINDS = (
    MessageKind("bid", "▲", "blue"),
    MessageKind("ask", "▼", "rose"),
    MessageKind("trade", "◆", "good"),
    MessageKind("cancel", "✕", "warn"),
    MessageKind("quote", "·", "dim", quiet=True),
    MessageKind("fetch", "·", "dim", quiet=True),
    MessageKind("question", "◇"),
    MessageKind("opinion", "○", "violet"),
    MessageKind("answer", "■", "good"),
)
