"""Recognizes a reason or a description after a secret name and a colon, as in `invalid token: expired`."""

import re

from app.runs.real_programs.watch.redaction.names import is_password_name
from app.runs.real_programs.watch.redaction.words import looks_generated

_REASON = re.compile(
    r"[*(]{0,2}(?:expired|revoked|missing|invalid|malformed|required|optional|empty|unknown|incorrect|mismatch|denied|rejected"
    r"|refused|failed|forbidden|unauthori[sz]ed|unsupported|unavailable|(?:un)?expected|undefined|disabled|timeout|eof"
    r"|not (?:found|set|valid|provided)|too (?:short|long|weak|common)|must (?:be|have|contain|not)|cannot|could not"
    r"|unable to|no such|permission denied|field required)[.,:;)*\"']{0,3}(?:\s|\\n|[\"'][,}\]]|\Z)",
    re.IGNORECASE,
)
_SENTENCE = re.compile(r"(?!(?i:bearer|basic|digest) )(?:[A-Z]?[a-z]{1,14}|[A-Z]{1,5}|[45]\d\d)[,:]? [A-Za-z]{1,15}\b")
_DESCRIPTION = re.compile(r"(?:An?|The|If|Whether) |.*\b(?i:password|passphrase|secret)\b")
_ERROR = re.compile(r"error|exception|invalid|expired|fail|unexpected|cannot|could not|unable|\bbad\b", re.IGNORECASE)
_PUNCTUATION = re.compile(r"([\"'`]?)[^\w\s\"'`\\]{1,2}\1(?: [a-z(]|\\n|\"|\Z)")
_WORD_WITH_DIGITS = re.compile(r"[A-Za-z]{4}\d|\d{5}|=")


def is_prose(before: str, name: str, after: str, *, is_in_code: bool) -> bool:
    """Return whether a reason or a description follows `name`. `before` and `after` are the rest of its line.

    People choose words as passwords, so a password needs clearer signs than a token does.
    """
    starts_line = not before.rstrip()[-1:].isalnum()
    value = after if starts_line else " ".join(after.split(" ")[:2])
    if looks_generated(value) or _WORD_WITH_DIGITS.search(value):
        return False
    if _REASON.match(after):
        return True
    if is_password_name(name):
        return is_in_code and bool(_SENTENCE.match(after) and _DESCRIPTION.match(after))
    if before.lower().endswith("unexpected ") and _PUNCTUATION.match(after):
        return True
    return bool(_SENTENCE.match(after)) and (is_in_code or bool(_ERROR.search(before + name)))
