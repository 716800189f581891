"""The compliance report: who accessed what, when and by which right, and each breach of four rules."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from engine.base.duration import MILLISECOND, seconds
from engine.declarations.counters import Count
from scenarios.security.protocol import access
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.params import SecurityParams
from scenarios.security.protocol.worker import Worker
from scenarios.security.queries import counters
from scenarios.security.queries.evidence import Breach, Case, evidence_of
from scenarios.security.queries.run import SecurityRun

NOTICE = (
    "This report describes a simulation. It names the HIPAA and SOC 2 controls that its rules illustrate, and it "
    "certifies nothing."
)
RETENTION_TOLERANCE_US = MILLISECOND  # for the rounding of a drifting clock

Records = Sequence[Mapping[str, Any]]


class Rule(NamedTuple):
    """A rule, with the sections of 45 CFR and the Trust Services Criteria that it illustrates."""

    requirement: str
    hipaa: str
    soc2: str


RULES = {
    "access": Rule(
        "Each access is requested by the claimed client, is permitted by its token, and happens once.",
        "164.312(a)(1) access control; 164.312(d) person or entity authentication",
        "CC6.1 logical access security; CC6.3 role-based access",
    ),
    "encryption": Rule(
        "Data is encrypted in transit, and only its receiver can read it.",
        "164.312(e)(1) transmission security; 164.312(e)(2)(ii) encryption",
        "CC6.7 protection of data in transmission",
    ),
    "retention": Rule(
        "A worker deletes data at the end of the retention period.",
        "164.310(d)(2)(i) disposal",
        "C1.2 disposal of confidential information",
    ),
    "audit": Rule(
        "Every decision is in an audit log, and is never changed there.",
        "164.312(b) audit controls",
        "CC7.2 monitoring of system components",
    ),
}
BREACHES = {rule: Count(f"{rule} breaches") for rule in RULES}


# Finding breaches


def record_breach(sim: SecurityRun, rule: str, agent: int, detail: str) -> None:
    BREACHES[rule].add(sim)
    evidence_of(sim).breaches.append(Breach(sim.now, rule, agent, detail))


def review_access(sim: SecurityRun, case: Case, body: m.Body) -> None:
    """Record an accepted request, and any breach that it is."""
    counters.ACCESSES.add(sim)
    evidence_of(sim).accesses.append(case)
    client = sim.name_of(case.decision.subject)
    if problem := _access_problem(case, client):
        record_breach(sim, "access", case.agent, f"accepted {body.text} from {client}: {problem}")
    if not sim.params.encryption:
        record_breach(sim, "encryption", case.agent, f"accepted {body.text} from {client} in plaintext")


def _access_problem(case: Case, client: str) -> str:
    if case.is_forged:
        return "it is forged"
    if case.is_repeat:
        return "it is a repeat"
    if case.exceeds_role:
        return f"a {access.access_role(client)} may not do that"
    return "no right was checked" if case.decision.reason == access.UNCHECKED else ""


def retention_breach(params: SecurityParams, record: int, age: int) -> str:
    """Describe the breach if data that is `age` µs old should have been deleted; otherwise return an empty string."""
    if age <= params.retention_us + RETENTION_TOLERANCE_US:
        return ""
    return f"kept r{record} for {seconds(age):.2f}s; the limit is {params.retention:g}s"


def _overdue_records(sim: SecurityRun) -> Iterator[Breach]:
    """Yield a breach for each record that a worker should have deleted and still has."""
    for worker in sim.agents[m.FIRST_MEMBER : m.FIRST_MEMBER + sim.params.workers]:
        if isinstance(worker, Worker):
            for record, stored in worker.records.items():
                if detail := retention_breach(sim.params, record, sim.now - stored.truly_written):
                    yield Breach(sim.now, "retention", worker.id, detail)


def breach_counts(sim: SecurityRun) -> dict[str, int]:
    """Return the number of breaches of each rule."""
    counts = {rule: breaches.value(sim) for rule, breaches in BREACHES.items()}
    counts["retention"] += len(list(_overdue_records(sim)))
    return counts


# The report


def report(sim: SecurityRun) -> dict[str, Records]:
    """Return the report as the tables `compliance`, `controls`, `accesses` and `breaches`.

    `run --json` lists these tables. The report names controls only to illustrate them. Its times and ages are true
    ones, whatever a worker's clock says.

    Keys:
        compliance: One summary, with `notice`, `accesses`, `breaches`, `accesses_omitted` and `breaches_omitted`.
        controls: The access, encryption, retention and audit rules, with `rule`, `requirement`, `hipaa`, `soc2` and
            `breaches`.
        accesses: The newest 1,000 accepted requests, with `time`, `who`, `what`, `where`, `right` and `log_entry`.
        breaches: The newest 1,000 breaches, and data that is still overdue, with `time`, `rule`, `agent` and `detail`.
    """
    evidence, counts = evidence_of(sim), breach_counts(sim)
    breaches = [*evidence.breaches, *_overdue_records(sim)]
    summary = {
        "notice": NOTICE,
        "accesses": counters.ACCESSES.value(sim),
        "breaches": sum(counts.values()),
        "accesses_omitted": counters.ACCESSES.value(sim) - len(evidence.accesses),
        "breaches_omitted": sum(counts.values()) - len(breaches),
    }
    return {
        "compliance": [summary],
        "controls": [{"rule": name, **rule._asdict(), "breaches": counts[name]} for name, rule in RULES.items()],
        "accesses": [
            {
                "time": seconds(case.time),
                "who": sim.name_of(case.decision.subject),
                "what": case.decision.action,
                "where": sim.names[case.agent],
                "right": case.decision.reason,
                "log_entry": case.entry,
            }
            for case in evidence.accesses
        ],
        "breaches": [
            {"time": seconds(one.time), "rule": one.rule, "agent": sim.names[one.agent], "detail": one.detail}
            for one in breaches
        ],
    }


def report_rows(sim: SecurityRun) -> dict[str, list[tuple[str, ...]]]:
    """Return the tables of `report` as rows of text."""
    tables = report(sim)
    [summary] = tables["compliance"]
    overview: list[tuple[str, ...]] = [("notice", NOTICE)]
    for name in ("accesses", "breaches"):
        omitted = summary[f"{name}_omitted"]
        overview.append((name, f"{summary[name]:,}" + (f"; the oldest {omitted:,} are not listed" if omitted else "")))
    controls: list[tuple[str, ...]] = []
    for control in tables["controls"]:
        controls += [
            (control["rule"], "rule", control["requirement"]),
            ("", "HIPAA", control["hipaa"]),
            ("", "SOC 2", control["soc2"]),
            ("", "breaches", f"{control['breaches']:,}"),
        ]
    return {
        "compliance": overview,
        "controls": controls,
        "accesses": _timed_rows(tables["accesses"], "who", "what", "where", "right"),
        "breaches": _timed_rows(tables["breaches"], "rule", "agent", "detail"),
    }


def _timed_rows(records: Records, *columns: str) -> list[tuple[str, ...]]:
    rows = [(f"{record['time']:.3f}s", *[record[column] for column in columns]) for record in records]
    return [("when", *columns), *rows] if rows else []
