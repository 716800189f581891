"""Tells an error that reports a timeout from one that rejects an argument with that name."""

import re

_EXPIRED = re.compile(r"timed.?out|deadline.?exceeded", re.IGNORECASE)
_TIMEOUT = re.compile(r"time.?out", re.IGNORECASE)
_REJECTION = re.compile(
    r"\binvalid|validation|\b(?:must|should) be\b|\brequired\b|\b(?:unexpected|unknown) (?:keyword|argument|param)",
    re.IGNORECASE,
)


def is_timeout(error: str) -> bool:
    """Return whether the text `error` says that someone has stopped waiting."""
    return bool(_EXPIRED.search(error) or (_TIMEOUT.search(error) and not _REJECTION.search(error)))
