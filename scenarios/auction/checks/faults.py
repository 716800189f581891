"""Byzantine behaviours of contractors, traders and managers."""

from typing import Any

from engine.declarations.agent import handler_of
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour, report_action, world_of
from scenarios.auction.protocol import messages
from scenarios.auction.protocol.contractor import Job
from scenarios.auction.protocol.params import CAPABILITIES
from scenarios.auction.protocol.pricing import PRICE_RULES
from scenarios.auction.protocol.trader import TASKS_PER_SLOT
from scenarios.auction.queries import counters

UNDERCUT_RATIO = 0.5  # an undercutting bid, as a share of the true cost
FAKES_WORK = "defaulter"  # the mode of a contractor that reports progress and never finishes
UNLIMITED_SLOTS = 1 << 30


class Deceiver(Misbehaviour):
    """The base of behaviours that intercept incoming messages. It passes on those that the agent would reject."""

    def incoming(self, agent: Any, sender: int, message: Any) -> Any:
        is_valid = hasattr(agent, handler_of(type(message))) and agent.is_valid(sender, message)
        return self.intercept(agent, sender, message) if is_valid else message

    def intercept(self, agent: Any, sender: int, message: Any) -> Any:
        """Return the message to deliver in place of `message`, or None to drop it."""
        return message


@will("ignore an award", when="it wins one", detail="it still bids, and a trader ignores all offers")
class Silent(Deceiver):
    def intercept(self, agent: Any, sender: int, message: Any) -> Any:
        if (
            isinstance(message, messages.Award)
            and message.task not in agent.jobs
            and message.task not in agent.delivered
        ):
            return None
        return None if isinstance(message, (messages.Takeover, messages.Offer, messages.Transfer)) else message


class Undercutter(Deceiver):
    """The base of behaviours that bid below cost, or the maximum in a sale."""

    def intercept(self, agent: Any, sender: int, message: Any) -> Any:
        if not isinstance(message, messages.Offer):
            return message
        cost = UNDERCUT_RATIO * min(agent.task_cost(message.task), message.cost)
        agent.ctx.send(sender, messages.Quote(message.task.id, cost, message.round))
        return None

    def outgoing(self, agent: Any, to: int, message: Any) -> Any:
        if not isinstance(message, messages.Bid) or message.step:
            return message
        bid = agent.open_bids[message.task]
        params = agent.params
        true_cost = params.task_cost(bid.task, agent.profile)
        bid.limit = params.max_price(bid.task) if params.is_sale else true_cost * UNDERCUT_RATIO
        return message if bid.is_english else message.but(amount=bid.limit)


@will("bid cheaply for more than it can do", detail="it ignores its skills and capacity")
class Overbidder(Undercutter):
    def intercept(self, agent: Any, sender: int, message: Any) -> Any:
        agent.skills = CAPABILITIES
        agent.slots = agent.params.capacity if isinstance(message, messages.Award) else UNLIMITED_SLOTS
        return super().intercept(agent, sender, message)


@will("underbid and never deliver", detail="it still reports progress")
class Defaulter(Undercutter):
    def intercept(self, agent: Any, sender: int, message: Any) -> Any:
        buys = isinstance(message, messages.Award) and agent.params.is_sale
        return None if buys else super().intercept(agent, sender, message)

    def on_timer(self, agent: Any, name: Any) -> bool:
        is_work_timer = name[0] == "work"
        if is_work_timer:
            agent.ctx.set_timer(name, agent.params.reply_timeout)
        return not is_work_timer


@will("report a fake result", when="it wins a task", detail="it does none of the work")
class Pretender(Deceiver):
    def intercept(self, agent: Any, sender: int, message: Any) -> Any:
        bid = agent.open_bids.get(message.task) if isinstance(message, messages.Award) else None
        if bid is None or bid.round != message.round or agent.ctx.steady >= bid.until:
            return message
        agent.unpaid[message.task] = Job(agent.open_bids.pop(message.task).task, message.round, message.price, 0, 0, 0)
        agent.deliver_result(message.task)
        return None


@will("bid beyond its capacity", when="it is full", detail="it also accepts those tasks")
class Greedy(Deceiver):
    def intercept(self, agent: Any, sender: int, message: Any) -> Any:
        agent.slots = UNLIMITED_SLOTS
        return message

    def outgoing(self, agent: Any, to: int, message: Any) -> Any:
        capacity = agent.params.capacity
        if isinstance(message, messages.Bid) and len({*agent.valid_bids(), *agent.jobs}) > capacity:
            report_action(agent)
        is_quote = isinstance(message, messages.Quote) and message.cost is not None
        if is_quote and len(agent.held) >= TASKS_PER_SLOT * capacity:
            report_action(agent)
        return message


@will("bid after the bid window has closed")
class Latecomer(Deceiver):
    def intercept(self, agent: Any, sender: int, message: Any) -> Any:
        if not isinstance(message, messages.Call):
            return message
        if agent.check_call(sender, message):
            answer = agent.bid_or_refuse(message)
            if isinstance(answer, messages.Bid):
                agent.ctx.set_timer(("late", (sender, answer)), 3 * agent.params.reply_timeout // 2)
            else:
                agent.ctx.send(sender, answer)
        return None

    def on_timer(self, agent: Any, name: Any) -> bool:
        if name[0] == "late":
            agent.ctx.send(*name[1])
        return bool(name[0] != "late")


@will("send each bid again at half the price")
class Doubler(Misbehaviour):
    def outgoing(self, agent: Any, to: int, message: Any) -> Any:
        if not isinstance(message, messages.Bid) or message.step:
            return message
        counters.PROTOCOL_MESSAGES.add(world_of(agent))
        return [message, message.but(amount=message.amount * UNDERCUT_RATIO)]


@will("fake a bid", when="it runs a second-price auction", detail="the winner then gets only the amount of its own bid")
class Shill(Misbehaviour):
    def outgoing(self, agent: Any, to: int, message: Any) -> Any:
        if not isinstance(message, messages.Award):
            return message
        record = agent.tasks[message.task]
        if not record.rule or not PRICE_RULES[record.rule].hides_price_source:
            return message
        if difference := abs(record.price - record.bids[to].amount):
            counters.SHILLED_AWARDS.add(world_of(agent))
            counters.SHILLED_CENTS.add(world_of(agent), round(100 * difference))
        record.price = record.bids[to].amount
        return message.but(price=record.price)


MISBEHAVIOURS = (
    *[kind(role="worker") for kind in (Silent, Overbidder, Defaulter)],  # contractors and traders
    Pretender(role="contractor"),
    Greedy(role="worker"),
    Latecomer("late", role="contractor"),
    Doubler(role="contractor"),
    Shill(role="manager"),
)
