"""A scenario that is small enough to enumerate plainly: a client repeats one request until the server confirms it."""

from engine.base.duration import MILLISECOND
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role, liveness, safety
from engine.declarations.messages import Message
from engine.declarations.scenario import Scenario

SERVER = 1
TIMEOUT = 300 * MILLISECOND


class Deposit(Message):
    pass


class Receipt(Message):
    pass


class Client(Agent):
    durable = ("receipts",)

    def __init__(self, params=None):
        self.receipts = 0

    def on_start(self):
        if not self.receipts:
            self.on_timer("retry")

    def on_timer(self, name):
        self.ctx.send(SERVER, Deposit())
        self.ctx.set_timer("retry", TIMEOUT)

    def on_receipt(self, sender, receipt):
        self.receipts += 1
        self.ctx.cancel_timer("retry")


class Server(Agent):
    durable = ("balance", "has_seen")

    def __init__(self, params=None):
        self.balance = 0
        self.has_seen = False

    def on_deposit(self, sender, deposit):
        if not self.has_seen:
            self.has_seen = True
            self.balance += 1
            self.ctx.note("deposited", balance=self.balance)
        self.ctx.send(sender, Receipt())


class ForgetfulServer(Server):
    """Counts a deposit twice if it is repeated after a restart."""

    durable = ("balance",)


class ImpatientClient(Client):
    """Never repeats its request."""

    def on_start(self):
        super().on_start()
        self.ctx.cancel_timer("retry")


class Bank(Scenario):
    name = "bank"
    roles = (Role("client", Client, 1), Role("server", Server, 1))

    @safety("deposited")
    def counted_once(self, sim, noted, memory):
        """The deposit is counted once."""
        return "the deposit was counted twice" if noted.data["balance"] > 1 else ""

    @liveness
    def confirmed(self, sim):
        """The client gets a receipt."""
        return "" if sim.agents[0].receipts else "the client has no receipt"


class ForgetfulBank(Bank):
    roles = (Role("client", Client, 1), Role("server", ForgetfulServer, 1))


class ImpatientBank(Bank):
    roles = (Role("client", ImpatientClient, 1), Role("server", Server, 1))
