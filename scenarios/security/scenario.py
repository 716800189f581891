"""The security scenario: the list of its parts, and its agents, end condition and commands."""

import re
from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from engine.base.duration import SECOND
from engine.base.errors import CommandError, abbreviate
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role, arg, command, one_of
from engine.declarations.partitions import ProposedPartition
from scenarios.catalog import introduction_of
from scenarios.common.outcomes import with_failures
from scenarios.security import screen
from scenarios.security.checks import compliance, theory
from scenarios.security.checks.adversary import CompromisedBroker, adversary_of
from scenarios.security.checks.faults import MISBEHAVIOURS, rewrite_entry
from scenarios.security.checks.invariants import SecurityInvariants
from scenarios.security.checks.metrics import SecurityMetrics
from scenarios.security.commentary import headlines, stories
from scenarios.security.commentary.guide import GUIDE
from scenarios.security.commentary.tutorials import EXPERIMENTS
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.auditor import Auditor
from scenarios.security.protocol.authority import Authority
from scenarios.security.protocol.broker import Broker
from scenarios.security.protocol.client import RECORDS_PER_WORKER, Client
from scenarios.security.protocol.params import ATTACKS, MPC_ATTACKS, Attack, SecurityParams
from scenarios.security.protocol.party import Party
from scenarios.security.protocol.principal import Principal
from scenarios.security.protocol.spec import PROTOCOL
from scenarios.security.protocol.worker import Worker
from scenarios.security.queries import counters
from scenarios.security.queries.cluster import auditor_of, authority_of, computed_totals
from scenarios.security.queries.evidence import Score, evidence_of
from scenarios.security.queries.run import SecurityRun

HORIZON_MARGIN_S = 600.0  # for faults and late commands; a run with a limited load normally ends by itself
MAX_HORIZON_S = 1_000_000.0
TIMEOUTS_PER_TASK = 10  # allows for a handshake and retries under attack


