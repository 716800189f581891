"""The columns of the Agents pane, and the glyphs of messages."""

from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column

COLUMNS = (
    Column("held", "holds", width=14, help="the amounts that it has been granted", is_activity=True),
    Column("pending", "wants", width=8, help="the request for which it waits", is_pinned=True, is_activity=True),
)

MESSAGE_KINDS = (
    MessageKind("acquire", "▸", "plain"),
    MessageKind("grant", "■", "good"),
    MessageKind("counter-offer", "◆", "accent"),
    MessageKind("accept", "✓", "good"),
    MessageKind("decline", "▽", "warn"),
    MessageKind("deny", "✗", "bad"),
    MessageKind("release", "□", "blue"),
    MessageKind("probe", "●", "violet"),
    MessageKind("expired", "◷", "warn"),
    MessageKind("offer", "◆", "accent"),
    MessageKind("agree", "✓", "good"),
    MessageKind("renew", "·", "dim", quiet=True),
    MessageKind("renewed", "·", "dim", quiet=True),
)
