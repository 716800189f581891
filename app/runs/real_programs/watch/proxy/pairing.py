"""Finds the request to which a reply, a notification or a server's own request belongs."""

from __future__ import annotations

import re
from collections.abc import Hashable
from itertools import count
from typing import TYPE_CHECKING

from engine.base.bounded import Recent
from scenarios.real_programs.proxy.messages import Side

if TYPE_CHECKING:
    from app.runs.real_programs.watch.proxy.observer import Observed

MAX_REQUESTS = 10_000  # remembered for their replies
_INTEGER = re.compile(r"-?[0-9]{1,18}")

Key = tuple[str, Side, int | str]
"""The session, the sender of a request, and its JSON-RPC id or its progress token."""


class RequestTable:
    """The latest requests. A request is open until its reply is seen, it is cancelled, or its HTTP exchange ends."""

    def __init__(self) -> None:
        self._by_id: Recent[Key, Observed] = Recent(MAX_REQUESTS)
        self._by_progress_token: Recent[Key, Observed] = Recent(MAX_REQUESTS)
        self._open: Recent[int, tuple[str, str]] = Recent(MAX_REQUESTS)  # a client's request → session, fingerprint
        self._open_fingerprints: Recent[str, int] = Recent(MAX_REQUESTS)
        self._sessionless: Recent[Hashable, list[int]] = Recent(MAX_REQUESTS)  # overlapping requests, by headers and id
        self._replies_due: Recent[int, int] = Recent(MAX_REQUESTS)  # by request number

    def add(self, session: str, request: Observed) -> None:
        message, summary = request.message, request.summary
        if summary.id is None:
            return
        request = request.with_content("")
        earlier = self._by_id.get((session, request.sender, summary.id))  # Its reply will seem to answer this request.
        self._replies_due.put(message.number, 1 + (self._replies_due.get(earlier.message.number, 0) if earlier else 0))
        self._by_id.put((session, request.sender, summary.id), request)
        if summary.progress_token is not None:
            self._by_progress_token.put((session, request.sender, summary.progress_token), request)
        if request.sender == "client" and not message.is_subscription:
            work = message.work or message.fingerprint
            self._open.put(message.number, (session, work))
            self._open_fingerprints.put(work, message.number)
        if isinstance(request.client, tuple):
            key = request.client, summary.id
            overlapping = [number for number in self._sessionless.get(key, ()) if number in self._open]
            self._sessionless.put(key, [*overlapping, message.number])

    def close(self, number: int) -> None:
        """Record that the request `number` is no longer open."""
        _, fingerprint = self._open.pop(number, ("", ""))
        if self._open_fingerprints.get(fingerprint) == number:
            del self._open_fingerprints[fingerprint]

    def expect_another_reply(self, number: int) -> None:
        """Record that the request `number` may be answered once more, because it was repeated or resumed."""
        if number in self._replies_due:
            self._replies_due[number] += 1

    def count_reply(self, number: int) -> bool:
        """Record a result or an error for the request `number`, and return whether one was still due."""
        if self._replies_due.get(number) == 0:
            return False
        if number in self._replies_due:
            self._replies_due[number] -= 1
        return True

    def with_id(self, session: str, sender: Side, call_id: int | str) -> Observed | None:
        """Return the latest request with `call_id`. Like the official clients, accept `"1"` for 1, and the reverse."""
        request = self._by_id.get((session, sender, call_id))
        if request is None and isinstance(call_id, int):
            return self._by_id.get((session, sender, str(call_id)))
        if request is None and isinstance(call_id, str) and _INTEGER.fullmatch(call_id):
            return self._by_id.get((session, sender, int(call_id)))
        return request

    def sessionless_with_id(self, headers: Hashable, call_id: int | str) -> list[int]:
        """Return the latest request with these `headers` and this id, and those that were open at its start."""
        return self._sessionless.get((headers, call_id), [])

    def with_progress_token(self, session: str, sender: Side, token: int | str) -> Observed | None:
        return self._by_progress_token.get((session, sender, token))

    def latest_open(self, session: str) -> int:
        """Return the number of the client's latest open request in `session`, or 0."""
        return next((number for number in reversed(self._open) if self._open[number][0] == session), 0)

    def unused_fingerprint(self, fingerprint: str, session: str) -> str:
        """Return `fingerprint`, with a suffix if an open request has it that is not in the same `session`.

        Outside a session, a client that gives up closes its connection. An open call is therefore not being retried.
        """

        def is_free(variant: str) -> bool:
            holder = self._open.get(self._open_fingerprints.get(variant, 0))
            return holder is None or (bool(session) and holder[0] == session)

        return next(filter(is_free, (f"{fingerprint}.{number}" if number else fingerprint for number in count())))
