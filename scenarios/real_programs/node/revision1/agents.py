"""The clients and services of release 0.2.0."""

from typing import Any

from engine.base.duration import SECOND
from scenarios.real_programs.node.client import Client
from scenarios.real_programs.node.generator import MAX_BACKLOG
from scenarios.real_programs.node.protocol import Body, ErrorCode, error_body

REQUIRED_FIELDS = {"read": ("key",), "write": ("key", "value"), "cas": ("key", "from", "to")}


class IndependentClient(Client):
    """A client that sends its own share of the requests, and takes a message without `in_reply_to` as a reply."""

    def ask_for_request_time(self) -> None:
        interval = round(2 * self.rng.uniform() * SECOND * self.params.client_count / self.params.rate)
        self.wait_until(max(self.next_request_at, self.ctx.true_time - MAX_BACKLOG) + interval)

    def on_message(self, sender: int, message: Any) -> None:
        reply = message.read_body()
        if self.call is not None and reply.get("in_reply_to", self.call.number) == self.call.number:
            self.handle_reply(self.call, reply)


def is_reply(body: Body) -> bool:
    """Return whether a service ignores the message `body`."""
    return "in_reply_to" in body


def missing_field_error(request: Body) -> Body | None:
    """Return the reply of a key-value service to a `request` that lacks a field, or None if it has all."""
    missing = [name for name in REQUIRED_FIELDS[request["type"]] if name not in request]
    return (
        error_body(ErrorCode.MALFORMED_REQUEST, f"{request['type']} needs the field {missing[0]}") if missing else None
    )
