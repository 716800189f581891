"""Lists the commands of the faults that a control run leaves out."""

import re
from collections.abc import Iterator, Sequence
from itertools import groupby

from engine.base.commands.in_words import selectors_in_words
from engine.base.plural import join_with_and, plural

MAX_LISTED_FAULTS = 20

_NAME_LIST = re.compile(r"[\w-]+(?:,[\w-]+){2,}")
_NUMBERED_NAME = re.compile(r"(.*?)(\d{0,9})")


def list_faults(faults: Sequence[str]) -> str:
    """List the commands in quotes. One that was repeated appears once, with its count."""
    listed = list(dict.fromkeys(faults))[:MAX_LISTED_FAULTS]
    counts = {selectors_in_words(_with_ranges(fault)): faults.count(fault) for fault in listed}
    names = [f"“{fault}”" + (f" ({count:,} times)" if count > 1 else "") for fault, count in counts.items()]
    if rest := len(faults) - sum(counts.values()):
        names.append(plural(rest, "more fault"))
    return join_with_and(names)


def _with_ranges(command: str) -> str:
    """Return `command` with each list of three or more consecutive names written as `a-01…a-08`."""
    return _NAME_LIST.sub(lambda match: ",".join(_ranges(match[0].split(","))), command)


def _ranges(names: Sequence[str]) -> Iterator[str]:
    def range_key(entry: tuple[int, str]) -> object:
        """Return a value that consecutive names share."""
        position, name = entry
        match = _NUMBERED_NAME.fullmatch(name)
        return (match[1], int(match[2]) - position) if match and match[1] and match[2] else position

    for _, entries in groupby(enumerate(names), range_key):
        run = [name for _, name in entries]
        yield from [f"{run[0]}…{run[-1]}"] if len(run) > 2 else run