class Security(SecurityMetrics, SecurityInvariants):
    """The parts of `security`. `scenarios/catalog.py` has its description."""

    name, title, family, question, description = introduction_of("security")
    sources = (
        "T. Perrin, The Noise Protocol Framework, revision 34, 2018",
        "B. Laurie, A. Langley and E. Kasper, Certificate Transparency, RFC 6962, 2013",
        "A. Birgisson et al., Macaroons: Cookies with Contextual Caveats, NDSS 2014",
        "A. Shamir, How to Share a Secret, Communications of the ACM 22(11), 1979",
        "M. Ben-Or, S. Goldwasser and A. Wigderson, Completeness Theorems for Non-Cryptographic Fault-Tolerant "
        "Distributed Computation, STOC 1988",
    )
    presets: ClassVar[Mapping[str, Mapping[str, Any]]] = {
        "demo": {"attack": "replay", "tasks": 0},
        "undefended": {"signatures": False, "encryption": False, "replay_protection": False, "access_control": False},
    }
    preview_at = 5.0

    # protocol/
    Params = SecurityParams
    protocol_spec = PROTOCOL
    phases = "handshake", "call", "response"
    roles = (
        Role("broker", Broker, count=1),
        Role("authority", Authority, count=1),
        Role("auditor", Auditor, count=1),
        Role("w-{}", Worker, count="workers"),
        Role("c-{}", Client, count="clients"),
        Role("p-{}", Party, count="parties"),
    )

    # checks/ (the base classes have the metrics and invariants; `create` gives the broker to the adversary)
    misbehaviours = MISBEHAVIOURS
    max_byzantine: ClassVar[Mapping[str, int | str]] = {"broker": 1, "client": 1, "worker": 1, "party": "threshold"}
    hunt_params: ClassVar[Mapping[str, Any]] = {"clients": 2, "workers": 1, "tasks": 2, "rate": 2.0, "parties": 3}
    hunt_variations = ("attack", "mode", "revoke_after=1")
    theories = staticmethod(theory.theories)
    result_tables = staticmethod(compliance.report)
    result_rows = staticmethod(compliance.report_rows)

    # commentary/
    guide = GUIDE
    experiments = EXPERIMENTS
    headlines = staticmethod(headlines.headlines)
    stories = stories.STORIES

    # screen.py
    stage = staticmethod(screen.main_view)
    detail = staticmethod(screen.detail)
    item_event = staticmethod(screen.item_event)
    agent_row = staticmethod(screen.agent_row)
    columns = screen.COLUMNS
    message_kinds = screen.MESSAGE_KINDS

    def __init__(self, params: SecurityParams | None = None) -> None:
        super().__init__(params)
        params = self.params
        if params.mode == "mpc":
            params.check_mpc()
        if not self.is_endless:
            task_s = TIMEOUTS_PER_TASK * params.timeout_us / SECOND + (1.5 / params.rate if params.rate else 0)
            self.horizon = min(MAX_HORIZON_S, HORIZON_MARGIN_S + params.tasks * task_s + params.revoke_after)

    # Agents

    def population(self) -> Sequence[tuple[str, str]]:
        absent = ("worker", "client") if self.params.mode == "mpc" else ("party",)
        return [(name, role) for name, role in super().population() if role not in absent]

    def newcomer(self, role: str) -> str:
        """Let only clients join, or parties that look on, because the records and the shares are already assigned."""
        return "party" if self.params.mode == "mpc" else "client"

    def next_name(self, role: str, number: int) -> str:
        if role == "party":
            return self._role_named(role).named(number - m.FIRST_MEMBER, self.params.parties)
        return self._role_named(role).named(number - m.FIRST_MEMBER - self.params.workers, self.params.clients)

    def create(self, name: str, role: str) -> Agent:
        return CompromisedBroker(self.params) if role == "broker" else super().create(name, role)

    @property
    def is_endless(self) -> bool:
        return self.params.mode == "tasks" and self.params.rate > 0 and not self.params.tasks

    def finished(self, sim: SecurityRun) -> str:
        """End the run when all work is done and audited, and the adversary has had time for its last move."""
        quiet_us = counters.LAST_AUDIT.value(sim, 0) - counters.LAST_ACTIVITY.value(sim, 0)
        if quiet_us < self.params.timeout_us or self.is_endless:
            return ""
        if self.work_completes(sim) or self.revocations_spread(sim) or self.logs_audited(sim):
            return ""
        if self.params.mode == "tasks":
            return self._count_tasks(sim)
        totals = computed_totals(sim)
        return "the shares are inconsistent" if totals is None else f"the sum is {totals[0]}; {totals[1]} vote yes"

    def _count_tasks(self, sim: SecurityRun) -> str:
        """Say how many tasks got a result, and what became of the others."""
        clients = [agent for agent in sim.agents if isinstance(agent, Client)]
        unsent = sum([self.params.tasks - client.generated for client in clients if client.generates])
        unanswered = unsent + sum([len(client.queue) + (client.task is not None) for client in clients])
        denied = counters.DENIED_TASKS.value(sim)
        sentence = "clients have left" if unanswered else "all tasks are answered and audited"
        failures = {"denied": denied, "unanswered": unanswered}
        return with_failures(sentence, failures, {"done": self.answered(sim) - denied})

    # Commands

    def default_partition(self, sim: SecurityRun) -> ProposedPartition:
        """Cut off the first worker or party."""
        side = [agent for agent in sim.present() if agent >= m.FIRST_MEMBER][:1] or sim.present()[:1]
        return ProposedPartition(side, f"{sim.names[side[0]]} gets no requests, revocations or audits")

    @command("attack replay", kind=arg("word", "the attack", *ATTACKS))
    def attack(self, sim: SecurityRun, kind: Attack) -> None:
        """Change the adversary's attack. stolen-key steals the current keys of the first client."""
        if self.params.mode == "mpc" and kind not in MPC_ATTACKS:
            raise CommandError(f"attack {kind} needs mode=tasks; with mode=mpc, use {', '.join(MPC_ATTACKS)}")
        sim.lifecycle.require_up(m.BROKER)
        adversary = adversary_of(sim)
        if kind != adversary.attack:
            evidence_of(sim).score = Score(start_event=sim.events)
        adversary.attack = kind
        sim.note(None, "command-effect", {"text": f"The adversary's attack is now “{kind}”"})
        if kind in ("none", self.params.attack):
            sim.end_fault("attack")
        else:
            sim.start_fault("attack")
        if kind == "stolen-key":
            adversary.steal(one_of(Client, sim, adversary.victim).serials.get(adversary.victim, 0))

    @command(
        "task c-1 read r3",
        client=arg("agent", "who sends it"),
        operation=arg("word", "a nurse may only read", "read", "write", "delete"),
        record=arg("word", "the name of the record, or its number"),
    )
    def task(self, sim: SecurityRun, client: int, operation: m.Operation, record: str) -> None:
        """Make a client send a task."""
        if self.params.mode != "tasks":
            raise CommandError("task needs mode=tasks")
        sender, records = one_of(Client, sim, client), RECORDS_PER_WORKER * self.params.workers
        match = re.fullmatch("r?([0-9]{1,9})", record)
        if match is None or not 1 <= int(match[1]) <= records:
            raise CommandError(f"there is no record {abbreviate(record)!r}; choose one from r1 to r{records}")
        sim.lifecycle.require_up(client)
        sender.submit(operation, int(match[1]))

    @command("revoke c-1", agent=arg("agent", "a client, a worker or a party"))
    def revoke(self, sim: SecurityRun, agent: int) -> None:
        """Revoke an agent's certificate. The agent gets new keys when it learns of that."""
        if not self.params.signatures:
            raise CommandError("revoke needs signatures=yes, because otherwise no agent checks certificates")
        if agent < m.FIRST_MEMBER:
            raise CommandError(f"cannot revoke {sim.names[agent]}; name a client, a worker or a party")
        sim.lifecycle.require_up(m.AUTHORITY)
        authority = authority_of(sim)
        authority.revoke(agent)
        authority.publish()

    @command("tamper w-1", agent=arg("agent", "the owner of the log"), entry=arg("int", "its number, from 0"))
    def tamper(self, sim: SecurityRun, agent: int, entry: int | None = None) -> None:
        """Rewrite an entry of an audit log; by default, the newest one that has been audited."""
        owner = sim.agents[agent]
        if not isinstance(owner, Principal):
            raise CommandError(f"{owner.name} has no audit log; name a worker, a client, a party or the authority")
        log, audited = owner.log, auditor_of(sim).head_of(agent).size
        if entry is None and not audited:
            raise CommandError(f"the log of {owner.name} has no audited entry yet; let the run continue first")
        index = audited - 1 if entry is None else entry
        if not log.first <= index < log.size:
            kept = f"choose one from {log.first} to {log.size - 1}" if log.leaves else "it is empty"
            raise CommandError(f"the log of {owner.name} has no entry {index}; {kept}")
        if not rewrite_entry(owner, index):
            raise CommandError(f"entry {index} of {owner.name} is already rewritten; give the number of another one")
        sim.start_fault("tamper", 0)
