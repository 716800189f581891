"""The result of `swarmscope node`, as JSON data, text and warnings. Nothing here reads the wall clock."""

import math
from collections.abc import Iterator, Mapping, Sequence

from msgspec.structs import replace

from app.base.reports import output
from app.runs.real_programs.exit_reason import last_error
from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.runtime.observers.evidence import Evidence
from engine.simulation import Simulation
from scenarios.real_programs.node import counters
from scenarios.real_programs.node.final_reads import UNANSWERED
from scenarios.real_programs.node.invariants import unanswered_requests, violations
from scenarios.real_programs.node.metrics import advice_given
from scenarios.real_programs.node.nemesis import service_fault_advice
from scenarios.real_programs.node.phases import Phase
from scenarios.real_programs.node.protocol import shorten
from scenarios.real_programs.node.schedule import current_phase, load_seconds
from scenarios.real_programs.node.silences import HANG
from scenarios.real_programs.node.views import evidence_lines

STDERR_LINES = 20  # of each node
SHOWN_LINES = 8  # of those, in the text about a node, unless they have an error, whose traceback needs them all
SHOWN_NODES = 3
MAX_LINE_CHARS = 200
MIN_RATE_SHARE = 0.9  # of the requested rate
LIMITING_BUSY_SHARE = 0.6  # from which Swarmscope, and not the program, is taken to have limited the rate
OVERLOADED_BUSY_SHARE = 0.9


def result_data(sim: Simulation, standard_error: Mapping[str, Sequence[str]]) -> output.Data:
    """Return the keys of `run --json`, with the verdict `valid` and the end of each node's standard error.

    The output has the keys of [`run`](#run) except `findings`, and these.

    Keys:
        valid: True, false, or null if the result is inconclusive.
        workload: The name of the workload.
        violations: The `invariant`, `anomaly`, `explanation` and `evidence` of each violation. The evidence is a list
            of requests with their replies.
        unanswered: By node: the `requests` that timed out, and the last `error` that it logged.
        logged_errors: Each node's last logged error.
        stderr: The last 20 lines of each node's standard error.
        warnings: The warnings, which are also printed on standard error.
        tests: The number of tests that ran.
        nondeterminism: Only in virtual time. If a node acted differently when a failed test was repeated, it has the
            `node`, the `time`, and what the node did in the `first` and the `second` run. Otherwise it is null.
    """
    data = output.run_result_data(sim)
    evidence = node_evidence(sim, data)
    valid = False if output.has_failed(data) else not evidence.inconclusive or None
    stderr = {name: list(lines)[-STDERR_LINES:] for name, lines in standard_error.items()}
    errors = {name: error for name, lines in standard_error.items() if (error := last_error(lines))}
    unanswered = {
        node: {"requests": count, "error": errors.get(node)} for node, count in unanswered_requests(sim).items()
    }
    more = {"evidence": evidence.as_data(), "unanswered": unanswered, "logged_errors": errors, "stderr": stderr}
    return {"valid": valid, "workload": sim.params.workload, **data, **more}


def node_evidence(sim: Simulation, data: output.Data) -> Evidence:
    """Return what the test `sim` has checked. `data` has the keys of `run --json`."""
    evidence = output.run_evidence(sim, data)
    if current_phase(sim) == Phase.END:
        return evidence
    return replace(evidence, obstacle="the test was stopped before its final checks; let it run to its end")


def format_result(sim: Simulation, data: output.Data) -> str:
    """Format the `result_data` of `sim`, ending with the evidence and the verdict."""
    verdict = "✗ A check failed." if data["valid"] is False else node_evidence(sim, data).report("✓ All checks passed.")
    tables = output.format_run_result(sim, data, with_tables=False)
    return "\n\n".join([tables, *_evidence(sim), *_standard_errors(sim, data), verdict])


