"""The metrics of the security scenario, and the observers that collect the evidence for them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from engine.base.bounded import Recent
from engine.base.duration import SECOND
from engine.declarations.decorators import counter, hears, metric, one_of, sees
from engine.declarations.scenario import Scenario
from engine.declarations.theory import Theory
from engine.runtime.trace.trace import Noted
from scenarios.security.checks import compliance
from scenarios.security.protocol import access, notes
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.params import SecurityParams
from scenarios.security.protocol.party import x_of
from scenarios.security.protocol.principal import Principal
from scenarios.security.queries.cluster import adversary_of, authority_of, computed_totals, true_totals
from scenarios.security.queries.evidence import MAX_REQUESTS, Case, evidence_of, learned_inputs
from scenarios.security.queries.run import SecurityRun

LAST_ACTIVITY = "last activity"
"""The gauge with the time in µs of the latest request, decision or attack."""
LAST_AUDIT = "last audit"
"""The gauge with the time in µs of the latest audit."""


class SecurityMetrics(Scenario):
    """The success of the attacks, judged by what really happened."""

    params: SecurityParams

    @hears(notes.Answered)
    def count_denied_task(self, sim: SecurityRun, noted: Noted[notes.Answered]) -> None:
        if noted.data.denial:
            sim.meters.count("denied tasks")

    @hears(notes.Sent, notes.Decided, notes.Attacked, notes.Answered)
    def observe_activity(
        self, sim: SecurityRun, noted: Noted[notes.Sent | notes.Decided | notes.Attacked | notes.Answered]
    ) -> None:
        sim.meters.gauge(LAST_ACTIVITY, sim.now)

    @sees(m.AuditRequest)
    def observe_audit(self, sim: SecurityRun, sender: int, request: m.AuditRequest) -> None:
        sim.meters.gauge(LAST_AUDIT, sim.now)

    @hears(notes.Sent)
    def observe_request(self, sim: SecurityRun, noted: Noted[notes.Sent]) -> None:
        requests = evidence_of(sim).requests
        if noted.agent not in requests:
            requests[noted.agent] = Recent(MAX_REQUESTS)
        requests[noted.agent].is_new((noted.data.peer, noted.data.body), False)

    @hears(notes.Decided)
    def observe_decision(self, sim: SecurityRun, noted: Noted[notes.Decided]) -> None:
        evidence, decision, body = evidence_of(sim), noted.data.decision, noted.data.body
        is_forged = is_repeat = exceeds_role = False
        if body is not None and decision.failed is None:
            requests, key = evidence.requests.get(decision.subject), (noted.agent, body)
            if requests is None or key not in requests:
                is_forged = True
            else:
                is_repeat, requests[key] = requests[key], True
            role = access.access_role(sim.name_of(decision.subject))
            exceeds_role = isinstance(body, m.Task) and body.operation not in access.PERMISSIONS[role]
        sim.meters.count("forged accepted", is_forged)
        sim.meters.count("replays accepted", is_repeat)
        entry = sim.meters.count(f"decisions by {noted.agent}") - 1
        packet = noted.data.packet
        interference = None if packet is None else evidence.interference.get(packet)
        if (is_forged or is_repeat) and adversary_of(sim).attack_includes(interference):
            evidence.score.accepted += 1
        case = Case(
            sim.now, noted.agent, entry, decision, interference, is_forged, is_repeat, exceeds_role, noted.index
        )
        evidence.cases.append(case)
        if body is not None and decision.failed is None:
            compliance.review_access(sim, case, body)
        log = one_of(Principal, sim, noted.agent).log
        if log.leaves[-1:] != [decision.encode()]:
            compliance.record_breach(sim, "audit", noted.agent, f"its decision on {decision.action} is not in its log")

    @hears(notes.Tampered)
    def observe_tampering(self, sim: SecurityRun, noted: Noted[notes.Tampered]) -> None:
        sim.meters.count(f"tampered by {noted.agent}")
        compliance.record_breach(sim, "audit", noted.agent, f"rewrote entry {noted.data.entry} of its log")

    @hears(notes.Alarm)
    def observe_alarm(self, sim: SecurityRun, noted: Noted[notes.Alarm]) -> None:
        sim.meters.count(f"alarms about {noted.data.owner}")

    @hears(notes.Disposed)
    def observe_disposal(self, sim: SecurityRun, noted: Noted[notes.Disposed]) -> None:
        if detail := compliance.retention_breach(self.params, noted.data.record, noted.data.age):
            compliance.record_breach(sim, "retention", noted.agent, detail)

    @hears(notes.Attacked)
    def observe_attempt(self, sim: SecurityRun, noted: Noted[notes.Attacked]) -> None:
        if adversary_of(sim).attack_includes(noted.data.how):
            evidence_of(sim).score.attempts += 1

    @hears(notes.Injected)
    def observe_injection(self, sim: SecurityRun, noted: Noted[notes.Injected]) -> None:
        evidence_of(sim).interference.put(noted.data.packet, noted.data.how)

    @hears(notes.Overheard)
    def observe_disclosure(self, sim: SecurityRun, noted: Noted[notes.Overheard]) -> None:
        evidence, packet, body = evidence_of(sim), noted.data.packet, noted.data.body
        text = f"{body.text} from {sim.name_of(packet.source)}"
        evidence.interference.put(packet, "overheard")
        evidence.overheard.append(text)
        evidence.score.read += 1
        if isinstance(body, m.Share) and body.stage == "input":
            evidence.overheard_shares.setdefault(packet.source, {})[x_of(packet.target)] = body.number
        compliance.record_breach(sim, "encryption", m.BROKER, f"the adversary decoded {text}")

    @hears(notes.KeyStolen)
    def report_theft(self, sim: SecurityRun, noted: Noted[notes.KeyStolen]) -> None:
        """Play the operator who discovers the theft after `revoke_after`."""
        if self.params.signatures and self.params.revoke_after:
            discovered = sim.now + round(self.params.revoke_after * SECOND)
            authority_of(sim).reports.append((discovered, noted.data.victim, noted.data.serial))

    attacks = counter(notes.Attacked, "attempts to read, replay, alter, forge or intercept a message")
    read_by_adversary = counter(notes.Overheard, "tasks, values and shares that the adversary has decoded")
    forged_accepted = counter(
        "forged accepted", "accepted requests that their claimed sender did not send in that form"
    )
    replays_accepted = counter("replays accepted", "requests accepted again, after a replay or a retransmission")
    denied = counter(notes.Denied, "requests, responses and handshakes that were refused")
    audit_gaps = counter("audit breaches", "decisions that are missing from an audit log, or were rewritten there")
    audit_alarms = counter(notes.Alarm, "times that a log has failed the auditor's proofs")
    answered = counter(notes.Answered, "tasks for which the client has a result or a denial", counts_operations=True)

    @metric(cumulative=True)
    def breaches(self, sim: SecurityRun) -> int:
        """Breaches of the access, encryption, retention and audit rules."""
        return sum(compliance.breach_counts(sim).values())

    @metric(theory="the sum of the inputs")
    def sum(self, sim: SecurityRun) -> int | None:
        """Sum that the parties have computed."""
        totals = computed_totals(sim)
        return None if totals is None else totals[0]

    @metric(theory="the number of votes for yes")
    def yes_votes(self, sim: SecurityRun) -> int | None:
        """Votes for yes that the parties have counted."""
        totals = computed_totals(sim)
        return None if totals is None else totals[1]

    @metric()
    def inputs_learned(self, sim: SecurityRun) -> int | None:
        """Secret numbers of other parties that the adversary and the curious parties can reconstruct."""
        return len(learned_inputs(sim)) if self.params.mode == "mpc" else None

    def theories(self, sim: SecurityRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
        """Return 0 for each attack that the enabled defences rule out, and the true totals."""
        params = self.params
        is_authentic = params.signatures and adversary_of(sim).stolen_serial is None
        ruled_out = {
            "read_by_adversary": params.encryption and is_authentic,
            "forged_accepted": is_authentic,
            "replays_accepted": params.replay_protection,
        }
        theories = {name: Theory(0) for name, is_ruled_out in ruled_out.items() if is_ruled_out}
        if totals := true_totals(sim):
            theories |= {"sum": Theory(totals[0]), "yes_votes": Theory(totals[1])}
        return theories
