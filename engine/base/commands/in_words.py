"""Rewords commands for the screen, where they name a fault and are not meant to be typed."""

import re

from engine.base.plural import plural

_QUOTED_OR_SELECTOR = re.compile(
    r'"(?:\\.|[^"\\])*"|(?<![^ ,])(?:(?P<amount>[\d.]+%?) of )?(?:state|health|mode|role):(?P<value>[\w-]+)(?![^ ,])'
)


def selectors_in_words(command: str) -> str:
    """Return the text `command` for a reader: `crash 2 of state:busy` becomes `crash 2 busy agents`."""

    def describe(match: re.Match[str]) -> str:
        amount, value = match["amount"], match["value"]
        if value is None:
            return match[0]
        if amount is None:
            return f"the {value} agents"
        return plural(int(amount), f"{value} agent") if amount.isdecimal() else f"{amount} of the {value} agents"

    text = _QUOTED_OR_SELECTOR.sub(describe, command)
    return f"{text.removesuffix('*')}the others" if text.startswith("partition ") and text.endswith(" | *") else text
