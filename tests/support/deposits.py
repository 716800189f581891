"""A client makes two deposits, and resends them only after a restart. A crash makes the bank forget their numbers."""

from swarmscope import Agent, Message, Note, Role, Scenario, liveness, safety


class Deposit(Message):
    number: int


class Receipt(Message):
    number: int


class Credited(Note):
    number: int


class Client(Agent):
    durable = ("waiting",)

    def __init__(self, params):
        self.waiting = [1, 2]

    def on_start(self):
        for number in self.waiting:
            self.ctx.send(self.ctx.peers("bank")[0], Deposit(number))

    def on_receipt(self, sender, receipt):
        if receipt.number in self.waiting:
            self.waiting.remove(receipt.number)


class Bank(Agent):
    durable = ("balance",)

    def __init__(self, params):
        self.balance = 0
        self.seen = []

    def on_deposit(self, sender, deposit):
        if deposit.number not in self.seen:
            self.seen.append(deposit.number)
            self.balance += 1
            self.ctx.note(Credited(deposit.number))
        self.ctx.send(sender, Receipt(deposit.number))


class Deposits(Scenario):
    """A client makes two deposits."""

    name = title = "deposits"
    roles = (Role("client", Client, 1), Role("bank", Bank, 1))

    @safety(Credited)
    def at_most_once(self, sim, noted, memory):
        """The bank credits each deposit at most once."""
        balance = sim.agents[noted.agent].balance
        return "" if balance <= 2 else f"the balance is {balance}"

    @liveness
    def all_answered(self, sim):
        """Every deposit gets a receipt."""
        return ", ".join(str(number) for number in sim.agents[0].waiting)
