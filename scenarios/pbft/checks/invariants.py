"""The safety and liveness invariants of PBFT."""

from collections.abc import Iterator
from typing import Any

from msgspec import Struct

from engine.base.bounded import Recent
from engine.base.plural import abbreviate_list
from engine.checkers.accounts import Account
from engine.checkers.guarantees import linearizable
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, hears, liveness, one_of, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import Work
from engine.protocols.ledger import account_of
from engine.protocols.replicated import short_digest
from engine.runtime.observers.invariants import NOT_CHECKED
from engine.runtime.trace.trace import Noted
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.params import PbftParams
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster, counters, observed
from scenarios.pbft.queries.run import PbftRun

CHECKED_SEQUENCE_NUMBERS = 4_096  # the invariants remember this many
CHECKED_REQUESTS_PER_CLIENT = 256
CLIENTS_PER_SKIPPED_COMPARISON = 16  # comparing two states takes longer with more accounts, so it is done less often


class FirstCommit(Struct, frozen=True):
    """The view and the batch with which a sequence number was first executed, and the replicas that had prepared it."""

    view: int
    digest: str
    prepared_by: tuple[int, ...]


def measure_work(sim: PbftRun) -> Work:
    """Count the requests that clients have a result for, and those that running correct clients have sent or queued."""
    clients = cluster.waiting_clients(sim)
    return Work(
        "request",
        "answered",
        counters.ANSWERED.value(sim),
        sum([1 + len(client.backlog) for client in clients]),
        delay=counters.LATENCY.name,
        open_arrivals=cluster.open_arrivals,
        oldest_arrival=min([client.sent_at for client in clients], default=0),
        chart_label="requests waiting",
    )


