"""Minimization shortens outages, and reduces steady faults to the messages that matter."""

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.tools.hunt.message_faults import fewest_faults
from engine.tools.hunt.schedule import Fault, Schedule
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.shortening import Move, bisect_interval
from engine.tools.hunt.shrinking import Shrinker
from engine.tools.hunt.trial import TrialResult
from engine.tools.hunt.verdicts import Verdicts
from scenarios.launch import launch, read_script
from swarmscope import Agent, Message, Note, Role, Scenario, hunt, liveness, safety
from tests.bugs.textbook import PROTOCOLS

ATTEMPTS = 3
ORDER_TIME = 5 * SECOND


class Ping(Message):
    pass


class Order(Message):
    pass


class Receipt(Message):
    pass


class Shipped(Note):
    pass


class Customer(Agent):
    """Pings every second. From 5 s on, it sends its order three times at most."""

    def __init__(self, params):
        self.attempts, self.has_receipt = 0, False

    def on_start(self):
        self.ctx.set_timer("ping", SECOND)
        self.ctx.set_timer("order", ORDER_TIME)

    def on_timer(self, name):
        if name == "ping":
            self.ctx.send(1, Ping())
            if self.ctx.now < 20 * SECOND:
                self.ctx.set_timer("ping", SECOND)
        elif self.attempts < ATTEMPTS and not self.has_receipt:
            self.attempts += 1
            self.ctx.send(1, Order())
            self.ctx.set_timer("order", 2 * SECOND)

    def on_receipt(self, sender, receipt):
        self.has_receipt = True


class Shop(Agent):
    def on_ping(self, sender, ping):
        pass

    def on_order(self, sender, order):
        self.ctx.note(Shipped())
        self.ctx.send(sender, Receipt())


class Shopping(Scenario):
    """A shop ships every copy of an order."""

    name = "shopping"
    title = "Shopping"
    roles = (Role("customer", Customer, 1), Role("shop", Shop, 1))

    @safety(Shipped)
    def ships_once(self, sim, noted, memory):
        """An order is shipped once."""
        memory["count"] = memory.get("count", 0) + 1
        return "" if memory["count"] == 1 else "shipped twice"

    @liveness
    def confirmed(self, sim):
        """The customer gets a receipt."""
        return "" if sim.agents[0].has_receipt else "no receipt"


class ForgetfulShop(Shop):
    """Ships an order once, unless a crash makes it forget that."""

    def __init__(self, params):
        self.has_shipped = False

    def on_order(self, sender, order):
        if not self.has_shipped:
            self.ctx.note(Shipped())
        self.has_shipped = True
        self.ctx.send(sender, Receipt())


class DurableCustomer(Customer):
    durable = ("attempts", "has_receipt")


class ForgetfulShopping(Shopping):
    roles = (Role("customer", DurableCustomer, 1), Role("shop", ForgetfulShop, 1))


def minimized(invariant: str, repair_at: int, *faults: Fault) -> TrialResult:
    space = SearchSpace(Shopping, {}, invariant=invariant)
    found = Verdicts(space).decide(space.base.run(Schedule(0, {}, faults, repair_at)))
    assert found.violation is not None
    return Shrinker(space, found).shrink()


def commands(result: TrialResult) -> list[str]:
    return [line.split(" ", 2)[2] for line in result.script]


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(("fault", "repair"), [("partition customer | shop", "heal"), ("crash shop", "restart *")])
def test_an_outage_of_a_liveness_violation_is_shortened_at_both_ends(fault, repair):
    result = minimized("confirmed", 500 * SECOND, Fault(0, fault))
    assert commands(result) == [fault, repair]
    assert 4 * SECOND <= result.schedule.faults[0].at < 5.1 * SECOND
    assert 9 * SECOND < result.schedule.repair_at <= 11 * SECOND


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("group", ["*", "role:forgetful-shop", "role:durable-customer,role:forgetful-shop"])
def test_a_crash_of_a_group_becomes_a_crash_of_the_agent_that_matters(group):
    space = SearchSpace(ForgetfulShopping, {}, invariant="ships-once")
    faults = Fault(5 * SECOND, "loss 100% shop > customer"), Fault(6 * SECOND, f"crash {group}")
    found = Verdicts(space).decide(space.base.run(Schedule(0, {}, faults, 6 * SECOND + 1)))
    assert "crash shop" in commands(Shrinker(space, found).shrink())


@pytest.mark.integration(everywhere=True)
def test_steady_loss_becomes_the_drops_that_matter():
    result = minimized("confirmed", 500 * SECOND, Fault(0, "loss 100%"))
    assert commands(result) == ["drop order customer > shop"] * ATTEMPTS


def test_steady_duplication_becomes_one_duplicate_whose_script_repeats_the_violation():
    result = minimized("ships-once", 30 * SECOND, Fault(0, "duplicate 100%"))
    assert commands(result) == ["duplicate order customer > shop"]
    sim = launch(Shopping, {}, result.schedule.seed)
    sim.schedule(result.script[0])
    sim.finish()
    assert list(sim.invariant_checker.broken) == ["ships-once"]


def test_a_message_number_becomes_a_name():
    sim = launch(Shopping, {}, 0)
    while not (receipts := [event for event in sim.calendar if isinstance(event[5], Receipt)]):
        sim.step()
    result = minimized("ships-once", 30 * SECOND, Fault(sim.now + 1, f"drop m{receipts[0][1]}"))
    assert commands(result) == ["drop receipt shop > customer"]


@pytest.mark.parametrize("needed", [300 * MILLISECOND, 38 * SECOND, 900 * SECOND])
def test_a_bisection_comes_close_to_the_needed_length_in_a_few_runs(needed):
    tried: list[int] = []

    def try_schedule(schedule: Schedule) -> bool:
        tried.append(schedule.repair_at)
        return schedule.repair_at >= needed

    bisect_interval(Move(0, 1_038 * SECOND, lambda time: Schedule(0, repair_at=time)), 200 * MILLISECOND, try_schedule)
    assert min(time for time in [*tried, 1_038 * SECOND] if time >= needed) <= needed * 8 / 7
    assert len(tried) <= 8


def test_only_the_needed_message_faults_remain():
    faults = [(Fault(time, f"drop kind-{time % 3} a > b"),) for time in range(100)]
    needed = [faults[7], faults[8], faults[61]]
    assert fewest_faults(faults, lambda kept: all(fault in kept for fault in needed)) == needed


@pytest.mark.integration
def test_a_needed_restart_is_not_postponed_again_and_again():
    [find] = hunt(PROTOCOLS["presumed-abort"], {"bug": "prepares-in-memory"}, budget=500, jobs=1)
    crash, restart = read_script("\n".join(find["script"]), type(find.sim.scenario))
    assert restart.at - crash.at < 5 * SECOND
