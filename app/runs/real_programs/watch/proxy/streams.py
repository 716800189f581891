"""Connects the event streams of the HTTP proxy with the later requests that continue them."""

from collections.abc import Hashable
from urllib.parse import parse_qsl, urlsplit

from app.runs.real_programs.watch.proxy.observer import Observed
from engine.base.bounded import Recent

MAX_ENTRIES = 10_000  # of each table


class StreamTable:
    """The points at which clients can resume the streams of their calls, and the sessions of MCP's old transport."""

    def __init__(self) -> None:
        self._calls: Recent[Hashable, Observed] = Recent(MAX_ENTRIES)
        self._carriers: Recent[int, int] = Recent(MAX_ENTRIES)  # a call → the request whose response has its events
        self._endpoints: Recent[Hashable, str] = Recent(MAX_ENTRIES)

    def add_event(self, session: str, event_id: str, call: Observed) -> None:
        """Record that an MCP client can resume `call` with the header `Last-Event-ID: event_id`."""
        self._calls.put((session, event_id), call)

    def add_task(self, task_id: str, call: Observed) -> None:
        """Record that an A2A client can resume `call` by subscribing to the task."""
        self._calls.put(task_id, call)

    def resume(self, request: Observed, session: str, last_event_id: str) -> Observed | None:
        """Return the call that `request` resumes, if there is one. Its events now come in the response to `request`."""
        if request.summary.operation == "SubscribeToTask":
            return self._calls.get(request.summary.task_id)
        if request.summary.id is not None or not (call := self._calls.get((session, last_event_id))):
            return None
        self._carriers.put(call.message.number, request.message.number)
        return call

    def is_carrier(self, request: Observed, call: Observed) -> bool:
        """Return whether the response to `request` is the latest stream of `call`."""
        return self._carriers.get(call.message.number, call.message.number) == request.message.number

    def add_endpoint(self, url: str) -> str:
        """Record the `url` to which a client of the HTTP+SSE transport will post, and return its session."""
        self._endpoints.put(_endpoint_key(url), url)
        return url

    def session_at(self, target: str) -> str:
        """Return the HTTP+SSE session to which a request for `target` belongs, or an empty string."""
        return self._endpoints.get(_endpoint_key(target), "") if self._endpoints else ""


def _endpoint_key(url: str) -> Hashable:
    """Return the query of `url`, or else its last path segment. These identify a session even in a relative URL."""
    try:
        parts = urlsplit(url)
    except ValueError:
        return url
    return tuple(parse_qsl(parts.query)) or parts.path.rstrip("/").rpartition("/")[2]
