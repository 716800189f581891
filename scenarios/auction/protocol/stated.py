"""Reads the values, costs and bids that the parameters state for each contractor.

`stated_values` gives the bidders' values with `mode=single-item`, and `stated_costs` the contractors' costs in the
other modes. Without them, these equal `stated_bids`. The amounts apply to every item or task, and set the default of
`contractors`. A manager pays at most twice the largest amount. With `tasks=0`, tasks arrive only through `announce`.
"""

import re
from functools import lru_cache
from typing import NamedTuple

from engine.base.errors import ParameterError, abbreviate
from engine.base.plural import plural

MAX_AMOUNT = 500_000.0  # twice this is the most that a message can carry
MAX_AMOUNTS = 10_000  # in one list
FOLLOWS_POLICY = "-"

_AMOUNT = re.compile(r"(?:0|[1-9][0-9]{0,9})(?:\.[0-9]{1,9})?|\.[0-9]{1,9}")


class StatedAmounts(NamedTuple):
    """The value or cost of each contractor, its bid (None: by its policy), and the largest of all. All may be empty."""

    worths: tuple[float, ...] = ()
    bids: tuple[float | None, ...] = ()
    largest: float = 0.0


@lru_cache(maxsize=64)
def read_amounts(name: str, worths_text: str, bids_text: str) -> StatedAmounts:
    """Parse the parameter `name`, which has the values or costs, and `stated_bids`. Raise ParameterError.

    Without values or costs, they equal the bids.
    """
    bids = tuple([None if word == FOLLOWS_POLICY else _read_amount("stated_bids", word) for word in _split(bids_text)])
    worths = tuple([_read_amount(name, word) for word in _split(worths_text)])
    if not worths:
        if None in bids:
            raise ParameterError(f"stated_bids has a {FOLLOWS_POLICY}, which needs an amount to bid on; set {name} too")
        worths = tuple([bid for bid in bids if bid is not None])
    if bids and len(bids) != len(worths):
        raise ParameterError(
            f"{name} has {plural(len(worths), 'amount')}, but stated_bids has {len(bids)}; "
            f"give one for each contractor, and {FOLLOWS_POLICY} for a bid that follows the policy"
        )
    largest = max([*worths, *filter(None, bids)], default=0.0)
    if worths and not largest:
        raise ParameterError("all stated amounts are 0; make at least one of them positive")
    return StatedAmounts(worths, bids or (None,) * len(worths), largest)


def _split(text: str) -> list[str]:
    words = re.split(r"\s*,\s*|\s+", text.strip(), maxsplit=MAX_AMOUNTS) if text.strip() else []
    if len(words) > MAX_AMOUNTS:
        raise ParameterError(f"amounts can be stated for at most {MAX_AMOUNTS:,} contractors")
    return words


def _read_amount(name: str, word: str) -> float:
    if not _AMOUNT.fullmatch(word) or float(word) > MAX_AMOUNT:
        raise ParameterError(
            f"{name} has the amount {abbreviate(word)!r}; write numbers from 0 to {MAX_AMOUNT:.0f} without thousands "
            "separators, as in 1000,12.5,15"
        )
    return float(word)
