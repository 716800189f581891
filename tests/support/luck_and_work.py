"""Small protocols for the rule on hangs. Each is either correct but slow, or has hung although it stays busy.

Their invariants return a text that never changes, so that only the run itself can tell the two kinds apart.
"""

from typing import Annotated, Literal

from swarmscope import SECOND, Agent, Message, NetworkParams, Role, Scenario, Work, command, liveness, param


class Params(NetworkParams, frozen=True, kw_only=True):
    odds: Annotated[int, param("one attempt in this many succeeds", low=1, high=10**12)] = 50
    draw: Annotated[Literal["low", "high", "guess"], param("which draws succeed")] = "low"
    wins: Annotated[int, param("the successes that are needed", low=1, high=100)] = 1
    is_endless: Annotated[bool, param("whether the bystander never stops")] = False
    bug: Annotated[bool, param("whether the protocol has its mistake")] = False


class Ask(Message):
    pass


class Answer(Message):
    pass


class Small(Scenario):
    """The first agent has something to finish."""

    name = "small"
    title = "Small"
    goal = "it is done"
    Params = Params

    @liveness
    def finishes(self, sim):
        """The first agent eventually finishes."""
        return "" if sim.agents[0].is_done else "not done"


class Starter(Agent):
    def __init__(self, params):
        self.params, self.is_done, self.count = params, False, 0

    def on_start(self):
        self.ctx.set_timer("try", SECOND)

    def on_answer(self, sender, answer):
        self.is_done = True


class Miner(Starter):
    def on_timer(self, name):
        odds = self.params.odds
        match self.params.draw:
            case "low":
                self.count += self.rng.uniform() < 1 / odds
            case "high":
                self.count += self.rng.uniform() > 1 - 1 / odds
            case "guess":
                self.count += self.rng.below(odds) == odds // 3
        self.is_done = self.count >= self.params.wins and not self.params.bug
        self.count %= self.params.wins + 1
        self.on_start()


class Lottery(Small):
    """A miner draws once a second. With the bug, it ignores its wins."""

    roles = (Role("miner", Miner, 1),)


class Retrier(Starter):
    def on_timer(self, name):
        self.ctx.send(self.rng.choice(self.ctx.peers()), Ask())
        self.ctx.set_timer("try", self.rng.between(SECOND // 2, 2 * SECOND))


class BusyServer(Agent):
    def __init__(self, params):
        self.params = params

    def on_ask(self, sender, ask):
        if not self.params.bug and self.rng.below(self.params.odds) == 0:
            self.ctx.send(sender, Answer())


class Retries(Small):
    """A client retries with jitter. Its servers rarely answer, and with the bug never."""

    roles = (Role("client", Retrier, 1), Role("server-{}", BusyServer, 3))


class Pinger(Starter):
    """Ignores an answer that comes after its timeout, which is so short that only a lucky round trip beats it."""

    def on_timer(self, name):
        if name == "try":
            self.ctx.send(1, Ask())
            self.ctx.set_timer("timeout", round(1.04 * self.params.latency * SECOND))
            self.on_start()

    def on_answer(self, sender, answer):
        self.is_done = self.is_done or ("timeout" in self.ctx.timers and not self.params.bug)


class Echo(Agent):
    def on_ask(self, sender, ask):
        self.ctx.send(sender, Answer())


class Impatience(Small):
    """Only the network draws random numbers. With the bug, the client ignores every answer."""

    roles = (Role("client", Pinger, 1), Role("server", Echo, 1))


class Poller(Starter):
    def on_timer(self, name):
        self.ctx.send(1, Ask())
        self.on_start()


class LateServer(Agent):
    """Has its deadline only in its code."""

    def on_ask(self, sender, ask):
        if self.ctx.steady > 24 * 3600 * SECOND:
            self.ctx.send(sender, Answer())


class LongWait(Small):
    """A client polls a server that opens after a day."""

    roles = (Role("client", Poller, 1), Role("server", LateServer, 1))


class Submitter(Agent):
    def __init__(self, params):
        self.is_done = False

    def on_timer(self, name):
        self.ctx.send(1, Ask())

    def on_answer(self, sender, answer):
        self.is_done = True


class Server(BusyServer):
    def on_ask(self, sender, ask):
        if not self.params.bug:
            self.ctx.send(sender, Answer())


class Job(Small):
    """A client sends one request when a command tells it to. With the bug, the server ignores it."""

    roles = (Role("client", Submitter, 1), Role("server", Server, 1))

    @command("submit")
    def submit(self, sim):
        """Send the request."""
        sim.agents[0].ctx.set_timer("go", 1)

    @command("deafen")
    def deafen(self, sim):
        """Make the server ignore requests."""
        sim.start_fault("deaf")
        sim.agents[1].params = Params(bug=True)


class ErasableJob(Job):
    @command("erase")
    def erase(self, sim):
        """Make the client forget its answer."""
        sim.agents[0].is_done = False


class Holder(Starter):
    """Takes its own lock, and then asks for that of the other holder. With the bug, neither gives way."""

    def on_timer(self, name):
        if not self.is_done:
            self.count += 1
            self.ctx.send(1 - self.id, Ask())
            self.ctx.set_timer("try", self.rng.between(SECOND, 3 * SECOND))

    def on_ask(self, sender, ask):
        if self.is_done or (not self.params.bug and self.id > sender and self.count > self.params.odds):
            self.ctx.send(sender, Answer())


class Bystander(Starter):
    def on_timer(self, name):
        self.count += 1
        if self.params.is_endless or self.count < 200:
            self.on_start()


def measure_jobs(sim):
    return Work("job", "finished", sim.agents[2].count, 0)


class Locks(Scenario):
    """Two holders need each other's lock, while a third agent finishes 200 jobs."""

    name = "locks"
    title = "Locks"
    Params = Params
    roles = (Role("h{}", Holder, 2), Role("bystander", Bystander, 1))

    @property
    def is_endless(self):
        return self.params.is_endless

    @liveness
    def deadlocks_end(self, sim):
        """Both holders eventually get both locks."""
        return "" if all(holder.is_done or not holder.count for holder in sim.agents[:2]) else "they are deadlocked"

    @liveness(work=measure_jobs)
    def jobs_finish(self, sim):
        """No job is overdue."""
        return ""