def _standard_errors(sim: Simulation, data: output.Data) -> Iterator[str]:
    """Yield the end of the standard error of nodes that left requests unanswered, starting with those with an error.

    Timeouts are usual in a test that passes with faults, so there only a node that has logged an error is shown.
    Unless the test passes, so is a node that has logged an error and still answers, as after the end of one thread.
    """
    unanswered, stderr = data["unanswered"], data["stderr"]
    nodes = [node for node in unanswered if unanswered[node]["error"]]
    if not data["valid"]:
        nodes += [node for node in data["logged_errors"] if node not in nodes]
    if not (data["valid"] and sim.user_commands):
        nodes += [node for node in unanswered if node not in nodes and stderr.get(node)]
    for node in nodes[:SHOWN_NODES]:
        error = data["logged_errors"].get(node)
        lines = stderr[node] if error in stderr[node] else stderr[node][-SHOWN_LINES:]
        if error and error not in lines:
            lines = [error, "…", *lines]
        symptom = "logged an error"
        if node in unanswered:
            symptom = f"did not answer {plural(unanswered[node]['requests'], 'request')}"
        title = f"{node} {symptom}. Its standard error ends with:"
        yield "\n  ".join([title, *(shorten(line, MAX_LINE_CHARS) for line in lines)])


def _evidence(sim: Simulation) -> Iterator[str]:
    for name, found in violations(sim).items():
        yield "\n  ".join([f"Evidence for {name}", str(found), *evidence_lines(found)])


def result_warnings(sim: Simulation, busy_s: float | None = 0.0) -> Iterator[str]:
    """Yield the warnings about a test.

    `busy_s` is how long Swarmscope was working while clients sent requests, and None in virtual time.
    """
    yield from sim.warnings
    yield from advice_given(sim)
    if "partition" in sim.disturbed and not sim.fault_effects and (advice := service_fault_advice(sim)):
        yield advice
    has_exited = "nodes-stay-up" in sim.invariant_checker.broken
    has_hung = any(found.anomaly in (UNANSWERED, HANG) for found in violations(sim).values())
    if (duration_s := load_seconds(sim)) and not (has_exited or has_hung):  # these explain a missed rate
        yield from _load_warnings(sim, duration_s, None if busy_s is None else min(1.0, busy_s / duration_s))


def _load_warnings(sim: Simulation, duration_s: float, busy_share: float | None) -> Iterator[str]:
    sent, wanted = counters.GENERATED_REQUESTS.value(sim), sim.params.rate * duration_s
    is_missed = sent < MIN_RATE_SHARE * wanted - 2 * math.sqrt(wanted)  # the intervals between requests are random
    missed = f"the rate was missed: clients sent {sent:,} of about {wanted:,.0f} requests"
    timeouts = sum(unanswered_requests(sim).values())
    if is_missed and timeouts and not sim.fault_effects and (busy_share or 0) < LIMITING_BUSY_SHARE:
        unanswered = f"The program did not answer {plural(timeouts, 'request')} in time, although there was no fault"
        yield f"{missed}. {unanswered}; look for an error with --log-stderr"
        return
    if busy_share is None:
        if is_missed:
            yield f"{missed}. {_blame_program(sim)}; raise --concurrency or lower --rate"
        return
    busy = f"busy for {busy_share:.0%} of the time"
    overload = "so latencies are too high, and checks may fail wrongly; lower --rate or the number of nodes"
    if not is_missed:
        if busy_share >= OVERLOADED_BUSY_SHARE:
            yield f"Swarmscope was {busy}, {overload}"
    elif busy_share >= LIMITING_BUSY_SHARE:
        yield f"{missed}. Swarmscope was the limit: it was {busy}, {overload}"
    else:
        advice = "raise --concurrency, lower --rate, or use an idle machine"
        yield f"{missed}. {_blame_program(sim)}, and Swarmscope was {busy}; {advice}"


def _blame_program(sim: Simulation) -> str:
    wait = brief_duration(counters.WAITING_TIME.value(sim) // max(1, counters.OPERATIONS.value(sim)))
    cause = "The program or the faults were" if sim.user_commands else "The program was"
    return f"{cause} the limit: {plural(sim.params.client_count, 'client')} waited {wait} for a reply on average"
