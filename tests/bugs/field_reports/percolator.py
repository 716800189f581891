"""Transfers between two accounts on two stores, with transactions in the style of Percolator and TiKV.

A client gets a start timestamp from the oracle, and reads both accounts at it. It then prewrites both in parallel,
which locks them. It gets a commit timestamp, commits the primary account, and then the other. The primary decides the
outcome. After a conflict, the client rolls back and starts again. A reader that meets an expired lock asks that lock's
primary for the transaction's status, and resolves the lock.
"""

from typing import Annotated, Literal

from swarmscope import Agent, AgentId, Message, Note, Role, dispatch_timer, liveness, param, safety
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

BALANCE = 100
LOCK_TTL = 3  # seconds
TIMEOUT = 2
Bugs = Literal[
    "none", "no-rollback-record", "aborts-on-timeout", "unlocks-any", "waits-for-primary", "never-rolls-forward"
]


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.05
    clients: Annotated[int, param("number of clients", low=1, high=9)] = 2
    transfers: Annotated[int, param("number of transfers of each client", low=1, high=1000)] = 3
    bug: Annotated[Bugs, param("the bug")] = "none"


class GetTimestamp(Message):
    pass


class Timestamp(Message):
    value: int


class Get(Message):
    start_ts: int


class Balance(Message):
    value: int


class Locked(Message):
    start_ts: int
    primary: AgentId
    is_expired: bool


class Prewrite(Message):
    start_ts: int
    primary: AgentId
    balance: int


class Commit(Message):
    start_ts: int
    commit_ts: int


class Rollback(Message):
    start_ts: int


class Result(Message):
    ok: bool


class CheckStatus(Message):
    start_ts: int
    roll_back_if_missing: bool


class Status(Message):
    state: str  # "committed", "rolled back" or "missing"
    commit_ts: int = 0


class Snapshot(Note):
    start_ts: int
    total: int
    event_text = "{who} read a total of {total} at timestamp {start_ts}."


class Committed(Note):
    start_ts: int
    event_text = "{who} committed transaction {start_ts}."


class RolledBack(Note):
    start_ts: int
    event_text = "{who} rolled back transaction {start_ts}."


class Oracle(Agent):
    durable = ("latest",)

    def __init__(self, params):
        self.latest = 0

    def on_request(self, sender, message, request):
        self.latest += 1
        self.ctx.reply(request, Timestamp(self.latest))


class Store(Agent):
    durable = ("versions", "lock", "commits", "rollbacks")

    def __init__(self, params):
        self.bug, self.ttl = params.bug, params.scaled(LOCK_TTL)
        self.versions = {0: BALANCE}  # by commit timestamp
        self.lock, self.is_expired = None, False  # the prewrite that holds the lock
        self.commits = {}  # the commit timestamps, by start timestamp
        self.rollbacks = []

    def on_restart(self):
        if self.lock:
            self.ctx.set_timer("lock ttl", self.ttl)

    def on_timer(self, name):
        self.is_expired = True

    def on_request(self, sender, message, request):
        handlers = {
            Get: self.get,
            Prewrite: self.prewrite,
            Commit: self.commit,
            Rollback: self.roll_back,
            CheckStatus: self.check_status,
        }
        self.ctx.reply(request, handlers[type(message)](message))

    def is_locked_by(self, start_ts):
        return self.lock is not None and self.lock.start_ts == start_ts

    def unlock(self):
        self.lock, self.is_expired = None, False
        self.ctx.cancel_timer("lock ttl")

    def get(self, get):
        if self.lock and self.lock.start_ts < get.start_ts:
            return Locked(self.lock.start_ts, self.lock.primary, self.is_expired)
        return Balance(self.versions[max(version for version in self.versions if version < get.start_ts)])

    def prewrite(self, prewrite):
        if self.is_locked_by(prewrite.start_ts):
            return Result(True)
        if self.lock or max(self.versions) > prewrite.start_ts or prewrite.start_ts in self.rollbacks:
            return Result(False)
        self.lock = prewrite
        self.ctx.set_timer("lock ttl", self.ttl)
        return Result(True)

    def commit(self, commit):
        if self.is_locked_by(commit.start_ts):
            self.versions[commit.commit_ts] = self.lock.balance
            self.commits[commit.start_ts] = commit.commit_ts
            self.unlock()
            self.ctx.note(Committed(commit.start_ts))
        return Result(commit.start_ts in self.commits)

    def roll_back(self, rollback):
        start_ts = rollback.start_ts
        if start_ts in self.commits:
            return Result(False)
        has_lock = self.is_locked_by(start_ts)
        if start_ts not in self.rollbacks and (has_lock or self.bug != "no-rollback-record"):
            self.rollbacks.append(start_ts)
            self.ctx.note(RolledBack(start_ts))
        if has_lock or self.bug == "unlocks-any":
            self.unlock()
        return Result(True)

    def check_status(self, check):
        if check.start_ts in self.commits:
            return Status("committed", self.commits[check.start_ts])
        if self.is_locked_by(check.start_ts) or check.start_ts in self.rollbacks or check.roll_back_if_missing:
            self.roll_back(Rollback(check.start_ts))
            return Status("rolled back")
        return Status("missing")


