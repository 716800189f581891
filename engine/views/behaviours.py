"""Sentences that say what a Byzantine behaviour will do, made from its help. `Misbehaviour` describes the form."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.runtime.tampering import misbehaviour_of

if TYPE_CHECKING:
    from engine.simulation import Simulation

_FUTURE = "will "


def _summary(sim: Simulation, mode: str) -> str:
    """Return the help of `mode` up to its first semicolon; empty if the scenario does not declare the mode."""
    behaviour = misbehaviour_of(mode, sim.scenario.misbehaviours)
    return behaviour.help.partition("; ")[0] if behaviour else ""


def describe_intent(sim: Simulation, who: str, mode: str) -> str:
    """Return a sentence such as `s1 will forget its log when it restarts`; empty if the help has another form."""
    summary = _summary(sim, mode)
    return f"{who} {summary}" if summary.startswith(_FUTURE) else ""


def describe_start(sim: Simulation, who: str, mode: str) -> str:
    """Return the sentence for the moment at which the agent named `who` gets the behaviour `mode`."""
    summary = _summary(sim, mode)
    if summary.startswith(_FUTURE):
        return f"{who} is now Byzantine ({mode}) and {summary}"
    return f"{who} is now Byzantine ({mode}): {summary}" if summary else f"{who} is now Byzantine: {mode}"


def describe_first_action(sim: Simulation, who: str, mode: str) -> str:
    """Return the sentence for the moment at which the behaviour `mode` first makes an agent break the protocol."""
    summary = _summary(sim, mode)
    if summary.startswith(_FUTURE):
        return f"{who} starts to {summary.removeprefix(_FUTURE).partition(' when ')[0]}"
    return f"{who} acts as “{mode}” for the first time"
