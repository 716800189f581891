"""A scenario with crash points: a payer sends a payment, and then records it."""

from swarmscope import SECOND, Agent, Message, Note, Role, Scenario, liveness, safety

PAYMENTS = 2


class Pay(Message):
    number: int


class Sent(Note):
    pass


class Booked(Note):
    number: int


class Payer(Agent):
    durable = ("paid",)

    def __init__(self, params):
        self.paid = []

    def on_start(self):
        if len(self.paid) < PAYMENTS:
            self.ctx.set_timer("pay", SECOND)

    def on_timer(self, name):
        self.ctx.send(1, Pay(len(self.paid)))
        self.ctx.note(Sent())
        self.ctx.crash_point("after-send")
        self.paid.append(len(self.paid))
        self.on_start()

    def on_restart(self):
        self.ctx.crash_point("recovering")
        self.on_start()


class Bank(Agent):
    def on_pay(self, sender, pay):
        self.ctx.crash_point("before-booking")
        self.ctx.note(Booked(pay.number))


class Payments(Scenario):
    """A payer repeats a payment that it has not recorded."""

    name, title = "payments", "Payments"
    roles = (Role("payer", Payer, 1), Role("bank", Bank, 1))

    @safety(Booked)
    def booked_once(self, sim, noted, memory):
        """No payment is booked twice."""
        memory[noted.data.number] = memory.get(noted.data.number, 0) + 1
        return "" if memory[noted.data.number] == 1 else f"payment {noted.data.number} was booked twice"

    @liveness
    def all_paid(self, sim):
        """The payer records every payment."""
        return "" if len(sim.agents[0].paid) == PAYMENTS else "a payment is missing"


def with_payer(payer: type[Agent]) -> type[Scenario]:
    """Return the scenario with another class of payer."""
    roles = (Role("payer", payer, 1), Role("bank", Bank, 1))
    return type("Mine", (Payments,), {"__module__": payer.__module__, "roles": roles})
