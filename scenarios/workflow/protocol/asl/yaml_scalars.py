"""The values of unquoted YAML scalars. The two versions of YAML differ in their truth values and numbers."""

import re
from functools import reduce
from typing import Any

from engine.base.errors import abbreviate
from scenarios.workflow.protocol.asl.values import parse_number

MAX_NUMBER_LENGTH = 100  # of a number that is not decimal

_CONSTANTS = {
    **dict.fromkeys(("", "~", "null", "Null", "NULL")),
    **dict.fromkeys(("true", "True", "TRUE"), True),
    **dict.fromkeys(("false", "False", "FALSE"), False),
}
_CONSTANTS_1_1 = {
    **_CONSTANTS,
    **dict.fromkeys(("yes", "Yes", "YES", "on", "On", "ON"), True),
    **dict.fromkeys(("no", "No", "NO", "off", "Off", "OFF"), False),
}
_NUMBER = re.compile(r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?")
_DECIMAL_1_1 = re.compile(r"[-+]?(0|[1-9][0-9_]*)|([-+]?[0-9][0-9_]*\.|\.[0-9])[0-9_]*([eE][-+][0-9]+)?")
_OTHER_BASE_1_1 = re.compile(r"[-+]?(0b_*[01][01_]*|0x_*[0-9a-fA-F][0-9a-fA-F_]*|0[0-7_]+|[1-9][0-9_]*(:[0-5]?[0-9])+)")


def read_yaml_1_2(text: str) -> Any:
    """Return the value of a scalar. Raises ValueError for a number that is too large."""
    return parse_number(text) if _NUMBER.fullmatch(text) else _CONSTANTS.get(text, text)


def read_yaml_1_1(text: str) -> Any:
    """Return the value of a scalar as CloudFormation and SAM read it. Raises ValueError as `read_yaml_1_2` does.

    Digits after a leading zero are an octal number, or text if they include 8 or 9. `1:30` is in base 60.
    """
    if _DECIMAL_1_1.fullmatch(text):
        return parse_number(text.replace("_", ""))
    if not _OTHER_BASE_1_1.fullmatch(text):
        return _CONSTANTS_1_1.get(text, text)
    if len(text) > MAX_NUMBER_LENGTH:
        raise ValueError(f"the number {abbreviate(text)} is too large")
    digits = text.lstrip("+-").replace("_", "")
    if ":" in digits:
        number = reduce(lambda total, part: 60 * total + int(part), digits.split(":"), 0)
    else:
        number = int(digits, 0 if digits.startswith(("0b", "0x")) else 8)
    return -number if text.startswith("-") else number
