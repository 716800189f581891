"""Tells words and identifiers from generated values such as keys."""

import re

_WORD = re.compile(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+")
_TERM_WITH_DIGITS = re.compile(
    r"(?i:base64|b64|sha\d{1,3}|md5|utf-?8|oauth[12]|x509|(?:ed|x)(?:25519|448)|win32|int\d\d?|\b[a-z]\d\d?\b)"
)
_LONG_RUN = re.compile(r"[A-Za-z0-9]{8,}")
_IDENTIFIER = re.compile(r"[A-Za-z_$.-]+")
_MAX_WORD_CHARS = 20
_MIN_MEAN_WORD_CHARS = 2.6  # random letters change their case more often than camel case does


def split_words(name: str) -> list[str]:
    """Return the words and numbers of a name such as `apiKey2` or `API_KEY`, in lower case."""
    return [word.lower() for word in _WORD.findall(name)]


def looks_generated(text: str) -> bool:
    """Return whether `text` has eight or more letters and digits in a row that are neither words nor a number."""
    for run in _LONG_RUN.findall(_TERM_WITH_DIGITS.sub("Term", text)):
        if run.isalpha():
            words = split_words(run)
            if len(run) < _MIN_MEAN_WORD_CHARS * len(words) or max(map(len, words)) > _MAX_WORD_CHARS:
                return True
        elif not run.isdigit():
            return True
    return False


def is_plain_identifier(text: str) -> bool:
    """Return whether `text` consists of words, as `user_name` and `toBase64` do and `hunter2` does not."""
    return bool(_IDENTIFIER.fullmatch(_TERM_WITH_DIGITS.sub("Term", text))) and not looks_generated(text)
