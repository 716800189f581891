"""Formats the options with which the user can repeat a run."""

from collections.abc import Mapping
from typing import Any

from engine.base.quoting import quote_word
from engine.declarations.params import parameter_text
from engine.declarations.scenario import Scenario
from scenarios.changed_params import changes_from_defaults


def parameter_options(params: Mapping[str, Any]) -> list[str]:
    """Return the options that set `params`, quoted for the shell."""
    return [f"-p {name}={quote_word(parameter_text(value))}" for name, value in params.items()]


def preset_options(preset: str, changes: Mapping[str, Any]) -> list[str]:
    """Return the options that select `preset`, unless it is empty, and make `changes` to it."""
    selection = [f"--preset {quote_word(preset)}"] if preset else []
    return [*selection, *parameter_options(changes)]


def repeat_options(kind: type[Scenario], seed: int, params: Mapping[str, Any]) -> str:
    """Return the options with which both `run` and `play` start the run that has `seed` and `params`."""
    return " ".join([f"--seed {seed}", *preset_options(*changes_from_defaults(kind, params))])
