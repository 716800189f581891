"""Finds the nodes that stopped answering for good, and the timeouts that no fault explains. No checker notices them.

If a test without faults ends with a timeout, the clients of that node follow it up with further requests.
"""

from typing import Any, NamedTuple

from engine.base.duration import NEVER, SECOND, brief_duration
from engine.base.plural import plural
from engine.runtime.liveness.stalls import MIN_MESSAGE_DELAYS
from engine.tools.hunt.trial import has_disruptive_fault
from scenarios.real_programs.node import counters
from scenarios.real_programs.node.calls import Call, Violation, violation
from scenarios.real_programs.node.final_reads import MIN_SILENCE
from scenarios.real_programs.node.params import FOLLOW_UP_REVISION
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.workloads.registry import workload_of

HANG = "hang"
MIN_DURATION = 5 * SECOND  # from the first timeout to the last; a shorter silence may be an election


class Silence(NamedTuple):
    """A series of timeouts without an active fault, after `commands` commands. Times are in µs."""

    start: int
    """The time of the first unanswered request."""
    first: int
    last: int
    """The times of the first and the last timeout."""
    commands: int

    @property
    def is_long(self) -> bool:
        return self.last - self.first >= MIN_DURATION

    @property
    def is_followed_up(self) -> bool:
        """Whether the node has had as long to recover as it gets for a final read."""
        return self.is_long and self.last - self.start >= MIN_SILENCE


def record_silence(sim: NodeRun, call: Call) -> None:
    """Extend the silence of the node of the completed `call`. A reply, an active fault or a command ends it."""
    node, commands = sim.ids[call.node], len(sim.user_commands)
    earlier = _silence_of(sim, node)
    _silences(sim).pop(node, None)
    if not call.reply and not sim.lifecycle.left and not has_disruptive_fault(sim):
        if earlier and earlier.commands == commands:
            _silences(sim)[node] = tuple(earlier._replace(last=call.end))
        else:
            _silences(sim)[node] = call.start, call.end, call.end, commands


def count_timeout(memory: dict[str, Any], call: Call) -> None:
    """Count the completed `call` if it timed out, unless it was sent while the nodes started, before any success."""
    if call.outcome == "ok":
        memory.setdefault("first success", call.end)
    elif not call.reply and call.start >= memory.get("first success", NEVER):
        memory["timeouts"] = memory.get("timeouts", 0) + 1


def unexplained_timeouts(sim: NodeRun, memory: dict[str, Any]) -> str:
    """Describe the timeouts that `count_timeout` has counted, unless a fault or `--availability` allows them."""
    has_invalid_reply = "valid-replies" in sim.invariant_checker.broken  # such a call has no reply either
    if not memory.get("timeouts") or sim.params.availability or has_invalid_reply or _has_excuse(sim):
        return ""
    return (
        f"{plural(memory['timeouts'], 'request')} timed out although the test had no fault; "
        "look for an error with --log-stderr, raise --timeout, or allow some failures with --availability"
    )


def record_reply(sim: NodeRun, node: int) -> None:
    """Record that a reply is sent to a client of `node` now, even if that client no longer waits for it."""
    sim.meters.tables.setdefault("last replies", {})[node] = (sim.now,)


def needs_follow_up(sim: NodeRun, node: int) -> bool:
    """Return whether only further requests can tell if `node` hangs."""
    if sim.params.revision < FOLLOW_UP_REVISION or workload_of(sim.params).has_final_reads:
        return False
    silence = _silence_of(sim, node)
    return silence is not None and not silence.is_followed_up and _is_unexplained(sim, node, silence)


def judge_silences(sim: NodeRun, last_calls: dict[str, Call]) -> Violation | str:
    """Return a violation if a node hangs. `last_calls` has the latest completed request to each node.

    Otherwise, return which nodes were silent at the end and what to change, or an empty string.
    """
    silences = {node: Silence(*values) for node, values in sorted(_silences(sim).items())}
    hung = {node: one for node, one in silences.items() if one.is_followed_up and _is_unexplained(sim, node, one)}
    if hung:
        names = [sim.names[node] for node in hung]
        wait = brief_duration(min(one.last - one.start for one in hung.values()))
        text = f"{', '.join(names)} stopped answering for {wait}, although the test had no fault"
        return violation(HANG, text, [last_calls[name] for name in names], has_deadline=True)
    if names := [sim.names[node] for node, silence in silences.items() if silence.is_long]:
        advice = "look for a deadlock, or raise --timeout or --time-limit"
        return f"{', '.join(names)} stopped answering in time, although no fault was active; {advice}"
    return ""


def _is_unexplained(sim: NodeRun, node: int, silence: Silence) -> bool:
    """Return whether the test had no fault, its network is fast, and `node` has not even replied too late."""
    (last_reply,) = sim.meters.tables.get("last replies", {}).get(node, (0,))
    return not _has_excuse(sim) and last_reply < silence.first


def _has_excuse(sim: NodeRun) -> bool:
    """Return whether the test has had a command or a fault, or its nodes send messages over a slow network."""
    is_network_slow = MIN_MESSAGE_DELAYS * sim.params.latency * SECOND > workload_of(sim.params).timeout
    has_slow_messages = is_network_slow and counters.SERVER_MESSAGES.value(sim)
    return bool(sim.user_commands or sim.fault_effects or has_slow_messages)


def _silence_of(sim: NodeRun, node: int) -> Silence | None:
    values = _silences(sim).get(node)
    return None if values is None else Silence(*values)


def _silences(sim: NodeRun) -> dict[int, tuple[int, ...]]:
    return sim.meters.tables.setdefault("silences", {})
