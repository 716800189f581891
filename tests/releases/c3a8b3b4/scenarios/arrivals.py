from swarmscope import Agent, Note, Role, Scenario, counter, read_trace, safety
from swarmscope.protocols import Load, LoadParams


class Params(LoadParams, frozen=True, kw_only=True):
    pass


class Arrived(Note):
    pass


class Client(Agent):
    durable = ("load",)

    def on_start(self):
        self.load.begin(self.ctx.now)
        self.on_timer("task")

    def on_timer(self, name):
        for _ in self.load.take(self.ctx.now):
            self.ctx.note(Arrived())
        if self.load.next_at is not None:
            self.ctx.set_timer("task", self.load.next_at - self.ctx.now)


class Arrivals(Scenario):
    """Counts the tasks of a trace."""

    name = "arrivals"
    title = "Arrivals"
    Params = Params
    roles = (Role("client", Client, 1),)
    tasks = counter(Arrived, "tasks that have arrived")

    def begin(self, sim):
        for client in sim.alive(Client):
            client.load = Load(self.params, sim.seed, client.name, read_trace(self.params))

    @safety(Arrived)
    def early(self, sim, noted, memory):
        """No task arrives after 100 s."""
        return "" if sim.seconds < 100 else "late task"
