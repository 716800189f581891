"""Warnings about parameter values that a scenario raises or lowers to a limit."""

from __future__ import annotations

from engine.declarations.params import NetworkParams, find_spec


def overridden_warning(params: NetworkParams, name: str, used: float, reason: str) -> tuple[str, ...]:
    """Return a warning if the user changed the parameter `name`, and the run has the value `used` instead."""
    value = getattr(params, name)
    if value in (used, find_spec(type(params), name).default):
        return ()
    return (f"{name}={value:g} is overridden: the run uses {name}={used:g}, because {reason}",)
