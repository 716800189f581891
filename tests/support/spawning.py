"""A correct protocol whose helpers work only if their lead has spawned them."""

from swarmscope import SECOND, Agent, Message, Role, Scenario


class Result(Message):
    pass


class Lead(Agent):
    def on_start(self):
        self.ctx.spawn("helper", lead=self.id)

    def on_result(self, sender, result):
        pass


class Helper(Agent):
    durable = ("lead",)

    def __init__(self, params):
        self.lead = None

    def on_start(self):
        self.ctx.work("task", SECOND)

    def on_timer(self, name):
        self.ctx.send(self.lead, Result())


class Delegation(Scenario):
    """A lead spawns a helper, which reports to it."""

    name = "spawning"
    title = "Spawning"
    roles = (Role("lead", Lead, 1), Role("helper{}", Helper, 0))


class StaffedDelegation(Delegation):
    """The helper role has an agent from the start."""

    roles = (Role("lead", Lead, 1), Role("helper{}", Helper, 1))
