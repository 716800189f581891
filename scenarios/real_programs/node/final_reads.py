"""Judges the nodes whose final reads all failed. A workload's checker sees only the values that nodes return."""

from collections.abc import Mapping

from engine.base.duration import SECOND, brief_duration
from engine.tools.hunt.trial import has_disruptive_fault
from scenarios.real_programs.node.calls import Call, Violation, violation
from scenarios.real_programs.node.client import Client
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.schedule import quiet_since

UNANSWERED = "unanswered final read"
MIN_SILENCE = 10 * SECOND  # from the end of the faults to the last timeout; a node may need that long to recover


def record_final_read(reads: dict[str, Call], call: Call) -> None:
    """Keep the first successful final read of each node in `reads`, or else its latest one."""
    if call.is_final and (call.node not in reads or reads[call.node].outcome != "ok"):
        reads[call.node] = call


def judge_final_reads(sim: NodeRun, reads: Mapping[str, Call]) -> Violation | str:
    """Return a violation if a running node is silent although all faults have ended.

    Otherwise, return why a running node's state is unknown and what to change, or an empty string.
    """
    failed = [
        call for node, call in sorted(reads.items()) if call.outcome != "ok" and sim.lifecycle.is_alive(sim.ids[node])
    ]
    if not failed:
        return ""
    unknown = f"no final read succeeded on {_nodes(failed)}"
    since = quiet_since(sim)
    if since is None or sim.lifecycle.left or has_disruptive_fault(sim):  # such as a crashed peer that a read needs
        return f"{unknown}, but a fault outlasted the time limit; restart crashed nodes and end all faults before it"
    replying = {sim.names[client.node] for client in sim.alive(Client) if client.has_final_reply}
    if silent := [call for call in failed if call.node not in replying and call.end - since >= MIN_SILENCE]:
        wait = brief_duration(min(call.end for call in silent) - since)
        text = f"{_nodes(silent)} kept running, but answered no final read within {wait} without faults"
        return violation(UNANSWERED, text, silent, has_deadline=True)
    if failed[0].reply:
        return f"{unknown}, because of error replies; raise --recovery, or correct the program"
    return f"{unknown} in time; raise --timeout or --recovery"


def _nodes(calls: list[Call]) -> str:
    return ", ".join([call.node for call in calls])
