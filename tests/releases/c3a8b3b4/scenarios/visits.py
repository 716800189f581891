"""Counts the tasks of a trace, and reads the names of its users from the same file."""

import csv

from swarmscope import Agent, Note, Role, Scenario, counter, read_trace
from swarmscope.protocols import Load, LoadParams


class Came(Note):
    pass


class Client(Agent):
    durable = ("load", "users")

    def on_start(self):
        self.load.begin(self.ctx.now)
        for delay, user in enumerate(self.users, 1):
            self.ctx.set_timer(user, delay * 1000)
        self.on_timer("task")

    def on_timer(self, name):
        for _ in self.load.take(self.ctx.now):
            self.ctx.note(Came())
        if self.load.next_at is not None:
            self.ctx.set_timer("task", self.load.next_at - self.ctx.now)


class Visits(Scenario):
    """Counts the tasks of a trace."""

    name, title = "visits", "Visits"
    Params = LoadParams
    roles = (Role("client", Client, 1),)
    tasks = counter(Came, "tasks")

    def begin(self, sim):
        with open(self.params.trace, encoding="utf-8") as file:
            users = [row["user"] for row in csv.DictReader(file)]
        for client in sim.alive(Client):
            client.users = users
            client.load = Load(self.params, sim.seed, client.name, read_trace(self.params))
