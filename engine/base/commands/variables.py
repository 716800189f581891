"""The variables of a script, such as `${crashes}`. `scenarios/scripts.py` replaces them with values."""

import re

from engine.base.errors import CommandError

VARIABLE = re.compile(r"\$\{([^\W\d][\w-]*)\}")


def explain_missing_value(error: CommandError, name: str) -> None:
    """Add to `error`, once, that the variable `name` has no value."""
    advice = f". ${{{name}}} has no value; in run, play or sweep, set it with -p {name}=VALUE"
    error.message = error.message.removesuffix(advice) + advice
