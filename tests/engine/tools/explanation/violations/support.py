"""Two small protocols with a bug each, written without any hints for the explanation."""

from swarmscope import MILLISECOND, SECOND, Agent, Message, Note, Role, Scenario, linearizable, safety

STALE_RELEASE = "at 0s duplicate 100%\nat 0s latency 50ms..600ms * > lock"


class Acquire(Message):
    pass


class Grant(Message):
    token: int


class Release(Message):
    token: int


class Granted(Note):
    token: int


class Worked(Note):
    token: int


class Lock(Agent):
    """Accepts the release of any token."""

    def __init__(self, params):
        self.token, self.is_held = 0, False

    def on_acquire(self, sender, acquire):
        if not self.is_held:
            self.token, self.is_held = self.token + 1, True
            self.ctx.note(Granted(self.token))
            self.ctx.send(sender, Grant(self.token))

    def on_release(self, sender, release):
        self.is_held = False


class Worker(Agent):
    def __init__(self, params):
        self.token, self.is_working = 0, False

    def on_start(self):
        self.ctx.set_timer("ask", 100 * MILLISECOND + self.rng.below(200 * MILLISECOND))

    def on_timer(self, name):
        if name == "job":
            self.is_working = False
            self.ctx.note(Worked(self.token))
        self.ctx.send(self.ctx.peers("lock")[0], Release(self.token) if name == "job" else Acquire())
        self.on_start()

    def on_grant(self, sender, grant):
        if grant.token > self.token:
            self.token, self.is_working = grant.token, True
            self.ctx.cancel_timer("ask")
            self.ctx.set_timer("job", SECOND)


class Locking(Scenario):
    name, title = "locking", "Locking"
    horizon = 20.0
    roles = (Role("lock", Lock, 1), Role("w{}", Worker, 3))
    wording = "token {token} is stale"

    @safety(Granted, Worked)
    def newest_token(self, sim, noted, memory):
        """Reads its memory."""
        memory["newest"] = max(memory.get("newest", 0), noted.data.token)
        return "" if noted.data.token == memory["newest"] else self.wording.format(token=noted.data.token)

    @safety()
    def one_worker(self, sim, event, memory):
        """Reads the agents."""
        return self.wording.format(token=1) if sum(one.is_working for one in sim.alive(Worker)) > 1 else ""


class Put(Message):
    value: int


class Get(Message):
    pass


class Ack(Message):
    value: int | None


class Replica(Agent):
    value = None

    def on_put(self, sender, put):
        self.value = put.value
        self.ctx.send(sender, Ack(None))

    def on_get(self, sender, get):
        self.ctx.send(sender, Ack(self.value))


class Client(Agent):
    """c1 writes at 1 s and c2 reads at 2 s, each with two replies of any replicas. c3's write never returns."""

    def __init__(self, params):
        self.operation, self.replies = None, []

    def on_start(self):
        self.ctx.set_timer("go", {"c1": SECOND, "c2": 2 * SECOND, "c3": 1500 * MILLISECOND}[self.name])

    def on_timer(self, name):
        value = {"c1": 7, "c2": None, "c3": 9}[self.name]
        self.operation = self.ctx.invoked("write" if value else "read", "x", value)
        for replica in self.ctx.peers("replica") if self.name != "c3" else ():
            self.ctx.send(replica, Put(value) if value else Get())

    def on_ack(self, sender, ack):
        self.replies.append(ack.value)
        if len(self.replies) == 2:
            self.ctx.returned(self.operation, max(filter(None, self.replies), default=None))


class Majority(Scenario):
    name, title = "majority", "Majority"
    roles = (Role("r{}", Replica, 3), Role("c{}", Client, 3))
    invariants = (linearizable(),)
