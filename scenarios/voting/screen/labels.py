"""The columns of the Agents pane, the glyphs of messages and the labels of key events."""

from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column

COLUMNS = (
    Column("prefers", "prefers", width=9, help="the voter's true ranking; its state shows any other ballot"),
    Column("votes", "votes", align="right", width=5),
)

MESSAGE_KINDS = (MessageKind("proposal", "◇"), MessageKind("ballot", "■", "good"), MessageKind("result", "◆"))

KEY_EVENTS = {
    "opened": "poll opened",
    "plotted": "strategic vote",
    "cycle": "delegation cycle",
    "decided": "poll decided",
    "lapsed": "no decision",
}
