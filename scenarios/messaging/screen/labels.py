"""The columns of the Agents pane, and the labels of messages and key events."""

from collections.abc import Callable

from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column
from scenarios.messaging.protocol.params import MessagingParams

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


def _first_hop(params: MessagingParams) -> str | bool:
    if params.steps:
        return "endpoint > splitter"
    if params.pattern in ("queue", "pubsub"):
        return "endpoint > broker"
    return params.pattern != "request" and "endpoint > endpoint"


def _shows_acks(params: MessagingParams) -> bool:
    """Return whether the diagram has room for batches and acks, because the pattern has no other steps."""
    return not params.steps and params.pattern not in ("request", "queue")


def _only_for(pattern: str, arrow: str | bool = True) -> Callable[[MessagingParams], str | bool]:
    return lambda params: params.pattern == pattern and not params.steps and arrow


_STAGES = ("splitter > router", "router > translator", "translator > aggregator", "aggregator > endpoint")
MESSAGE_KINDS = (
    MessageKind("letter", "▸", arrow=_first_hop),  # ◆ is taken by brokers
    *[MessageKind("letter", arrow=arrow, priority=1) for arrow in (*_STAGES, _only_for("pubsub", "endpoint < broker"))],
    MessageKind("bundle", "■", "violet", arrow=lambda params: _shows_acks(params) and params.batch > 1),
    MessageKind("receipt", "◂", "good", arrow=lambda params: _shows_acks(params) and params.delivery != "at-most-once"),
    MessageKind("question", "◇", "good", arrow=_only_for("request")),
    MessageKind("answer", "●", "warn", arrow=_only_for("request")),
    MessageKind("who-knows", "△", "rose", arrow=_only_for("request"), priority=3),
    MessageKind("i-know", "▲", "plain", arrow=_only_for("request"), priority=3),
    MessageKind("task", "□", "violet", arrow=_only_for("queue")),
    MessageKind("done", "✓", "blue", arrow=_only_for("queue")),
)
KEY_EVENTS = {
    "ran-again": "task repeated",
    "given-up": "dead letter",
    "redelivered": "task requeued",
    "full": "queue full",
}
