"""The checks of a test: those that every workload has, and the workload's own checker."""

from typing import Any

from engine.declarations.decorators import InvariantSpec, hears, liveness, safety
from engine.declarations.scenario import Scenario
from engine.runtime.observers.invariants import Unpromised
from engine.runtime.trace.trace import Noted
from scenarios.real_programs.node import counters
from scenarios.real_programs.node.calls import Call, Violation
from scenarios.real_programs.node.client import TIMED_OUT
from scenarios.real_programs.node.final_reads import judge_final_reads, record_final_read
from scenarios.real_programs.node.notes import (
    Completed,
    FinalCheck,
    InvalidReply,
    Invoked,
    ProgramExited,
    ProgramStarts,
    RequestFailed,
)
from scenarios.real_programs.node.params import NodeParams
from scenarios.real_programs.node.phases import Phase
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.schedule import current_phase
from scenarios.real_programs.node.silences import count_timeout, judge_silences, unexplained_timeouts
from scenarios.real_programs.node.workloads.registry import workload_of
from scenarios.real_programs.node.workloads.workload import Workload

MIN_ATTEMPTS = 5  # requests of one type that must all fail before that is a violation

Memory = dict[str, Any]


def workload_invariant(workload: Workload) -> InvariantSpec:
    """Return the invariant that runs the checker of `workload`."""
    return InvariantSpec(workload.invariant, "safety", workload.help, "check_history", "invoked|completed|final-check")


def violations(sim: NodeRun) -> dict[str, Violation]:
    """Return the violations that have evidence, by invariant."""
    return {name: memory["violation"] for name, memory in sim.invariant_checker.memory.items() if "violation" in memory}


def unanswered_requests(sim: NodeRun) -> dict[str, int]:
    """Return the number of requests that timed out, for each node that has any."""
    return {node: count for node in sim.params.node_names if (count := counters.TIMEOUTS_OF.per(node).value(sim))}


def _report(memory: Memory, violation: Violation) -> str:
    memory["violation"] = violation
    return str(violation)


def _missing_successes(sim: NodeRun) -> str:
    """Return why too few requests succeeded for a verdict on the history, or an empty string.

    A search does not check `available`, and would otherwise pass a program whose every write fails.
    """
    outcomes = sim.invariant_checker.memory["available"]
    for kind in outcomes.get("failures", ()):
        if kind not in outcomes["successes"]:
            return f"no {kind} request succeeded; raise --time-limit, or look for an error in a test with --log-stderr"
    return "" if sim.operations.completed else "no request succeeded; raise --rate or --time-limit"


def _has_reply(sim: NodeRun, noted: Any) -> bool:
    return isinstance(noted.data, InvalidReply) or bool(noted.data.call.reply)


class NodeInvariants(Scenario):
    params: NodeParams

    def check_history(self, sim: NodeRun, noted: Noted, memory: Memory) -> str:
        """Pass a note to the workload's checker, and return the violation that it reveals."""
        if "checker" not in memory:
            memory["checker"] = workload_of(self.params).new_checker()
        checker, note = memory["checker"], noted.data
        if isinstance(note, Invoked):
            checker.on_invoke(note.call)
            return ""
        final_reads = memory.setdefault("final reads", {})
        last_calls = memory.setdefault("last calls", {})
        if isinstance(note, Completed):
            if workload_of(self.params).has_final_reads:  # otherwise a last request follows up a timeout
                record_final_read(final_reads, note.call)
            last_calls[note.call.node] = note.call
            count_timeout(memory, note.call)
            result = checker.on_complete(note.call)
        elif not isinstance(result := checker.finish(), Violation):
            silent = judge_silences(sim, last_calls)
            hang = silent if isinstance(silent, Violation) else ""
            result = judge_final_reads(sim, final_reads) or hang or result or _missing_successes(sim) or silent
            result = result or unexplained_timeouts(sim, memory)
        if isinstance(result, Violation):
            del memory["checker"]  # it is not called again
            return _report(memory, result)
        return Unpromised(f"inconclusive: {result}") if result else ""

    @hears(Completed, FinalCheck)
    def count_success(self, sim: NodeRun, noted: Any) -> None:
        note = noted.data
        is_success = isinstance(note, Completed) and note.call.outcome == "ok" and not note.call.is_final
        sim.operations.count_completed(is_success)

    @hears(RequestFailed)
    def count_timeout(self, sim: NodeRun, noted: Any) -> None:
        if noted.data.reason == TIMED_OUT:
            counters.TIMEOUTS_OF.per(noted.data.node).add(sim)

    @safety(InvalidReply, Completed, only_if=_has_reply)
    def valid_replies(self, sim: NodeRun, noted: Any, memory: Memory) -> str:
        """Every reply has the type and the fields that the workload specifies."""
        if not isinstance(noted.data, InvalidReply):
            return ""
        call = noted.data.call
        return _report(memory, Violation("invalid reply", f"{call.node} to {call.type}: {noted.data.problem}", (call,)))

    @safety(ProgramStarts, ProgramExited)
    def nodes_stay_up(self, sim: NodeRun, noted: Any, memory: Memory) -> str:
        """No process exits by itself."""
        return f"{sim.names[noted.agent]} {noted.data.how}" if isinstance(noted.data, ProgramExited) else ""

    @safety(Completed, FinalCheck)
    def available(self, sim: NodeRun, noted: Any, memory: Memory) -> str:
        """Each type of request succeeds at least once, and the share of successes reaches `availability`."""
        failures: dict[str, list[Call]] = memory.setdefault("failures", {})  # the first few, by request type
        successes: dict[str, int] = memory.setdefault("successes", {})
        if isinstance(noted.data, Completed):
            call = noted.data.call
            memory["requests"] = memory.get("requests", 0) + 1
            if call.outcome == "ok":
                successes[call.type] = successes.get(call.type, 0) + 1
            elif len(failures.setdefault(call.type, [])) < MIN_ATTEMPTS:
                failures[call.type].append(call)
            return ""
        unsuccessful = {kind: calls for kind, calls in failures.items() if kind not in successes}
        for kind, calls in unsuccessful.items():
            if len(calls) == MIN_ATTEMPTS or not successes:
                return _report(memory, Violation("unavailable", f"no {kind} request succeeded", (calls[0],)))
        succeeded, total = sum(successes.values()), memory.get("requests", 0)
        if total and succeeded / total < self.params.availability:
            text = f"{succeeded:,} of {total:,} requests succeeded, which is below {self.params.availability * 100:g}%"
            return _report(memory, Violation("unavailable", text, (next(iter(failures.values()))[0],)))
        if unsuccessful:
            kind = next(iter(unsuccessful))
            return Unpromised(f"inconclusive: no {kind} request succeeded, but few were sent; raise --time-limit")
        if self.params.rate and not counters.OPERATIONS.value(sim):
            return Unpromised("inconclusive: no request was sent; raise --rate or --time-limit")
        return ""

    @liveness
    def test_finishes(self, sim: NodeRun) -> str:
        """The test reaches its end, where the checkers see the whole history."""
        return "" if current_phase(sim) == Phase.END else "the final checks have not run"