class PbftInvariants(Scenario):
    """The invariants of `Pbft`."""

    params: PbftParams
    invariants = (linearizable(Account()),)

    @hears(notes.Asked, observed.TwoFaced, notes.Answered)
    def record_operation(self, sim: PbftRun, noted: Noted[notes.Asked | observed.TwoFaced | notes.Answered]) -> None:
        """Record the start or end of a transfer in the history that `linearizable` checks.

        A Byzantine client gets no guarantee, but the payee may still receive what it signed.
        """
        client = one_of(Client, sim, noted.agent)
        ctx = client.ctx
        open_operations = sim.meters.tables.setdefault("operations", {})
        is_byzantine = client.id in sim.lifecycle.misbehaved
        if client.pending is not None:
            transfer = client.pending.transfer
            owners = (name for name in reversed(sim.names) if account_of(sim.seed, name) == transfer.to)
            payee = next(owners, transfer.to)
            if is_byzantine:
                # The second request of a two-faced client transfers one unit more.
                amount = transfer.amount + isinstance(noted.data, observed.TwoFaced)
                ctx.returned(ctx.invoked("may-receive", payee, amount))
            else:
                pay = ctx.invoked("pay", client.name, transfer.amount)
                open_operations[client.id] = pay, ctx.invoked("receive", payee, transfer.amount)
        elif client.id in open_operations:
            pay, receive = open_operations.pop(client.id)
            if is_byzantine:
                ctx.gave_up(pay)
                ctx.gave_up(receive)
            elif isinstance(noted.data, notes.Answered) and noted.data.result == "paid":
                ctx.returned(pay, True)
                ctx.returned(receive)
            else:
                ctx.failed(receive)
                ctx.returned(pay, False)

    @safety(notes.Executed, of_correct=True)
    def agreement(self, sim: PbftRun, noted: Noted[notes.Executed], memory: dict[Any, Any]) -> str:
        """no two correct replicas execute different batches at the same sequence number"""
        executed: notes.Executed = noted.data
        name = sim.names[noted.agent]
        first_digest, first_name = memory.setdefault(executed.seq, (executed.digest, name))
        memory.pop(executed.seq - CHECKED_SEQUENCE_NUMBERS, None)
        if first_digest == executed.digest:
            return ""
        return f"{name} executed {executed.digest} at seq {executed.seq}, but {first_name} executed {first_digest}"

    @safety(notes.Executed, of_correct=True)
    def total_order(self, sim: PbftRun, noted: Noted[notes.Executed], memory: dict[Any, Any]) -> str:
        """correct replicas execute blocks in sequence-number order, and agree on each block's parent"""
        executed: notes.Executed = noted.data
        seq = executed.seq
        name = sim.names[noted.agent]
        previous_seq = memory.get(name, 0)
        memory[name] = seq
        if seq <= previous_seq:
            return f"{name} executed seq {seq} after seq {previous_seq}"
        expected_parent = memory.get(seq - 1, executed.parent)
        memory.setdefault(seq, executed.block)
        memory.pop(seq - CHECKED_SEQUENCE_NUMBERS, None)
        if expected_parent == executed.parent:
            return ""
        return f"{name} executed seq {seq} after block {executed.parent}, but other replicas have {expected_parent}"

    @safety(notes.Accepts, notes.WantsView, of_correct=True)
    def keeps_its_word(
        self, sim: PbftRun, noted: Noted[notes.Accepts | notes.WantsView], memory: dict[Any, Any]
    ) -> str:
        """a correct replica accepts one pre-prepare per view and sequence number, and never returns to an earlier view;
        agreement depends on both (§4.2, §4.4)"""
        step = noted.data
        name = sim.names[noted.agent]
        if step.view < memory.get(name, 0):
            return f"{name} acted in view {step.view} after moving to view {memory[name]}"
        memory[name] = step.view
        if not isinstance(step, notes.Accepts):
            return ""
        if noted.agent not in memory:
            memory[noted.agent] = Recent(2 * self.params.log_size)  # all that it can accept while one is in its log
        view, digest = memory[noted.agent].get(step.number, (None, ""))
        memory[noted.agent].put(step.number, (step.view, step.digest))
        if view == step.view and digest != step.digest:
            return f"{name} accepted both {digest} and {step.digest} for seq {step.number} in view {view}"
        return ""

    @safety(notes.Asked, observed.TwoFaced, notes.Executed)
    def validity(
        self, sim: PbftRun, noted: Noted[notes.Asked | observed.TwoFaced | notes.Executed], memory: dict[Any, Any]
    ) -> str:
        """correct replicas execute only requests that clients sent"""
        if not isinstance(noted.data, notes.Executed):
            sent = memory.setdefault(noted.agent, Recent(CHECKED_REQUESTS_PER_CLIENT))
            sent.put(noted.data.timestamp, (*sent.get(noted.data.timestamp, ()), noted.data.digest))
            return NOT_CHECKED
        if noted.agent in sim.lifecycle.misbehaved:
            return NOT_CHECKED
        for client, timestamp, digest in noted.data.requests:
            if client in sim.lifecycle.misbehaved:
                continue  # any request that it signed is valid
            sent = memory.get(client, {})
            is_recent = timestamp > next(reversed(sent), 0) - CHECKED_REQUESTS_PER_CLIENT
            if is_recent and digest not in sent.get(timestamp, ()):
                return f"{sim.names[noted.agent]} executed a request {timestamp} that {sim.names[client]} never sent"
        return ""

    @safety(notes.Executed, of_correct=True)
    def at_most_once(self, sim: PbftRun, noted: Noted[notes.Executed], memory: dict[Any, Any]) -> str:
        """a correct replica executes each client's requests at most once, in timestamp order"""
        for client, timestamp, _ in noted.data.requests:
            previous = memory.get((noted.agent, client), -1)  # a Byzantine client may start at timestamp 0
            memory[noted.agent, client] = max(previous, timestamp)
            if timestamp <= previous:
                replica = sim.names[noted.agent]
                return f"{replica} executed request {timestamp} from {sim.names[client]} after request {previous}"
        return ""

    @safety(notes.Answered, of_correct=True)
    def true_answers(self, sim: PbftRun, noted: Noted[notes.Answered], memory: dict[Any, Any]) -> str:
        """the result that a correct client accepts is the one that correct replicas computed"""
        answered: notes.Answered = noted.data
        client = noted.agent
        results = {
            replica.id: replica.bank.replies[client][1]
            for replica in cluster.replicas(sim)
            if replica.bank.last_timestamp(client) == answered.timestamp
        }
        accepted = f"{sim.names[client]} accepted the result {answered.result!r} for request {answered.timestamp}"
        for replica_id, result in results.items():
            if result != answered.result and replica_id not in sim.lifecycle.misbehaved:
                return f"{accepted}, but {sim.names[replica_id]} computed {result!r}"
        return "" if answered.result in results.values() else f"{accepted}, which no replica computed"

    @safety(notes.Executed, notes.CutsLog, of_correct=True)
    def replicas_agree(self, sim: PbftRun, noted: Noted[notes.Executed | notes.CutsLog], memory: dict[Any, Any]) -> str:
        """correct replicas that have reached the same sequence number have the same accounts and last replies"""
        replica = one_of(Replica, sim, noted.agent)
        seq = replica.last_executed
        if seq % (1 + self.params.clients // CLIENTS_PER_SKIPPED_COMPARISON):
            return NOT_CHECKED
        for other in cluster.replicas(sim):
            if other.last_executed == seq and other is not replica and other.id not in sim.lifecycle.misbehaved:
                is_same = _service_state(replica) == _service_state(other)
                return "" if is_same else f"{replica.name} and {other.name} have different states after seq {seq}"
        return ""

    @safety(notes.Executed, notes.Accepts, notes.WantsView, of_correct=True)
    def commits_are_final(
        self, sim: PbftRun, noted: Noted[notes.Executed | notes.Accepts | notes.WantsView], memory: dict[Any, Any]
    ) -> str:
        """a batch is executed only after 2f+1 replicas have prepared it, and all later view-changes and views keep it
        (§4.2, §4.5.1)"""
        step = noted.data
        if isinstance(step, notes.Executed):
            return "" if step.seq in memory else _record_commit(sim, one_of(Replica, sim, noted.agent), step, memory)
        if isinstance(step, notes.WantsView):
            return _omitted_commit(one_of(Replica, sim, noted.agent), memory)
        commit = memory.get(step.number)
        if commit is None or step.view <= commit.view or step.digest == commit.digest:
            return ""
        accepted = f"{sim.names[noted.agent]} accepted {step.digest} for seq {step.number} in view {step.view}"
        return f"{accepted}, but {commit.digest} was committed in view {commit.view}"

    @safety(notes.CutsLog, of_correct=True)
    def checkpoints_are_certified(self, sim: PbftRun, noted: Noted[notes.CutsLog], memory: dict[Any, Any]) -> str:
        """a correct replica discards its log only up to a checkpoint that 2f+1 replicas have reached (§4.3)"""
        seq, byzantine = noted.data.seq, sim.lifecycle.misbehaved
        reached = sum([one.last_executed >= seq or one.id in byzantine for one in cluster.replicas(sim)])
        if reached >= _specified_quorum(self.params):
            return ""
        return f"{sim.names[noted.agent]} discarded its log up to seq {seq}, which only {reached} replicas have reached"

    @durability
    def state_is_durable(self, sim: PbftRun, agent: Agent) -> Iterator[str]:
        """a replica keeps its view, log, checkpoints and accounts in a crash, and a client its open request"""
        if isinstance(agent, Client):
            yield f"its timestamp {agent.timestamp}"
            if agent.pending is not None:
                yield f"its request {agent.pending.timestamp}"
        elif isinstance(agent, Replica):
            yield f"its {'change to ' if agent.view_pending else ''}view {agent.view}"
            yield f"its state after seq {agent.last_executed}"
            yield f"its accounts ({short_digest(agent.bank.snapshot(0, agent.head).digest())})"
            if agent.is_primary:
                yield f"its last assigned seq {agent.seqno}"
            for seq in agent.snapshots:
                yield f"its checkpoint at seq {seq}"
            for seq, slot in agent.log.items():
                for view in slot.pre_prepared.values():
                    yield f"its pre-prepare for seq {seq} in view {view}"
                if slot.last_prepared is not None:
                    yield f"its prepared certificate for seq {seq} in view {slot.last_prepared.view}"

    @liveness(work=measure_work)
    def every_request_is_answered(self, sim: PbftRun) -> str:
        """once faults stop, every correct client eventually receives a result"""
        overdue = [
            client.name
            for client in sim.alive(Client)
            if client.pending is not None
            and sim.now - client.sent_at > client.params.max_latency_us
            and client.id not in sim.lifecycle.misbehaved
        ]
        return f"replies to {abbreviate_list(overdue)} are overdue" if overdue else ""


def _specified_quorum(params: PbftParams) -> int:
    """Return the paper's quorum. It is independent of `rules.py`, so that the invariants notice a smaller one there."""
    return 2 * params.f + 1


def _service_state(replica: Replica) -> tuple[object, ...]:
    bank = replica.bank
    return bank.ledger.balances, bank.ledger.nonces, bank.replies


def _record_commit(sim: PbftRun, replica: Replica, executed: notes.Executed, commits: dict[int, FirstCommit]) -> str:
    """Record the first execution of a sequence number. Describe the violation if too few replicas have prepared it."""
    seq, digest = executed.seq, replica.chain[-1].block.digest
    if seq <= next(reversed(commits), 0) - CHECKED_SEQUENCE_NUMBERS:
        return ""
    prepared_by = []
    for other in cluster.replicas(sim):
        prepared = other.log[seq].last_prepared if seq in other.log else None
        if (prepared is not None and prepared.digest == digest) or other.id in sim.lifecycle.misbehaved:
            prepared_by.append(other.id)
    commits[seq] = FirstCommit(executed.view, executed.digest, tuple(prepared_by))
    commits.pop(seq - CHECKED_SEQUENCE_NUMBERS, None)
    if len(prepared_by) >= _specified_quorum(sim.params):
        return ""
    return f"{replica.name} executed seq {seq}, which only {len(prepared_by)} replicas have prepared"


def _omitted_commit(replica: Replica, commits: dict[int, FirstCommit]) -> str:
    """Describe a committed batch that `replica` had prepared, but that is missing from its view-change."""
    change = replica.own_view_change
    assert change is not None
    reported = {entry.seq: short_digest(entry.digest) for entry in change.prepared}
    for seq, commit in commits.items():
        if seq > change.stable and replica.id in commit.prepared_by and reported.get(seq) != commit.digest:
            return f"the view-change of {replica.name} omits the committed seq {seq}, which it had prepared"
    return ""
