"""Finds the nodes that stopped answering for good. In a workload without final reads, no checker would notice them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from engine.base.duration import SECOND
from engine.tools.hunt.trial import has_disruptive_fault
from scenarios.real_programs.node.calls import Call
from scenarios.real_programs.node.run import NodeRun

MIN_DURATION = 5 * SECOND  # a shorter silence may be an election


class Silence(NamedTuple):
    """The `first` and `last` time (µs) in a series of timeouts that no fault explains, after `commands` commands."""

    first: int
    last: int
    commands: int


def record_silence(sim: NodeRun, silences: dict[str, Silence], call: Call) -> None:
    """Extend the silence of the node of the completed `call`. A reply, an active fault or a command ends it."""
    earlier = silences.pop(call.node, None)
    if not call.reply and not sim.lifecycle.left and not has_disruptive_fault(sim):
        commands = len(sim.user_commands)
        first = earlier.first if earlier and earlier.commands == commands else call.end
        silences[call.node] = Silence(first, call.end, commands)


def judge_silences(silences: Mapping[str, Silence]) -> str:
    """Return which nodes were still silent at the end and what to change, or an empty string."""
    nodes = [node for node, silence in sorted(silences.items()) if silence.last - silence.first >= MIN_DURATION]
    if not nodes:
        return ""
    advice = "look for a deadlock, or raise --timeout or --time-limit"
    return f"{', '.join(nodes)} stopped answering, although no fault was active; {advice}"
