"""The columns of the Agents pane, and the labels of messages."""

from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column
from scenarios.membership.protocol.params import MembershipParams

COLUMNS = (
    Column("service", "service", width=8, help="the services that a member advertises, or that a client uses"),
    Column("incarnation", "incarnation", align="right", width=4, help="the member's incarnation number"),
    Column(
        "live",
        "members",
        align="right",
        width=4,
        help="members that it has not declared dead, with itself",
        is_pinned=True,
        is_activity=True,
    ),
)


def _has_probes(params: MembershipParams) -> bool:
    return params.detector in ("swim", "lifeguard")


MESSAGE_KINDS = (
    MessageKind("ping", "○", "blue", arrow=_has_probes),
    MessageKind("ack", "●", "good", arrow=_has_probes),
    MessageKind("ping-req", "◆", "warn", arrow=_has_probes, recovery=True),
    MessageKind("nack", "✕", "bad", arrow=False),
    MessageKind("heartbeat", "●", "good", arrow=lambda params: not _has_probes(params)),
    MessageKind("lookup", "·", "dim", quiet=True, priority=4),
    MessageKind("instances", "·", "dim", quiet=True, priority=4),
    MessageKind("call", "·", "dim", quiet=True, priority=2),
    MessageKind("result", "·", "dim", quiet=True, priority=2),
)
