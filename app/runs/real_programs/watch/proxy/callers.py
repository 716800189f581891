"""Tells apart and names the MCP clients that make calls through one proxy."""

from collections.abc import Hashable

from engine.base.bounded import Recent
from engine.protocols.wire.fields import JsonObject, as_object, as_text
from engine.protocols.wire.mcp import CLIENT_INFO_KEY

MAX_CLIENTS = 1_000
MAX_NAME_CHARS = 40


class Callers:
    """A client names itself in `initialize`, or in every request. Its second session is `NAME#2`.

    A `client` is a session, or else the headers that tell clients apart.
    """

    def __init__(self) -> None:
        self._names: Recent[Hashable, str] = Recent(MAX_CLIENTS)  # empty if several clients share the headers
        self._sessions: Recent[str, int] = Recent(MAX_CLIENTS)  # their number, by name
        self._owners: Recent[Hashable, Hashable] = Recent(MAX_CLIENTS)  # a session → its client's name and headers

    def name_of(self, client: Hashable, params: JsonObject) -> str:
        """Return the name of the `client` that sends the redacted `params`, or an empty string."""
        info = params.get("clientInfo") or as_object(params.get("_meta")).get(CLIENT_INFO_KEY)
        if not (name := as_text(as_object(info).get("name"))[:MAX_NAME_CHARS].replace("#", "")):
            return self._names.use(client) or ""
        self._names.put(client, name if self._names.get(client, name) == name else "")
        earlier = self._sessions.get(name, 0) if "clientInfo" in params else 0
        return f"{name}#{earlier + 1}" if earlier else name

    def is_shared(self, client: Hashable) -> bool:
        """Return whether clients of different names have sent the headers `client`."""
        return self._names.get(client) == ""

    def owner_of(self, client: Hashable) -> Hashable:
        """Return a value that is equal for all sessions of one client."""
        return self._owners.use(client) or client

    def add_session(self, session: str, caller: str, headers: Hashable) -> None:
        """Record that the server has given `session` to the client named `caller`, which sent `headers`."""
        name = caller.partition("#")[0]
        self._owners.put(session, (name, headers))
        if caller and self._names.is_new(session, caller):
            self._sessions.put(name, self._sessions.get(name, 0) + 1)
