"""Small protocols that take long, only poll, or never settle. Their invariants return a text that never changes."""

from typing import Annotated, Literal

from swarmscope import SECOND, Agent, Message, NetworkParams, Note, Role, Scenario, liveness, param, safety

UNSAFE = ("join", "leave")


class Params(NetworkParams, frozen=True, kw_only=True):
    size: Annotated[int, param("pages to copy, or bursts of load", low=0, high=10**9)] = 3
    unit: Annotated[float, param("seconds that one step takes", low=0.001, high=10_000)] = 2.0
    backoff: Annotated[int, param("factor of the retry timer", low=1, high=2)] = 1
    bug: Annotated[Literal["none", "last-page", "restart"], param("the mistake to make")] = "none"


class Fetch(Message):
    page: int


class Page(Message):
    page: int


class Copied(Note):
    page: int


class Mirror(Agent):
    """Copies pages one by one. It counts its attempts, so its state changes even while it only polls."""

    durable = ("page", "is_complete")

    def __init__(self, params):
        self.size, self.backoff = params.size, params.backoff
        self.timeout = self.delay = round(3 * params.unit * SECOND)
        self.page, self.attempts, self.is_complete = 0, 0, False

    def on_start(self):
        self.is_complete = self.page == self.size
        if self.is_complete:
            self.ctx.cancel_timer("retry")
        else:
            self.attempts += 1
            self.ctx.send(1, Fetch(self.page))
            self.ctx.set_timer("retry", self.delay)

    def on_timer(self, name):
        self.delay *= self.backoff
        self.on_start()

    def on_page(self, sender, page):
        if page.page == self.page:
            self.ctx.note(Copied(self.page))
            self.page, self.delay = self.page + 1, self.timeout
            self.on_start()


class Origin(Agent):
    def __init__(self, params):
        self.params, self.is_open = params, True

    def on_restart(self):
        self.is_open = self.params.bug != "restart"

    def on_fetch(self, sender, fetch):
        is_missing = self.params.bug == "last-page" and fetch.page == self.params.size - 1
        if self.is_open and not is_missing and fetch.page not in self.ctx.timers:
            self.ctx.work(fetch.page, round(self.params.unit * SECOND))

    def on_timer(self, name):
        self.ctx.send(0, Page(name))


class Copy(Scenario):
    """A mirror copies pages. The invariant reads the number of the page."""

    name = "copy"
    title = "Copy"
    goal = "the copy is complete"
    Params = Params
    roles = (Role("mirror", Mirror, 1), Role("origin", Origin, 1))
    unsafe = UNSAFE

    @safety(Copied)
    def in_range(self, sim, noted, memory):
        """Only pages that exist are copied."""
        return "" if noted.data.page < self.params.size else "no such page"

    @liveness
    def complete(self, sim):
        """Every page is eventually copied."""
        return "" if sim.agents[0].page == self.params.size else "pages are missing"


class FlaggedCopy(Copy):
    """The invariant reads only a flag, so nothing tells the number of the page from the count of attempts."""

    @liveness
    def complete(self, sim):
        """Every page is eventually copied."""
        return "" if sim.agents[0].is_complete else "pages are missing"


class LazyOrigin(Origin):
    """Refuses requests for `size` seconds after it starts. It reads its clock on each request, and sets no timer."""

    def on_start(self):
        self.started_at = self.ctx.steady
        self.deadline = self.started_at + self.params.size * SECOND if self.params.stores == "deadline" else 0

    def on_fetch(self, sender, fetch):
        if self.ctx.steady - self.started_at > self.params.size * SECOND and self.params.bug == "none":
            self.ctx.send(0, Page(fetch.page))


class Poller(Agent):
    def __init__(self, params):
        self.params, self.attempts, self.is_complete = params, 0, False

    def on_start(self):
        self.ctx.set_timer("poll", round(self.params.unit * SECOND))

    def on_timer(self, name):
        self.attempts += self.params.counts
        self.ctx.send(1, Fetch(0))
        self.on_start()

    def on_page(self, sender, page):
        self.is_complete = True


class PollParams(Params, frozen=True, kw_only=True):
    stores: Annotated[Literal["deadline", "start"], param("what the origin stores")] = "deadline"
    counts: Annotated[bool, param("whether the mirror counts its polls")] = False


class LazyCopy(FlaggedCopy):
    """A mirror polls an origin that waits for a deadline."""

    Params = PollParams
    roles = (Role("mirror", Poller, 1), Role("origin", LazyOrigin, 1))


