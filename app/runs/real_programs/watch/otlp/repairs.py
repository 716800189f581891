"""Replaces the values in an export request that protobuf would refuse, so that one of them does not lose a batch.

JavaScript's SDK cuts a string at its length limit even inside an emoji, which leaves half of a surrogate pair.
"""

import json
import re
from typing import Any

from google.protobuf import json_format
from google.protobuf.message import DecodeError
from opentelemetry.proto.common.v1.common_pb2 import AnyValue

REPLACEMENT = "\ufffd"

_SURROGATE = re.compile("[\ud800-\udfff]")
_ENCODED_SURROGATE = re.compile(rb"\xed[\xa0-\xbf][\x80-\xbf]")  # as long as the replacement character
_SCALARS = frozenset(("stringValue", "boolValue", "intValue", "doubleValue", "bytesValue"))
_VARINT, _LENGTH_DELIMITED = 0, 2  # wire types
_FIXED_BYTES = {1: 8, 5: 4}  # by wire type
_MAX_VARINT_BITS = 70


def repair_members(members: dict[str, Any]) -> dict[str, Any]:
    """Return a JSON object without lone surrogates. An attribute's value that does not fit its type becomes text."""
    members = {_repair_text(name): _repair_text(one) for name, one in members.items()}
    if scalars := _SCALARS.intersection(members):
        try:
            json_format.ParseDict(members, AnyValue(), ignore_unknown_fields=True)
        except json_format.ParseError, ValueError, TypeError, OverflowError:
            value = members[min(scalars)]
            return {"stringValue": value if isinstance(value, str) else json.dumps(value)}
    return members


def repair_strings(data: bytearray, descriptor: Any, position: int, end: int) -> None:
    """Overwrite invalid UTF-8 in the strings of the protobuf message `data[position:end]`. Raise DecodeError."""
    while position < end:
        tag, position = _read_varint(data, position)
        field, wire_type = descriptor.fields_by_number.get(tag >> 3), tag & 7
        if wire_type == _VARINT:
            _, position = _read_varint(data, position)
        elif wire_type in _FIXED_BYTES:
            position += _FIXED_BYTES[wire_type]
        elif wire_type == _LENGTH_DELIMITED:
            length, start = _read_varint(data, position)
            position = min(start + length, end)
            if field is not None and field.type == field.TYPE_MESSAGE:
                repair_strings(data, field.message_type, start, position)
            elif field is not None and field.type == field.TYPE_STRING:
                data[start:position] = _as_utf8(bytes(data[start:position]))
        else:
            raise DecodeError


def _repair_text(value: Any) -> Any:
    return _SURROGATE.sub(REPLACEMENT, value) if isinstance(value, str) else value


def _as_utf8(string: bytes) -> bytes:
    """Return valid UTF-8 of the same length, so that the enclosing messages keep theirs."""
    text = _ENCODED_SURROGATE.sub(REPLACEMENT.encode(), string).decode(errors="surrogateescape")
    return text.encode(errors="replace")


def _read_varint(data: bytearray, position: int) -> tuple[int, int]:
    """Return the number at `position`, and the position after it."""
    value = 0
    for shift, index in zip(range(0, _MAX_VARINT_BITS, 7), range(position, len(data)), strict=False):
        value |= (data[index] & 0x7F) << shift
        if data[index] < 0x80:
            return value, index + 1
    raise DecodeError
