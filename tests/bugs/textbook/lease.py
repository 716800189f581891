"""A lease lock with fencing tokens. It assumes that clock rates differ by less than 20%."""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Note, Role, liveness, param, safety
from tests.bugs.textbook.scaling import ScaledParams, ScaledScenario


class Params(ScaledParams, frozen=True, kw_only=True):
    workers: Annotated[int, param("number of workers", low=1, high=9)] = 3
    jobs: Annotated[int, param("jobs per worker", low=1, high=1000)] = 4
    ttl: Annotated[float, param("length of a lease", unit="s", low=1, high=600)] = 10.0
    bug: Annotated[Literal["none", "no-fencing", "late-grant", "unlocks-any", "wall-clock"], param("the bug")] = "none"


class Acquire(Message):
    asked: int


class Grant(Message):
    asked: int
    token: int


class Release(Message):
    token: int


class Write(Message):
    token: int


class Worked(Note):
    token: int
    event_text = "{who} worked under lease {token}."


class Granted(Note):
    token: int
    event_text = "{who} granted lease {token}."


class Stored(Note):
    token: int
    event_text = "{who} stored a write of lease {token}."


class Lock(Agent):
    durable = ("token",)

    def __init__(self, params):
        self.bug, self.ttl = params.bug, params.scaled(params.ttl)
        self.token, self.expires = 0, None

    def clock(self):
        return self.ctx.now if self.bug == "wall-clock" else self.ctx.steady

    def on_restart(self):
        self.expires = self.clock() + self.ttl

    def on_acquire(self, sender, acquire):
        if self.expires is None or self.clock() >= self.expires:
            self.token += 1
            self.expires = self.clock() + self.ttl
            self.ctx.note(Granted(self.token))
            self.ctx.send(sender, Grant(acquire.asked, self.token))

    def on_release(self, sender, release):
        if release.token == self.token or self.bug == "unlocks-any":
            self.expires = None


class Disk(Agent):
    durable = ("highest",)

    def __init__(self, params):
        self.bug, self.highest = params.bug, 0

    def on_write(self, sender, write):
        if write.token >= self.highest or self.bug == "no-fencing":
            self.highest = write.token
            self.ctx.note(Stored(write.token))


class Worker(Agent):
    durable = ("left", "seen")

    def __init__(self, params):
        self.bug, self.ttl, self.left = params.bug, params.scaled(params.ttl), params.jobs
        self.seen, self.until = 0, 0
        self.pause, self.jitter, self.job = params.scaled(0.2), params.scaled(0.3), params.scaled(0.3)

    def on_start(self):
        if self.left:
            self.ctx.set_timer("ask", self.pause + self.rng.below(self.jitter))

    def on_timer(self, name):
        if name == "ask":
            self.ctx.send(self.ctx.peers("lock")[0], Acquire(self.ctx.steady))
        else:
            if self.left and self.ctx.steady < self.until:
                self.left -= 1
                self.ctx.note(Worked(self.seen))
                self.ctx.send(self.ctx.peers("disk")[0], Write(self.seen))
            self.ctx.send(self.ctx.peers("lock")[0], Release(self.seen))
        self.on_start()

    def on_grant(self, sender, grant):
        if grant.token > self.seen:
            self.seen = grant.token
            self.until = (self.ctx.steady if self.bug == "late-grant" else grant.asked) + self.ttl * 8 // 10
            self.ctx.cancel_timer("ask")
            self.ctx.work("job", self.job)


class Lease(ScaledScenario):
    """Workers take turns at a disk under a lease lock."""

    name = "lease"
    title = "Lease lock"
    goal = "every job is done"
    Params = Params
    roles = (Role("lock", Lock, 1), Role("disk", Disk, 1), Role("w{}", Worker, "workers"))

    @safety(Granted, Worked)
    def exclusion(self, sim, noted, memory):
        """No worker works after the next lease was granted."""
        newest = memory["newest"] = max(memory.get("newest", 0), noted.data.token)
        if noted.data.token == newest:
            return ""
        return f"{sim.names[noted.agent]} worked under lease {noted.data.token} during lease {newest}"

    @safety(Stored)
    def in_order(self, sim, noted, memory):
        """The disk never stores a write of an older lease."""
        newest = memory["newest"] = max(memory.get("newest", 0), noted.data.token)
        return "" if noted.data.token == newest else f"lease {noted.data.token} overwrote lease {newest}"

    @liveness
    def all_done(self, sim):
        """Every job is eventually done."""
        return ", ".join(one.name for one in sim.agents if isinstance(one, Worker) and one.left)
