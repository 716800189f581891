"""The columns of the Agents pane, and the glyphs of messages."""

from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column

COLUMNS = (
    Column("busy", "busy", align="right", width=4, help="share of the time that it has been busy", is_activity=True),
    Column("speed", "speed", align="right", width=5, help="work per second"),
    Column("price", "price", align="right", width=5, help="cost of a busy second"),
    Column("capabilities", "capabilities", width=8, help="its capabilities"),
)

MESSAGE_KINDS = (
    MessageKind("assign", "◇", "blue"),
    MessageKind("result", "✓", "good"),
    MessageKind("cancel", "■", "warn"),
    MessageKind("heartbeat", "·", "dim", quiet=True),
)
