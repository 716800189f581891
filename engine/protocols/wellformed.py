"""Validates received messages against the types and bounds that their fields declare:

    class Vote(Message):
        view: Number
        digest: Digest
        replica: Annotated[int, Meta(ge=0, lt=100)]

An agent should validate a message before it hashes it, stores it or uses a field as an index. Checking that the
content makes sense in the protocol is still the agent's job.
"""

from collections.abc import Callable
from typing import Annotated, Any

from msgspec import Meta, MsgspecError, msgpack

Number = Annotated[int, Meta(ge=0, lt=1 << 60)]
"""A non-negative integer, such as a time, a round or a log index."""

Digest = Annotated[bytes, Meta(min_length=32, max_length=32)]


def is_well_formed(message: Any) -> bool:
    """Return whether every field of `message` has its declared type and is within its bounds.

    The check encodes and decodes the message, so a value that could not be sent over a real network is invalid.
    """
    try:
        _decoders[type(message)](_encode(message))
    except MsgspecError, TypeError, ValueError, OverflowError, RecursionError:
        return False
    return True


_encode = msgpack.Encoder().encode


class _Decoders(dict[type[Any], Callable[[bytes], Any]]):
    """A cache of decoders by message class, because every received message needs one."""

    def __missing__(self, kind: type[Any]) -> Callable[[bytes], Any]:
        self[kind] = decode = msgpack.Decoder(kind).decode
        return decode


_decoders = _Decoders()
