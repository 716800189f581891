"""Parsing and formatting of durations. The engine counts time in whole microseconds."""

import re

from engine.base.errors import ParameterError, abbreviate
from engine.base.numbers import NUMBER, read_number
from engine.base.separators import ambiguity_advice, is_ambiguous, normalize_number

MICROSECOND = 1
MILLISECOND = 1_000
SECOND = 1_000_000
NEVER = 1 << 62
"""A virtual time in µs, or an event index, that no run reaches."""

MICROS_PER_UNIT = {
    "": SECOND,
    **dict.fromkeys(("us", "µs", "μs", "usec", "micros", "microsecond", "microseconds"), MICROSECOND),
    **dict.fromkeys(("ms", "msec", "millis", "millisecond", "milliseconds"), MILLISECOND),
    **dict.fromkeys(("s", "sec", "secs", "second", "seconds"), SECOND),
    **dict.fromkeys(("m", "min", "mins", "minute", "minutes"), 60 * SECOND),
    **dict.fromkeys(("h", "hr", "hour", "hours"), 3600 * SECOND),
}
MAX_DURATION_US = 10**17  # over three thousand years, and well within 64 bits

_NUMBER = re.compile(NUMBER)
_UNIT_LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZµμ"
_EXAMPLES = "write it like 90, 1.5s, 250ms or 2m"


def is_duration_unit(word: str) -> bool:
    """Return whether `word` is a unit of time. Case does not matter, except that `M` could mean million."""
    return word not in ("", "M") and word.lower() in MICROS_PER_UNIT


def _split_duration(text: str) -> tuple[str, str] | None:
    """Return the number and the unit of a duration, or None if `text` is not one."""
    number = text.rstrip(_UNIT_LETTERS)
    unit = text[len(number) :]
    number = normalize_number(number.rstrip())
    if (unit and not is_duration_unit(unit)) or not (_NUMBER.fullmatch(number) or is_ambiguous(number)):
        return None
    return number, unit.lower()


def is_duration(text: str) -> bool:
    """Return whether `text` has the form of a duration, even if `parse_duration` would reject its value."""
    return _split_duration(text) is not None


def parse_duration(value: str | float | int) -> int:
    """Convert a number of seconds, or a text such as `90`, `1.5s`, `250 ms` or `2m`, to microseconds.

    Raises ParameterError if `value` is not a duration, or is negative, ambiguous or above `MAX_DURATION_US`.
    """
    text = str(value).strip()
    quoted = repr(abbreviate(text))
    parts = None if isinstance(value, bool) else _split_duration(text)
    if parts is None:
        raise ParameterError(f"{quoted} is not a duration; {_EXAMPLES}")
    digits, unit = parts
    try:
        number = read_number(digits)
        if number is None:
            raise ParameterError(f"{quoted} is ambiguous: {ambiguity_advice(digits, unit)}")
        if number < 0:
            raise ParameterError(f"{quoted} is not a duration, because it is negative; {_EXAMPLES}")
        micros = (2 * number * MICROS_PER_UNIT[unit] + 1) // 2  # exact, and rounded half up
    except OverflowError:
        micros = MAX_DURATION_US + 1
    if micros > MAX_DURATION_US:
        raise ParameterError(f"{quoted} is too long a duration; the longest is {MAX_DURATION_US // (3600 * SECOND)}h")
    return micros


def parse_range(text: str) -> tuple[int, int]:
    """Return the bounds of a range such as `150ms-300ms` or `150ms..300ms`, in µs. A single duration is both bounds.

    Raises ParameterError if `text` is not a range, or if it starts at 0.
    """
    if "..." in text:
        raise ParameterError(f"{abbreviate(text)!r} has three dots; write a range like 150ms-300ms")
    low, dash, high = re.sub(r"\.\.|[–—]", "-", text).partition("-")
    minimum = parse_duration(low)
    maximum = parse_duration(high if dash else low)
    if not 0 < minimum <= maximum:
        raise ParameterError(
            f"{abbreviate(text)!r} is not a range of durations; write the shorter one first, above 0, and give each "
            "a unit, like 150ms-300ms"
        )
    return minimum, maximum


def ceil_div(amount: int, scale: int) -> int:
    """Return `amount / scale`, rounded up. Scaled delays use it so that a timer never fires early."""
    return -(-amount // scale)


def format_duration(micros: int) -> str:
    """Format `micros` in s, ms or us, so that `parse_duration` reads back exactly the same value."""
    if micros == 0:
        return "0s"
    if micros < MILLISECOND:
        return f"{micros}us"
    scale, unit = (MILLISECOND, "ms") if micros < SECOND else (SECOND, "s")
    whole, rest = divmod(micros, scale)
    if not rest:
        return f"{whole}{unit}"
    digits = len(str(scale)) - 1
    return f"{whole}.{rest:0{digits}d}".rstrip("0") + unit


def brief_duration(micros: int) -> str:
    """Format `micros` for display, rounded to three or four digits: `9.66s`, `230ms`, `1,204s`."""
    if micros < 0:
        return f"−{brief_duration(-micros)}"
    if micros < MILLISECOND:
        return f"{micros}us" if micros else "0s"
    if round(micros, -3) < SECOND:
        return f"{round(micros / MILLISECOND)}ms"
    if micros < 100 * SECOND:
        return f"{micros / SECOND:.2f}".rstrip("0").rstrip(".") + "s"
    return f"{micros / SECOND:,.0f}s"


def spaced_duration(micros: int) -> str:
    """Format `micros` like `brief_duration`, with a space before the unit: `9.66 s`, `230 ms`."""
    brief = brief_duration(micros)
    digits = len(brief.rstrip("usm"))
    return f"{brief[:digits]} {brief[digits:]}"


def format_span(duration: int) -> str:
    """Format a duration (µs) in seconds, without trailing zeros. A short one has up to two decimals."""
    return f"{duration / SECOND:,.{2 if duration < 2 * SECOND else 1}f}".rstrip("0").rstrip(".") + " s"


def format_moment(time: int) -> str:
    """Format a virtual `time` (µs) so that it cannot be read as a duration."""
    return f"t={time / SECOND:,.2f}".rstrip("0").rstrip(".") + "s"


def seconds(micros: int) -> float:
    """Convert microseconds to seconds."""
    return micros / SECOND
