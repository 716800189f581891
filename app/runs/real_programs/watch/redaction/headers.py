"""Decides which values of HTTP headers may be shown."""

import re

from app.runs.real_programs.watch.redaction.spans import REDACTED

SHOWN_HEADERS = frozenset(
    (
        *("accept", "accept-encoding", "accept-language", "content-encoding", "content-length", "content-type"),
        *("allow", "cache-control", "connection", "date", "keep-alive", "transfer-encoding", "vary"),
        *("host", "origin", "server", "user-agent", "traceparent", "x-accel-buffering"),
        *("access-control-allow-headers", "access-control-allow-methods", "access-control-allow-origin"),
        *("access-control-expose-headers", "access-control-request-headers", "access-control-request-method"),
        *("retry-after", "ratelimit-limit", "ratelimit-remaining", "ratelimit-reset"),
        *("x-ratelimit-limit", "x-ratelimit-remaining", "x-ratelimit-reset"),
        *("a2a-extensions", "a2a-version", "mcp-method", "mcp-name", "mcp-protocol-version"),
    )
)
"""The only headers whose values are kept, because an agent card can name any header as its API key."""
IDENTIFYING_HEADERS = ("traceparent",)
"""Their values stay readable although they look generated."""
CHALLENGE = "www-authenticate"

_SHOWN_PARAMETERS = ("realm", "scope", "error", "error_description", "error_uri", "resource_metadata")
_SCHEMES = ("basic", "bearer", "digest", "dpop", "negotiate", "ntlm")
_CHALLENGE_PART = re.compile(r'([\w-]+) *= *("(?:[^"\\]|\\.)*"|[^\s,="][^\s,]*)|[^\s,]+')


def challenge_parts(challenge: str) -> list[tuple[str, str]]:
    """Split a `WWW-Authenticate` value into its schemes and parameters, as (fixed text, value to redact further).

    Any other part, such as a nonce, is replaced.
    """
    parts = []
    for found in _CHALLENGE_PART.finditer(challenge):
        name = (found[1] or "").lower()
        if name in _SHOWN_PARAMETERS:
            parts.append((f"{name}=", found[2]))
        elif found[0].lower() in _SCHEMES:
            parts.append((found[0], ""))
        else:
            parts.append((REDACTED, ""))
    return parts
