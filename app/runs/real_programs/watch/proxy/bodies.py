"""Reads and parses the bodies of HTTP messages, within the size limit."""

import zlib
from collections.abc import Mapping

import aiohttp

from app.base.config.watch_limits import MAX_MESSAGE_BYTES
from app.runs.real_programs.watch.proxy.parsing import Parsed, parse_json
from app.runs.real_programs.watch.redaction.binary import describe_binary

SAMPLE_CHARS = 4_000
MAX_INVALID_SHARE = 0.1


async def read_up_to_limit(content: aiohttp.StreamReader) -> bytes:
    """Read a body to its end, or until it exceeds `MAX_MESSAGE_BYTES`."""
    body = bytearray()
    while len(body) <= MAX_MESSAGE_BYTES and (chunk := await content.readany()):
        body += chunk
    return bytes(body)


def parse_body(body: bytes, headers: Mapping[str, str]) -> Parsed:
    """Parse a body. The value is None if it is empty or cannot be decompressed.

    The value of binary content is its type and size.
    """
    if headers.get("Content-Encoding", "identity") != "identity":
        try:
            body = zlib.decompressobj(zlib.MAX_WBITS | 32).decompress(body, MAX_MESSAGE_BYTES)  # gzip or zlib
        except zlib.error:
            return Parsed(None)
    value, flaw = parse_json(body) if body else Parsed(None)
    if isinstance(value, str) and _is_binary(value):
        value = describe_binary(headers.get("Content-Type"), len(body))
    return Parsed(value, flaw)


def describe_unread(response: aiohttp.ClientResponse) -> str | None:
    """Return the type and size of a body that is passed on without being read, or None if there is no body."""
    if response.method == "HEAD" or response.status in (202, 204, 304) or "Content-Type" not in response.headers:
        return None
    return describe_binary(response.content_type, response.content_length)


def _is_binary(text: str) -> bool:
    """Return whether the bytes that were decoded as `text` are not text. Text in Latin-1 has a few invalid bytes."""
    start = text[:SAMPLE_CHARS]
    return "\0" in start or start.count("\ufffd") > MAX_INVALID_SHARE * len(start)
