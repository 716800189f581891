"""The invariants of the security scenario."""

from collections.abc import Iterator
from typing import Any

from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, one_of, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import LONGEST_EXPONENTIAL, Harm, Work
from engine.runtime.observers.invariants import NOT_CHECKED, Unpromised
from engine.runtime.trace.trace import Noted
from scenarios.security.checks.adversary import adversary_of
from scenarios.security.checks.compliance import BREACHES
from scenarios.security.protocol import messages as m
from scenarios.security.protocol import notes
from scenarios.security.protocol.auditor import Auditor
from scenarios.security.protocol.client import Client
from scenarios.security.protocol.params import SecurityParams
from scenarios.security.protocol.party import Party
from scenarios.security.protocol.principal import Principal
from scenarios.security.protocol.worker import Worker
from scenarios.security.queries import counters
from scenarios.security.queries.cluster import CURIOUS, auditor_of, authority_of, parties_of, true_totals
from scenarios.security.queries.evidence import evidence_of, learned_inputs
from scenarios.security.queries.run import SecurityRun


def measure_work(sim: SecurityRun) -> Work:
    """Count the tasks that were not denied or, in a joint computation, the parties that have finished."""
    frauds = (
        Harm("forged request", "accepted", counters.FORGERIES_ACCEPTED.value(sim), is_fraud=True),
        Harm("replayed request", "accepted", counters.REPLAYS_ACCEPTED.value(sim), is_fraud=True),
        Harm("message", "read by the adversary", counters.OVERHEARD.value(sim), is_fraud=True),
        Harm("audit record", "rewritten or missing", BREACHES["audit"].value(sim), is_fraud=True),
    )
    if sim.params.mode == "mpc":
        parties = parties_of(sim)
        done = sum([party.is_done for party in parties])
        return Work("party", "finished", done, len(parties) - done, harms=frauds)
    clients, denied = sim.alive(Client), counters.DENIED_TASKS.value(sim)
    waiting = sum([(client.task is not None) + len(client.queue) for client in clients])
    has_load = any(client.generates for client in clients)
    gap = LONGEST_EXPONENTIAL / sim.params.rate if has_load else 0
    harms = (*frauds, Harm("task", "denied", denied))
    return Work(
        "task", "completed", counters.ANSWERED.value(sim) - denied, waiting or (None if has_load else 0), gap, harms
    )


