"""Recognizes the requests in which one client asks for the same work, and the rounds of one call."""

import hashlib
import json
import secrets
from collections.abc import Hashable
from typing import Any, NamedTuple

from engine.base.bounded import Recent
from engine.protocols.wire import WireSummary
from engine.protocols.wire.fields import as_object
from engine.protocols.wire.mcp import CLIENT_INFO_KEY

MAX_ROUNDS = 10_000  # that wait for an answer
ROUND_PARAMS = ("requestState", "inputResponses")  # MCP 2026-07-28, Multi Round-Trip Requests

# `json.dumps` would build an encoder for each message.
_to_sorted_json = json.JSONEncoder(sort_keys=True).encode


class Fingerprints(NamedTuple):
    """The fields of `Message` with these names."""

    fingerprint: str = ""
    signature: str = ""
    work: str = ""
    continues: int = 0


class Fingerprinter:
    """Hashes requests with a key that is never recorded, so that arguments cannot be guessed from the result."""

    def __init__(self) -> None:
        self._key = secrets.token_bytes(16)
        self._rounds: Recent[int, tuple[str, int]] = Recent(MAX_ROUNDS)  # request → its call's hash, its first round
        self._questions: Recent[str, list[int]] = Recent(MAX_ROUNDS)  # the first rounds, by call and request state
        self._answers: Recent[int, tuple[str, int]] = Recent(MAX_ROUNDS)  # a later round → its key there, the first

    def of_request(self, number: int, summary: WireSummary, value: Any, client: Hashable) -> Fingerprints:
        """Return the fingerprints of the request `value`, which `client` sends."""
        params = as_object(as_object(value).get("params"))
        sender = client, as_object(params.get("_meta")).get(CLIENT_INFO_KEY)
        if summary.message_id:
            message = as_object((params or as_object(value)).get("message"))
            content = [message.get("parts", message.get("content")), message.get("taskId"), message.get("contextId")]
            return Fingerprints(self.hash(summary.message_id, sender), work=self.hash(content, sender))
        if summary.tool:
            call = self.hash(summary.tool, params.get("arguments") or {}, sender)
        else:
            arguments = {name: one for name, one in params.items() if name not in ("_meta", *ROUND_PARAMS)}
            call = self.hash(summary.method, value if summary.id is None else arguments, sender)
        first_round = 0
        if any(name in params for name in ROUND_PARAMS):
            key = self.hash(call, params.get("requestState"))
            if waiting := self._questions.get(key):
                first_round = waiting.pop(0)
                self._answers.put(number, (key, first_round))
        self._rounds.put(number, (call, first_round or number))
        return Fingerprints(*((call, "") if summary.tool else ("", call)), continues=first_round)

    def expect_round(self, request: int, state: Any) -> None:
        """Record that the reply to `request` asks for another round, which must have this `requestState`."""
        if request in self._rounds:
            call, first_round = self._rounds.pop(request)
            key = self.hash(call, state)
            self._questions.put(key, [*self._questions.get(key, [])[-MAX_ROUNDS:], first_round])

    def repeat_round(self, request: int) -> None:
        """Expect the answers in `request` again, if it is a later round of a call."""
        if request in self._answers:
            key, first_round = self._answers.pop(request)
            self._questions.put(key, [first_round, *self._questions.get(key, [])])

    def hash(self, *values: Any) -> str:
        """Return a short text that is equal for equal JSON `values`. It is empty if they are nested too deeply."""
        try:
            text = _to_sorted_json(values)
        except RecursionError:
            return ""
        return hashlib.blake2b(text.encode(), digest_size=8, key=self._key).hexdigest()
