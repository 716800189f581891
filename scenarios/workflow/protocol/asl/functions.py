"""The intrinsic functions (Appendix B). Each raises ValueError for an argument that it cannot use."""

import base64
import hashlib
import json
import math
import re
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from engine.base.streams import Stream
from scenarios.workflow.protocol.asl.values import (
    PLACEHOLDER,
    as_text,
    check_nesting,
    from_text,
    is_number,
    is_placeholder,
    to_text,
)

MAX_RANGE_ITEMS = 1_000
HASH_ALGORITHMS = ("MD5", "SHA-1", "SHA-256", "SHA-384", "SHA-512")
_BASE64 = re.compile(r"[A-Za-z0-9+/]*={0,2}")

TYPE_TESTS: dict[str, Callable[[Any], bool]] = {
    "a string": lambda value: isinstance(value, str),
    "a number": is_number,
    "an array": lambda value: isinstance(value, list),
    "an object": lambda value: isinstance(value, dict),
    "true or false": lambda value: isinstance(value, bool),
    "a value": lambda value: True,
}
STRING, NUMBER, ARRAY, OBJECT, BOOLEAN, ANY = TYPE_TESTS


class Function(NamedTuple):
    """An intrinsic function and the types of its arguments. A random function gets a stream as its first argument."""

    call: Callable[..., Any]
    required: tuple[str, ...] = ()
    optional: tuple[str, ...] = ()
    is_variadic: bool = False
    is_random: bool = False


def java_round(number: float) -> int:
    """Round to the nearest integer as AWS does: a half goes up, not to the even number."""
    below = math.floor(number)
    return below + (number - below >= 0.5)


def format_pieces(pieces: Sequence[str], *values: Any) -> str:
    """Join the `pieces` of a template, with one of `values` between each two."""
    if len(values) >= len(pieces) and any(map(PLACEHOLDER.search, pieces)):  # it may stand for further {}
        values = values[: len(pieces) - 1]
    if len(values) != len(pieces) - 1:
        raise ValueError(f"the template has {len(pieces) - 1} {{}}, but the number of values is {len(values)}")
    return pieces[0] + "".join([_formatted(value) + piece for value, piece in zip(values, pieces[1:], strict=True)])


def _formatted(value: Any) -> str:
    """Return `value` as States.Format writes it. Objects and arrays have Java's notation, not that of JSON."""
    if isinstance(value, dict):
        return "{" + ", ".join([f"{key}={_formatted(member)}" for key, member in value.items()]) + "}"
    return f"[{', '.join(map(_formatted, value))}]" if isinstance(value, list) else as_text(value)


def _string_to_json(text: str) -> Any:
    """Parse `text`. Blank text is null, and a placeholder stays as it is."""
    if is_placeholder(text):
        return text
    return from_text(text) if text.strip() else None


def _identity(value: Any) -> object:
    """Return a key that is equal for equal JSON values. In Python, `True == 1`."""
    return value if is_number(value) else json.dumps(value, sort_keys=True)


def partition(items: list[Any], size: float) -> list[list[Any]]:
    """Split `items` into chunks of `size`."""
    chunk = java_round(size)
    if chunk < 1:
        raise ValueError("the chunk size must be at least 1")
    return [items[start : start + chunk] for start in range(0, len(items), chunk)]


def number_range(first: float, last: float, step: float) -> list[int]:
    """Return the integers from `first` to `last`, inclusive."""
    if not java_round(step):
        raise ValueError("the step must not be 0")
    numbers = range(java_round(first), java_round(last) + (1 if step > 0 else -1), java_round(step))
    if numbers[MAX_RANGE_ITEMS:]:
        raise ValueError(f"the range has more than {MAX_RANGE_ITEMS:,} items")
    return list(numbers)


def _get_item(items: list[Any], index: float) -> Any:
    if not 0 <= java_round(index) < len(items):
        raise ValueError(f"the index {index} is outside the array, whose length is {len(items)}")
    return items[java_round(index)]


