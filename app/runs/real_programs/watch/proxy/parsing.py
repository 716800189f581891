"""Parses messages as JSON, and says why a strict parser would refuse one. Python's own accepts more than RFC 8259."""

import json
import re
from codecs import BOM_UTF8
from typing import Any, NamedTuple, NoReturn

from engine.base.partial_json import CUT, read_container
from engine.protocols.wire.fields import JsonObject, as_object

_REPLY_START = re.compile(r'\ufeff?\{\s*"(?:jsonrpc|id|result|error)"\s*:')
_REPLY_MEMBER = re.compile(r'"(?:result|error)"\s*:')


class Parsed(NamedTuple):
    """The JSON `value` of a message, or its text if Python cannot parse it."""

    value: Any
    flaw: str = ""
    """Why it is not strict JSON in UTF-8. It quotes nothing that could be a credential."""


class _ConstantError(ValueError):
    """`NaN`, `Infinity` or `-Infinity`."""


def _refuse_constant(name: str) -> NoReturn:
    raise _ConstantError(name)


_parse_strictly = json.JSONDecoder(parse_constant=_refuse_constant).decode


def parse_json(data: bytes) -> Parsed:
    """Return the value in `data` and its flaw."""
    try:
        return Parsed(_parse_strictly(data.decode()))
    except (ValueError, RecursionError) as error:
        flaw = "it starts with a byte order mark" if data.startswith(BOM_UTF8) else _describe(error)
    try:
        return Parsed(json.loads(data), flaw)
    except ValueError, RecursionError:
        return Parsed(data.decode(errors="replace").strip(), flaw)


def recover_reply(text: str) -> JsonObject:
    """Return the readable part of a JSON-RPC reply that is not valid JSON. It is empty if `text` is something else."""
    if not (_REPLY_START.match(text) and '"jsonrpc"' in text and _REPLY_MEMBER.search(text)):
        return {}
    text = text.removeprefix("\ufeff")
    try:
        fields = json.JSONDecoder(strict=False).raw_decode(text)[0]
    except json.JSONDecodeError as error:
        fields = as_object(read_container(text[: error.pos] + CUT))
    except ValueError, RecursionError:
        return {}
    if "method" in fields:
        return {}
    return {"jsonrpc": "2.0", **fields} | ({} if "result" in fields or "error" in fields else {"result": {}})


def _describe(error: Exception) -> str:
    if isinstance(error, _ConstantError):
        return f"it contains {error}, which JSON does not allow"
    if isinstance(error, UnicodeDecodeError):
        return f"the byte 0x{error.object[error.start]:02x} at offset {error.start} is not UTF-8"
    if isinstance(error, json.JSONDecodeError):
        return f"it has a syntax error at offset {error.pos} ({error.msg.removesuffix(' at').lower()})"
    return ""  # valid JSON that exceeds Python's limits on nesting or on digits
