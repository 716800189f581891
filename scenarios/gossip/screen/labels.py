"""The columns of the Agents pane, and the labels of messages and key events."""

from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column
from scenarios.gossip.protocol.stopping import stop_rule

COLUMNS = (
    Column("facts", "updates", align="right", width=7, help="number of updates stored, one per key"),
    Column(
        "hot",
        "hot",
        align="right",
        width=3,
        help="hot rumours that it is spreading",
        is_secondary=True,
        is_activity=True,
    ),
    Column("heard", "received at", align="right", width=7, help="when it received the update shown", is_secondary=True),
    Column("known", "peers", align="right", width=5, help="agents in its partial view", is_secondary=True),
    Column(
        "doubts",
        "avoided by",
        align="right",
        width=6,
        help="number of agents that distrust and avoid it",
        is_secondary=True,
    ),
    Column("offers", "offers", width=8, help="the capability that it advertises", is_secondary=True),
    Column("version", "update", width=6, help="its version of the update that the views follow", is_pinned=True),
)
MESSAGE_KINDS = (
    MessageKind("push", "▸", arrow=lambda params: params.mode != "pull" and "an agent > a peer"),
    MessageKind("pull", "◇", "good", arrow=lambda params: params.mode == "pull" and "an agent > a peer"),
    MessageKind("answer", "◂", "violet", arrow=lambda params: params.mode != "push"),
    MessageKind(
        "feedback",
        "·",
        "dim",
        arrow=lambda params: params.protocol == "rumour" and stop_rule(params).has_feedback and "an agent < a peer",
    ),
    MessageKind("hello", "△", "blue", arrow=False),
    MessageKind("welcome", "▽", "blue", arrow=False),
)
KEY_EVENTS = {
    "rumour": "published",
    "half-know": "half informed",
    "all-know": "all informed",
    "all-have-version": "all informed",
    "agreed": "converged",
    "cold": "rumour died out",
    "deleted-everywhere": "deletion complete",
    "first-distrust": "peer distrusted",
}