def unique(items: list[Any]) -> list[Any]:
    """Return the first of each group of equal `items`."""
    check_nesting(items)
    return list({_identity(item): item for item in items}.values())


def _base64_decode(text: str) -> str:
    padded = text + "=" * (-len(text) % 4)
    if not _BASE64.fullmatch(padded):  # the library's own checks and messages differ between Python versions
        raise ValueError("the text is not valid Base64")
    return base64.b64decode(padded).decode(errors="replace")


def hash_of(data: Any, algorithm: str) -> str:
    """Return the hexadecimal hash of a string, or of any other value as JSON."""
    if algorithm not in HASH_ALGORITHMS:
        raise ValueError(f"the algorithm must be one of {', '.join(HASH_ALGORITHMS)}")
    check_nesting(data)
    name = algorithm.replace("-", "").lower()
    return hashlib.new(name, as_text(data).encode(), usedforsecurity=False).hexdigest()


def _merge(first: dict[str, Any], second: dict[str, Any], is_deep: bool) -> dict[str, Any]:
    merged = first | second
    for key, value in second.items() if is_deep else ():
        if isinstance(value, dict) and isinstance(first.get(key), dict):
            merged[key] = _merge(first[key], value, is_deep)
    return merged


def _random_integer(stream: Stream, start: float, end: float, seed: float | None = None) -> int:
    """Return an integer from `start` up to, but not including, `end`."""
    if java_round(end) <= java_round(start):
        raise ValueError("the end must be greater than the start")
    source = stream if seed is None else Stream(java_round(seed), "States.MathRandom")
    return java_round(start) + int(source.uniform() * (java_round(end) - java_round(start)))


def _split(text: str, delimiters: str) -> list[str]:
    """Split at every character of `delimiters`, and drop empty parts."""
    return [part for part in re.split(f"[{re.escape(delimiters)}]", text) if part] if delimiters else [text]


def random_uuid(stream: Stream) -> str:
    """Return a version 4 UUID."""
    digits = "".join([f"{stream.below(1 << 16):04x}" for _ in range(8)])
    variant = "89ab"[int(digits[16], 16) % 4]
    return f"{digits[:8]}-{digits[8:12]}-4{digits[13:16]}-{variant}{digits[17:20]}-{digits[20:]}"


FUNCTIONS = {
    "States.Format": Function(
        lambda template, *values: format_pieces(template.split("{}"), *values), (STRING,), is_variadic=True
    ),
    "States.StringToJson": Function(_string_to_json, (STRING,)),
    "States.JsonToString": Function(to_text, (ANY,)),
    "States.Array": Function(lambda *items: list(items), is_variadic=True),
    "States.ArrayPartition": Function(partition, (ARRAY, NUMBER)),
    "States.ArrayContains": Function(lambda items, item: _identity(item) in map(_identity, items), (ARRAY, ANY)),
    "States.ArrayRange": Function(number_range, (NUMBER, NUMBER, NUMBER)),
    "States.ArrayGetItem": Function(_get_item, (ARRAY, NUMBER)),
    "States.ArrayLength": Function(len, (ARRAY,)),
    "States.ArrayUnique": Function(unique, (ARRAY,)),
    "States.Base64Encode": Function(lambda text: base64.b64encode(text.encode()).decode(), (STRING,)),
    "States.Base64Decode": Function(_base64_decode, (STRING,)),
    "States.Hash": Function(hash_of, (ANY, STRING)),
    "States.JsonMerge": Function(_merge, (OBJECT, OBJECT, BOOLEAN)),
    "States.MathRandom": Function(_random_integer, (NUMBER, NUMBER), (NUMBER,), is_random=True),
    "States.MathAdd": Function(lambda first, second: java_round(first) + java_round(second), (NUMBER, NUMBER)),
    "States.StringSplit": Function(_split, (STRING, STRING)),
    "States.UUID": Function(random_uuid, is_random=True),
}
