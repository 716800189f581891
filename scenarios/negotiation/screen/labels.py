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
    MessageKind("counter-offer", "◆", "accent", priority=3, recovery=True),
    MessageKind("deny", "✗", "bad", recovery=True),
    MessageKind("renew", "·", "dim", quiet=True, priority=3),
    MessageKind("release", "□", "blue", priority=1),
    MessageKind("probe", "●", "violet", priority=4, recovery=True),
    MessageKind("offer", "◆", "accent", arrow="a bargainer > the other"),
    MessageKind("agree", "✓", "good"),
    MessageKind("accept", "✓", "good", arrow=False),
    MessageKind("decline", "▽", "warn", arrow=False),
    MessageKind("expired", "◷", "warn", arrow=False),
    MessageKind("renewed", "·", "dim", quiet=True, arrow=False),
)
