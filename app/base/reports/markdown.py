"""Escapes text for Markdown documents."""

import re

_INLINE_MARKUP = re.compile(r"[\\`*\[\]<|~$]|&(?=#?\w+;)|(?<![^\W_])_|_(?![^\W_])|(?<= )#+$")
_BLOCK_MARKUP = re.compile(r"^(?:(\d+)([.)])(?= |$)|([#>+=-]))")


def escape_markdown(text: str) -> str:
    """Return `text` as one line of Markdown that renders as written, without links, images, HTML or emphasis."""
    line = _INLINE_MARKUP.sub(r"\\\g<0>", " ".join(text.split()))
    return _BLOCK_MARKUP.sub(r"\1\\\2\3", line)


def code_span(text: str) -> str:
    """Return `text` as inline code. Its lines are joined by semicolons, and it may contain backticks."""
    line = "; ".join(text.strip().splitlines())
    fence = "`" * (1 + max(map(len, re.findall("`+", line)), default=0))
    return f"{fence} {line} {fence}" if "`" in line else f"`{line}`"
