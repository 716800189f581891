"""A protocol as plain data, for `swarmscope protocols`."""

from typing import Any

from engine.declarations.compliance.declaration import FIRST_VERSION, ProtocolSpec
from engine.declarations.compliance.fields import field_types, type_name
from engine.declarations.describe import help_of, kind_of_type
from engine.declarations.labels import label_of_type


def describe_protocol(protocol: ProtocolSpec) -> dict[str, Any]:
    """Return the name, latest version, roles, message kinds and changes of `protocol`."""
    return {
        "name": protocol.name,
        "version": protocol.latest_version,
        "roles": list(protocol.roles),
        "messages": [_describe_kind(protocol, kind) for kind in protocol.routes],
        "changes": [
            {"version": one.version, "kind": kind_of_type(one.kind), "compatible": one.compatible, "help": one.help}
            for one in protocol.changes.values()
        ],
    }


def _describe_kind(protocol: ProtocolSpec, kind: type) -> dict[str, Any]:
    reply = protocol.reply_rule(kind)
    return {
        "kind": kind_of_type(kind),
        "label": label_of_type(kind),
        "help": help_of(kind),
        "since": protocol.changes[kind].version if kind in protocol.changes else FIRST_VERSION,
        "fields": {name: type_name(annotation) for name, annotation in field_types(kind).items()},
        "routes": [{"from": sender, "to": receiver} for sender, receiver in protocol.routes[kind]],
        "answers": [] if reply is None else [kind_of_type(request) for request in reply.requests],
    }
