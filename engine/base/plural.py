"""Counts with their nouns, and lists that count the rest."""

import re
from collections.abc import Sequence

_VOWEL_SOUND = re.compile(r"[aeio]|u(?![^aeiou][aeiou])")  # `uploader` starts with one, and `user` does not


def plural(number: int, noun: str) -> str:
    """Format a count with its noun: `1 row`, `2,000 rows`, `2 entries`."""
    return f"{number:,} {noun_for(number, noun)}"


def noun_for(number: int, noun: str) -> str:
    """Return `noun` in the form that agrees with `number`: `row` or `rows`."""
    return noun if number == 1 else plural_noun(noun)


def plural_noun(noun: str) -> str:
    """Return the regular plural of `noun`: `rows`, `entries`, `processes`."""
    if noun.endswith("y") and noun[-2:-1] not in "aeiou":
        return f"{noun[:-1]}ies"
    return f"{noun}es" if noun.endswith(("ss", "x", "sh", "tch", "nch")) else f"{noun}s"


def with_article(noun: str) -> str:
    """Return `noun` after its indefinite article: `an agent`, `a user`."""
    return f"{'an' if _VOWEL_SOUND.match(noun) else 'a'} {noun}"


def abbreviate_list(names: Sequence[str], limit: int = 3) -> str:
    """List the first `limit` of `names` and count the rest: `r0, r1, r2 and 4 more`."""
    more = f" and {len(names) - limit:,} more" if len(names) > limit else ""
    return ", ".join(names[:limit]) + more


def join_with_and(texts: Sequence[str]) -> str:
    """List all `texts` as a sentence does: `r0, r1 and r2`."""
    return " and ".join(filter(None, [", ".join(texts[:-1]), *texts[-1:]]))


def list_names(names: Sequence[str], limit: int = 3) -> str:
    """List up to `limit` names as a sentence does, or else abbreviate them: `r0 and r1`, `r0, r1 and 4 more`."""
    return join_with_and(names) if len(names) <= limit else abbreviate_list(names, limit - 1)
