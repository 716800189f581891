"""Describes binary content by its type and size. Nobody can read its Base64, and no search can redact it."""

import re
from collections.abc import Mapping
from typing import Any

from rich import filesize

_DATA_MEMBERS = frozenset(("data", "blob", "raw", "bytes"))  # MCP's images, audio and resources; A2A's files
_TYPE_MEMBERS = ("mimeType", "mediaType", "mime_type", "media_type")
_MIN_UNTYPED_CHARS = 64  # shorter values without a media type may be words or ids
_SAMPLE_CHARS = 200
_BASE64 = re.compile(r"[\w+/\r\n-]+={0,2}", re.ASCII)
_MEDIA_TYPE = re.compile(r"[\w.+-]{1,40}/[\w.+-]{1,80}", re.ASCII)
_DATA_URL = re.compile(r"data:([^;,]*)[^,]{0,100};base64,")


def describe_binary(media_type: object, size: int | None) -> str:
    """Return a text such as `(image/png, 12.3 kB)`."""
    found = _MEDIA_TYPE.match(media_type) if isinstance(media_type, str) else None
    return f"({found[0] if found else 'binary'}, {'size unknown' if size is None else filesize.decimal(size)})"


def binary_members(members: Mapping[str, Any]) -> dict[str, str]:
    """Return a description of each member of a JSON object that holds Base64, by its name."""
    descriptions = {}
    for name in _DATA_MEMBERS.intersection(members):
        data = members[name]
        if not (isinstance(data, str) and _BASE64.fullmatch(data[:_SAMPLE_CHARS])):
            continue
        media_type = next((members[one] for one in _TYPE_MEMBERS if one in members), None)
        if media_type or (name != "data" and len(data) >= _MIN_UNTYPED_CHARS):
            descriptions[name] = describe_binary(media_type, _decoded_size(data))
    return descriptions


def describe_data_url(text: str) -> str:
    """Return a description of `text` if it is a `data:` URL with Base64, or else an empty string."""
    found = _DATA_URL.match(text, 0, _SAMPLE_CHARS)
    if found is None or " " in text:
        return ""
    return describe_binary(found[1], _decoded_size(text[found.end() :]))


def _decoded_size(base64: str) -> int:
    return (len(base64.rstrip("=\r\n")) - base64.count("\n", 0, -1) - base64.count("\r", 0, -2)) * 3 // 4
