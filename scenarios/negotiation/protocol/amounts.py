"""Amounts of resources, and their text form. An amount is an integer number of thousandths, so sums are exact."""

import re
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from string import ascii_uppercase

from engine.base.errors import abbreviate
from engine.base.numbers import read_integer
from engine.base.plural import abbreviate_list, plural

UNIT = 1000
MAX_UNITS = 1_000_000
MAX_RESOURCES = 1000
RESOURCE_NAME = re.compile(r"[^\W\d][\w.-]{0,23}")

Amounts = Mapping[str, int]
"""Thousandths of a unit, by resource name. A missing resource has the amount 0."""


def total(parts: Iterable[Amounts]) -> dict[str, int]:
    """Return the sum of `parts`."""
    result: dict[str, int] = {}
    for part in parts:
        for resource, amount in part.items():
            result[resource] = result.get(resource, 0) + amount
    return result


def excess(amounts: Amounts, limit: Amounts) -> dict[str, int]:
    """Return the part of `amounts` that is above `limit`. The result is empty if they fit."""
    return {
        resource: amount - limit.get(resource, 0)
        for resource, amount in amounts.items()
        if amount > limit.get(resource, 0)
    }


def format_amount(amount: int) -> str:
    """Format an amount in units: `2`, `2.6`."""
    return f"{amount / UNIT:.3f}".rstrip("0").removesuffix(".")


def format_amounts(amounts: Amounts) -> str:
    """Format amounts with their resources: `2 cpu, 1 gpu`. A numbered resource, such as `fork-1`, needs no `1`."""
    texts = [
        resource if amount == UNIT and resource[-1].isdigit() else f"{format_amount(amount)} {resource}"
        for resource, amount in amounts.items()
        if amount
    ]
    return ", ".join(texts) or "nothing"


def format_vector(amounts: Amounts, resources: Iterable[str]) -> str:
    """Format one amount for each of `resources`, as `parse_vector` reads them: `1/0/2`."""
    return "/".join([format_amount(amounts.get(resource, 0)) for resource in resources])


def parse_amount(text: str) -> int:
    """Read a number of units. Raises ValueError with the cause."""
    with suppress(OverflowError):
        amount = read_integer(text, UNIT)
        if amount is not None and 0 <= amount <= MAX_UNITS * UNIT:
            return amount
    raise ValueError(f"{abbreviate(text.strip())!r} is not a number from 0 to {MAX_UNITS} with at most three decimals")


def parse_vector(text: str, resources: Sequence[str]) -> dict[str, int]:
    """Read one amount for each of `resources`, separated by slashes. Raises ValueError with the cause."""
    parts = text.split("/")
    if len(parts) != len(resources):
        example = "/".join(["1", *["0"] * (len(resources) - 1)])
        raise ValueError(
            f"{abbreviate(text.strip())!r} has {plural(len(parts), 'amount')}, but capacity has "
            f"{plural(len(resources), 'resource')} ({abbreviate_list(resources)}); "
            f"write one for each, as in {abbreviate(example)}"
        )
    return {resource: amount for resource, part in zip(resources, parts, strict=True) if (amount := parse_amount(part))}


def parse_capacity(text: str) -> dict[str, int]:
    """Read a list such as `cpu:4,gpu:2` or `10,5,7`. Raises ValueError with the cause."""
    capacity: dict[str, int] = {}
    entries = text.split(",")
    if len(entries) > MAX_RESOURCES:
        raise ValueError(f"it has {len(entries):,} resources; the limit is {MAX_RESOURCES:,}")
    for index, entry in enumerate(entries):
        name, _, amount = map(str.strip, entry.replace("=", ":").rpartition(":"))
        name = name or (ascii_uppercase[index] if index < len(ascii_uppercase) else f"R{index + 1}")
        if not RESOURCE_NAME.fullmatch(name):
            raise ValueError(f"{abbreviate(name)!r} is not a name; use one word of up to 24 characters, as in gpu:2")
        if name in capacity:
            raise ValueError(f"it has {name} twice; list each resource once")
        if not amount or not (amount[0].isdigit() or amount[0] in "+-."):
            raise ValueError(f"{abbreviate(entry.strip())!r} has no amount; write a list such as cpu:4,gpu:2")
        capacity[name] = parse_amount(amount)
        if not capacity[name]:
            raise ValueError(f"there is nothing of {name}; give it an amount above 0")
    return capacity