class Searching(Agent):
    """Looks for the page in a short job, and never finds it."""

    def on_fetch(self, sender, fetch):
        self.ctx.work("lookup", SECOND // 10)

    def on_timer(self, name):
        pass


class FruitlessCopy(LazyCopy):
    """Each poll takes some work, and none succeeds."""

    roles = (Role("mirror", Poller, 1), Role("origin", Searching, 1))


class Setting(Message):
    value: int


class Applied(Note):
    value: int


class Controller(Agent):
    """Sends the setting at every step. Its load changes the setting `size` times."""

    durable = ("wanted", "steps")

    def __init__(self, params):
        self.params, self.wanted, self.steps = params, 0, 0

    def on_start(self):
        self.ctx.set_timer("step", round(self.params.unit * SECOND))

    def on_timer(self, name):
        if self.wanted < self.params.size:
            self.steps += 1
            self.wanted = self.steps // 2
        self.ctx.send(1, Setting(self.wanted))
        self.on_start()


class Device(Agent):
    """With the bug, a restart starts a watchdog that keeps resetting the setting."""

    def __init__(self, params):
        self.params, self.value = params, 0

    def on_restart(self):
        if self.params.bug == "restart":
            self.ctx.set_timer("watchdog", round(4.5 * self.params.unit * SECOND))

    def on_timer(self, name):
        self.value = -1
        self.on_restart()

    def on_setting(self, sender, setting):
        self.value = setting.value
        self.ctx.note(Applied(setting.value))


class Reconcile(Scenario):
    """A controller keeps a device at the wanted setting. The invariant fails again with each change of the setting."""

    name = "reconcile"
    title = "Reconcile"
    Params = Params
    roles = (Role("controller", Controller, 1), Role("device", Device, 1))
    unsafe = UNSAFE

    @safety(Applied)
    def was_wanted(self, sim, noted, memory):
        """The device applies only settings that the controller has chosen."""
        return "" if noted.data.value <= sim.agents[0].wanted else "unknown setting"

    @liveness
    def converges(self, sim):
        """The device eventually has the wanted setting."""
        return "" if sim.agents[1].value == sim.agents[0].wanted else "the device differs"


class Outcome(Note):
    text: str


class Impatient(Agent):
    """Gives up after a second, and still accepts the page that arrives later."""

    def __init__(self, params):
        self.outcome = ""

    def on_start(self):
        self.ctx.send(1, Fetch(0))
        self.ctx.set_timer("give up", SECOND)

    def on_timer(self, name):
        self.end("failed")

    def on_page(self, sender, page):
        self.end("succeeded")

    def end(self, outcome):
        self.outcome = outcome
        self.ctx.note(Outcome(outcome))


class LateReply(Scenario):
    """A request ends twice, the second time after the goal."""

    name = "late-reply"
    title = "Late reply"
    goal = "the request has ended"
    Params = Params
    roles = (Role("client", Impatient, 1), Role("origin", Origin, 1))
    unsafe = UNSAFE

    @safety(Outcome)
    def one_outcome(self, sim, noted, memory):
        """A request has one outcome."""
        return "" if memory.setdefault("first", noted.data.text) == noted.data.text else "the outcome changed"

    @liveness
    def ends(self, sim):
        """The request eventually ends."""
        return "" if sim.agents[0].outcome else "the request is open"


class Collector(Agent):
    """Requests `size` pages, each only once. With the bug, it ignores the last one."""

    def __init__(self, params):
        self.params, self.missing = params, set(range(params.size))

    def on_start(self):
        for page in sorted(self.missing):
            self.ctx.send(1, Fetch(page))

    def on_page(self, sender, page):
        if self.params.bug != "last-page" or page.page < self.params.size - 1:
            self.missing.discard(page.page)


class TickingCollector(Collector):
    """Also counts the ticks of a timer, so its events never run out."""

    def on_start(self):
        super().on_start()
        self.ticks = 0
        self.ctx.set_timer("tick", 3 * SECOND)

    def on_timer(self, name):
        self.ticks += self.params.counts
        self.ctx.set_timer("tick", 3 * SECOND)


class Renderer(Agent):
    """Works on all pages at once. Each takes one step longer than the one before."""

    def __init__(self, params):
        self.unit = round(params.unit * SECOND)

    def on_fetch(self, sender, fetch):
        self.ctx.work(fetch.page, (fetch.page + 1) * self.unit)

    def on_timer(self, name):
        self.ctx.send(0, Page(name))


class Collect(Scenario):
    """A collector waits for its pages without a timer, so the run ends when no event is left."""

    name = "collect"
    title = "Collect"
    goal = "every page has arrived"
    Params = Params
    roles = (Role("collector", Collector, 1), Role("renderer", Renderer, 1))
    unsafe = UNSAFE

    @liveness
    def complete(self, sim):
        """Every page eventually arrives."""
        return "pages are missing" if sim.agents[0].missing else ""


class TickingCollect(Collect):
    """The collector has a timer that does not help it."""

    Params = PollParams
    roles = (Role("collector", TickingCollector, 1), Role("renderer", Renderer, 1))