class Client(Agent):
    durable = ("completed",)
    on_timer = dispatch_timer

    def __init__(self, params):
        self.bug, self.transfers = params.bug, params.transfers
        self.timeout, self.pause, self.backoff = params.scaled(TIMEOUT), params.scaled(2), params.scaled(0.5)
        self.completed = 0
        self.primary, self.secondary, self.start_ts, self.commit_ts = None, None, 0, 0
        self.blocked_at, self.blocker = None, None  # the store whose lock is being resolved, and that lock
        self.step, self.waiting, self.replies = None, [], {}

    def on_start(self):
        if self.completed < self.transfers:
            self.ctx.set_timer("begin", self.pause + self.rng.below(self.pause))

    def call(self, step, requests):
        """Send the requests of a step. When all are answered, call `after_STEP` with the replies in the same order."""
        self.step, self.replies = step, dict.fromkeys(requests)
        self.waiting = [self.request(to, message) for to, message in requests.items()]

    def request(self, to, message):
        return self.ctx.request(to, message, timeout=self.timeout, retries=0)

    def on_reply(self, correlation, sender, reply):
        self.waiting.remove(correlation)
        self.replies[sender] = reply
        if not self.waiting:
            getattr(self, f"after_{self.step}")(*self.replies.values())

    def on_no_reply(self, correlation, to, message):
        self.waiting.remove(correlation)
        if self.step == "commit_primary" and self.bug == "aborts-on-timeout":
            self.abort()
        else:
            self.waiting.append(self.request(to, message))

    def back_off(self, timer):
        self.ctx.set_timer(timer, self.backoff + self.rng.below(2 * self.backoff))

    def begin(self):
        self.primary, self.secondary = self.rng.sample(self.ctx.peers("store"), 2)
        self.call("start_ts", {self.ctx.peers("oracle")[0]: GetTimestamp()})

    def after_start_ts(self, timestamp):
        self.start_ts = timestamp.value
        self.read()

    def read(self):
        self.call("read", dict.fromkeys((self.primary, self.secondary), Get(self.start_ts)))

    def after_read(self, source, target):
        for store, reply in ((self.primary, source), (self.secondary, target)):
            if isinstance(reply, Locked):
                self.resolve(store, reply)
                return
        self.ctx.note(Snapshot(self.start_ts, source.value + target.value))
        amount = 1 + self.rng.below(9)
        prewrites = {
            self.primary: Prewrite(self.start_ts, self.primary, source.value - amount),
            self.secondary: Prewrite(self.start_ts, self.primary, target.value + amount),
        }
        self.call("prewrite", prewrites)

    def resolve(self, store, lock):
        if lock.is_expired:
            self.blocked_at, self.blocker = store, lock
            self.call("check", {lock.primary: CheckStatus(lock.start_ts, roll_back_if_missing=False)})
        else:
            self.back_off("read")

    def after_check(self, status):
        lock = self.blocker
        if status.state == "rolled back":
            self.call("resolve", {self.blocked_at: Rollback(lock.start_ts)})
        elif status.state == "committed" and self.bug != "never-rolls-forward":
            self.call("resolve", {self.blocked_at: Commit(lock.start_ts, status.commit_ts)})
        elif status.state == "missing" and self.bug != "waits-for-primary":
            self.call("check", {lock.primary: CheckStatus(lock.start_ts, roll_back_if_missing=True)})
        else:
            self.back_off("read")

    def after_resolve(self, result):
        self.read()

    def after_prewrite(self, *results):
        if all(result.ok for result in results):
            self.call("commit_ts", {self.ctx.peers("oracle")[0]: GetTimestamp()})
        else:
            self.abort()

    def after_commit_ts(self, timestamp):
        self.commit_ts = timestamp.value
        self.call("commit_primary", {self.primary: Commit(self.start_ts, self.commit_ts)})

    def after_commit_primary(self, result):
        if result.ok:
            self.completed += 1
            self.call("commit_secondary", {self.secondary: Commit(self.start_ts, self.commit_ts)})
        else:
            self.abort()

    def after_commit_secondary(self, result):
        self.on_start()

    def abort(self):
        self.call("rollback", dict.fromkeys((self.primary, self.secondary), Rollback(self.start_ts)))

    def after_rollback(self, *results):
        self.back_off("begin")


class Percolator(ScaledScenario):
    """Clients transfer money between two accounts, each of which is on its own store."""

    name = "percolator"
    title = "Percolator"
    goal = "every transfer is committed"
    Params = Params
    roles = (Role("oracle", Oracle, 1), Role("s{}", Store, 2), Role("c{}", Client, "clients"))
    unsafe = ("join", "leave")
    horizon = 300

    @safety(Committed, RolledBack)
    def atomicity(self, sim, noted, memory):
        """No transaction is both committed and rolled back."""
        is_committed, start_ts = isinstance(noted.data, Committed), noted.data.start_ts
        if memory.setdefault(start_ts, is_committed) != is_committed:
            return f"transaction {start_ts} was both committed and rolled back"
        return ""

    @safety(Snapshot)
    def constant_total(self, sim, noted, memory):
        """The two balances of every snapshot add up to the initial total."""
        total = noted.data.total
        return "" if total == 2 * BALANCE else f"the total at {noted.data.start_ts} is {total}, not {2 * BALANCE}"

    @liveness
    def all_transferred(self, sim):
        """Every client eventually commits all its transfers."""
        return ", ".join(one.name for one in sim.agents if isinstance(one, Client) and one.completed < one.transfers)
