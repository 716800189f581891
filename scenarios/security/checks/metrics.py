"""The metrics of the security scenario, and the observers that collect the evidence for them."""

from engine.base.bounded import Recent
from engine.base.duration import SECOND
from engine.declarations.decorators import Row, counter, hears, metric, one_of, sees
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.security.checks import compliance
from scenarios.security.checks.adversary import adversary_of
from scenarios.security.protocol import access, notes
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.params import SecurityParams
from scenarios.security.protocol.party import x_of
from scenarios.security.protocol.principal import Principal
from scenarios.security.queries import counters
from scenarios.security.queries.cluster import authority_of, computed_totals
from scenarios.security.queries.evidence import MAX_REQUESTS, Case, evidence_of, learned_inputs
from scenarios.security.queries.run import SecurityRun


class SecurityMetrics(Scenario):
    """The success of the attacks, judged by what really happened."""

    params: SecurityParams

    @hears(notes.Answered)
    def count_denied_task(self, sim: SecurityRun, noted: Noted[notes.Answered]) -> None:
        if noted.data.denial:
            counters.DENIED_TASKS.add(sim)

    @hears(notes.Sent, notes.Decided, notes.Attacked, notes.Answered)
    def observe_activity(
        self, sim: SecurityRun, noted: Noted[notes.Sent | notes.Decided | notes.Attacked | notes.Answered]
    ) -> None:
        counters.LAST_ACTIVITY.set(sim, sim.now)

    @sees(m.AuditRequest)
    def observe_audit(self, sim: SecurityRun, sender: int, request: m.AuditRequest) -> None:
        counters.LAST_AUDIT.set(sim, sim.now)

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
        counters.FORGERIES_ACCEPTED.add(sim, is_forged)
        counters.REPLAYS_ACCEPTED.add(sim, is_repeat)
        entry = counters.DECISIONS_BY.per(noted.agent).add(sim) - 1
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
        counters.TAMPERED_BY.per(noted.agent).add(sim)
        compliance.record_breach(sim, "audit", noted.agent, f"rewrote entry {noted.data.entry} of its log")

    @hears(notes.Alarm)
    def observe_alarm(self, sim: SecurityRun, noted: Noted[notes.Alarm]) -> None:
        counters.ALARMS_ABOUT.per(noted.data.owner).add(sim)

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

    attacks = counter(
        notes.Attacked, "attempts to read, replay, alter, forge or intercept a message", row=Row("attacks")
    )
    read_by_adversary = counter(
        counters.OVERHEARD, "tasks, values and shares that the adversary has decoded", row=Row("secrets read")
    )
    forged_accepted = counter(
        counters.FORGERIES_ACCEPTED,
        "accepted requests that their claimed sender did not send in that form",
        row=Row("forgeries accepted", short_label="forgeries run"),
    )
    replays_accepted = counter(
        counters.REPLAYS_ACCEPTED,
        "requests accepted again, after a replay or a retransmission",
        row=Row("replays accepted", short_label="replays run"),
    )
    denied = counter(notes.Denied, "requests, responses and handshakes that were refused", row=Row("denials"))
    audit_gaps = counter(
        compliance.BREACHES["audit"],
        "decisions that are missing from an audit log, or were rewritten there",
        row=Row("audit gaps"),
    )
    audit_alarms = counter(notes.Alarm, "times that a log has failed the auditor's proofs", row=Row("audit alarms"))
    answered = counter(
        counters.ANSWERED,
        "tasks for which the client has a result or a denial",
        counts_operations=True,
        row=Row("answered"),
    )

    @metric(cumulative=True, row=Row("breaches"))
    def breaches(self, sim: SecurityRun) -> int:
        """Breaches of the access, encryption, retention and audit rules."""
        return sum(compliance.breach_counts(sim).values())

    @metric(theory="the sum of the inputs", row=Row("sum"))
    def sum(self, sim: SecurityRun) -> int | None:
        """Sum that the parties have computed."""
        totals = computed_totals(sim)
        return None if totals is None else totals[0]

    @metric(theory="the number of votes for yes", row=Row("yes votes"))
    def yes_votes(self, sim: SecurityRun) -> int | None:
        """Votes for yes that the parties have counted."""
        totals = computed_totals(sim)
        return None if totals is None else totals[1]

    @metric(row=Row("inputs known"))
    def inputs_learned(self, sim: SecurityRun) -> int | None:
        """Secret numbers of other parties that the adversary and the curious parties can reconstruct."""
        return len(learned_inputs(sim)) if self.params.mode == "mpc" else None