class SecurityInvariants(Scenario):
    """The guarantees of the defences. An invariant is violated when an attack meets no defence."""

    params: SecurityParams

    @safety(notes.Overheard)
    def confidential(self, sim: SecurityRun, noted: Noted[notes.Overheard], memory: dict[Any, Any]) -> str:
        """The adversary reads no task, value or share."""
        packet = noted.data.packet
        text = f"the adversary decoded {noted.data.text} from {sim.name_of(packet.source)}"
        adversary = adversary_of(sim)
        if self.params.encryption and adversary.stolen_serial is not None and packet.target == adversary.victim:
            return Unpromised(f"{text} with a stolen key")
        return text

    @safety(notes.Allowed)
    def authentic(self, sim: SecurityRun, noted: Noted[notes.Allowed], memory: dict[Any, Any]) -> str:
        """An accepted request was sent, in that form, by its claimed sender."""
        if not evidence_of(sim).cases[-1].is_forged:
            return ""
        subject, adversary = noted.data.subject, adversary_of(sim)
        text = f"{sim.names[noted.agent]} accepted {noted.data.action}, which {sim.name_of(subject)} did not send"
        if self.params.signatures and adversary.stolen_serial is not None and subject == adversary.victim:
            lowest_valid = one_of(Principal, sim, noted.agent).serials.get(subject, 0)
            if adversary.stolen_serial >= lowest_valid:
                return Unpromised(f"{text}; a stolen key works until its revocation arrives")
        return text

    @safety(notes.Allowed)
    def at_most_once(self, sim: SecurityRun, noted: Noted[notes.Allowed], memory: dict[Any, Any]) -> str:
        """No request is accepted twice."""
        case = evidence_of(sim).cases[-1]
        if not case.is_repeat:
            return ""
        text = f"{sim.names[noted.agent]} accepted {noted.data.action} from {sim.name_of(noted.data.subject)} again"
        if self.params.encryption and case.interference == "replayed":
            return f"{text}; real Noise rejects an exact copy, but this channel omits that check"
        return text

    @safety(notes.Allowed)
    def authorized(self, sim: SecurityRun, noted: Noted[notes.Allowed], memory: dict[Any, Any]) -> str:
        """A worker executes only what the client's role permits."""
        client = sim.name_of(noted.data.subject)
        if not evidence_of(sim).cases[-1].exceeds_role:
            return ""
        return f"{sim.names[noted.agent]} accepted {noted.data.action}, which the role of {client} does not permit"

    @safety(notes.Allowed, notes.Denied, notes.Revoked)
    def decisions_logged(
        self, sim: SecurityRun, noted: Noted[notes.Allowed | notes.Denied | notes.Revoked], memory: dict[Any, Any]
    ) -> str:
        """An agent's audit log has one entry for each of its decisions."""
        decisions = counters.DECISIONS_BY.per(noted.agent).value(sim)
        size = one_of(Principal, sim, noted.agent).log.size
        if size == decisions:
            return ""
        return f"{sim.names[noted.agent]} has made {plural(decisions, 'decision')}, but its log has {size}"

    @safety(notes.Alarm)
    def no_false_alarm(self, sim: SecurityRun, noted: Noted[notes.Alarm], memory: dict[Any, Any]) -> str:
        """A log fails an audit only if its owner has tampered with it or is Byzantine."""
        owner = noted.data.owner
        if owner in sim.lifecycle.misbehaved or counters.TAMPERED_BY.per(owner).value(sim):
            return ""
        return f"the log of {sim.names[owner]} {noted.data.problem}, although nobody tampered with it"

    @safety(notes.Computed, notes.Inconsistent)
    def correct_totals(
        self, sim: SecurityRun, noted: Noted[notes.Computed | notes.Inconsistent], memory: dict[Any, Any]
    ) -> str:
        """A party's result is the sum of all numbers and of all votes. Only a Byzantine party can prevent one."""
        byzantine = sum([party.id in sim.lifecycle.misbehaved for party in parties_of(sim)])
        if isinstance(noted.data, notes.Inconsistent):
            return "" if byzantine else f"the shares of {sim.names[noted.agent]} do not fit together"
        expected = true_totals(sim)
        if (noted.data.total, noted.data.yes) == expected:
            return ""
        text = f"{sim.names[noted.agent]} computed {noted.data.total} and {noted.data.yes} instead of {expected}"
        return Unpromised(f"{text}, with more than t false shares") if byzantine > self.params.threshold else text

    @safety(notes.Allowed, notes.Overheard, "byzantine")
    def inputs_private(self, sim: SecurityRun, noted: Noted, memory: dict[Any, Any]) -> str:
        """The adversary and up to t curious parties cannot reconstruct another party's number."""
        if self.params.mode != "mpc":
            return NOT_CHECKED
        if not (learned := learned_inputs(sim)):
            return ""
        dealer, number = next(iter(learned.items()))
        text = f"the adversary knows that the number of {sim.names[dealer]} is {number}"
        curious = sum([party.mode == CURIOUS for party in parties_of(sim)])
        return Unpromised(f"{text}, from more than t curious parties") if curious > self.params.threshold else text

    @safety(notes.Sent, notes.Answered)
    def true_answers(self, sim: SecurityRun, noted: Noted[notes.Sent | notes.Answered], memory: dict[Any, Any]) -> str:
        """With signatures, a client takes a task as done only if its worker has executed it."""
        note = noted.data
        if isinstance(note, notes.Sent):
            memory[noted.agent] = note
            return NOT_CHECKED
        if note.denial or not self.params.signatures:
            return NOT_CHECKED
        sent = memory[noted.agent]
        if evidence_of(sim).requests[noted.agent].get((sent.peer, sent.body)):
            return ""
        client, worker = sim.names[noted.agent], sim.names[sent.peer]
        return f"{client} takes {sent.body.text} as done, but {worker} has not executed it"

    @safety(notes.Decided, notes.Disposed)
    def records_kept(
        self, sim: SecurityRun, noted: Noted[notes.Decided | notes.Disposed], memory: dict[Any, Any]
    ) -> str:
        """A record has the value of its last accepted write, until it is deleted or its retention ends."""
        note, worker = noted.data, sim.agents[noted.agent]
        if not isinstance(worker, Worker):
            return NOT_CHECKED
        if isinstance(note, notes.Disposed):
            if memory.get((worker.id, note.record), (None, 0))[1] <= worker.ctx.now:
                memory.pop((worker.id, note.record), None)
            return NOT_CHECKED
        task = note.body
        if not isinstance(task, m.Task) or note.decision.failed is not None:
            return NOT_CHECKED
        expected, _ = memory.get((worker.id, task.record), (None, 0))  # The task has not been executed yet.
        if task.operation == "write":
            memory[worker.id, task.record] = task.value, worker.ctx.now + self.params.retention_us
        elif task.operation == "delete":
            memory.pop((worker.id, task.record), None)
        actual = worker.records[task.record].value if task.record in worker.records else None
        if actual == expected or "skew" in sim.disturbed:  # A clock that was changed can end the retention early.
            return ""
        found = f"{worker.name} has {actual or 'nothing'} in record {task.record} instead of {expected or 'nothing'}"
        return found + sim.holds.clock_hint

    @durability
    def state_is_durable(self, sim: SecurityRun, agent: Agent) -> Iterator[str]:
        """A crash loses no log entry, revocation, tree head, record, task or share."""
        if isinstance(agent, Principal):
            yield f"its log of {plural(agent.log.size, 'decision')}"
            for subject, serial in agent.serials.items():
                yield f"the revocation of certificate {serial - 1} of {sim.name_of(subject)}"
        match agent:
            case Auditor():
                yield from [f"the tree head {head.size} of {sim.names[owner]}" for owner, head in agent.heads.items()]
            case Worker():
                yield from [f"the value {stored.value} of record {record}" for record, stored in agent.records.items()]
            case Client():
                yield f"its {plural(len(agent.queue) + (agent.task is not None), 'unanswered task')}"
            case Party():
                yield from [f"the share from {sim.names[dealer]}" for dealer in agent.shares]
                yield from [f"the total from {sim.names[dealer]}" for dealer in agent.totals]

    @liveness(work=measure_work)
    def work_completes(self, sim: SecurityRun) -> str:
        """Every task is eventually answered, and every party finishes the computation."""
        if self.params.mode == "mpc":
            waiting = [party.name for party in parties_of(sim) if not party.is_done]
            return f"{', '.join(waiting)} must still finish" if waiting else ""
        for agent in sim.present():
            client = sim.agents[agent]
            if isinstance(client, Client) and client.task is not None:
                return f"{client.name} waits for the answer to {client.task.text}"
            if isinstance(client, Client) and client.generates and not self.is_endless:
                return f"{client.name} has generated {client.generated} of {self.params.tasks} tasks"
        return ""

    @liveness
    def logs_audited(self, sim: SecurityRun) -> str:
        """The auditor eventually has the current tree head of every running agent's log."""
        auditor = auditor_of(sim)
        for agent in sim.alive(Principal):
            if auditor.head_of(agent.id) != m.TreeHead(agent.log.size, agent.log.root()):
                return f"the log of {agent.name} has changed since its audit at size {auditor.head_of(agent.id).size}"
        return ""

    @liveness
    def revocations_spread(self, sim: SecurityRun) -> str:
        """A stolen key that is discovered is eventually revoked, and every running agent learns of each revocation."""
        authority = authority_of(sim)
        if authority.reports:
            return f"the stolen key of {sim.names[authority.reports[0][1]]} is not revoked yet"
        behind = [agent.name for agent in sim.alive(Principal) if agent.serials != authority.serials]
        return f"{behind[0]} has an old revocation list" if behind else ""
