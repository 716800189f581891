"""How agents of an auction can misbehave."""

from __future__ import annotations

from typing import Any

from engine.agent import handler_of
from engine.misbehaviour import Misbehaviour, world_of
from scenarios.auction import messages as said
from scenarios.auction import params as setting
from scenarios.auction.contractor import Job

UNDERCUT = 0.5  # what those who mean no good bid, as a share of the truth
ENDLESS = 1 << 30


class Deceiver(Misbehaviour):
    """Base of those that act on what they hear; nothing that the agent would not look at."""

    def incoming(self, agent: Any, sender: int, message: Any) -> Any:
        is_right = hasattr(agent, handler_of(type(message))) and agent.is_right(sender, message)
        return self.hear(agent, sender, message) if is_right else message

    def hear(self, agent: Any, sender: int, message: Any) -> Any:
        """What the agent hears instead of a message; None for nothing."""
        return message


class Silent(Deceiver):
    """contractor: bids, wins, and is never heard of again; a trader answers nothing"""

    def hear(self, agent: Any, sender: int, message: Any) -> Any:
        if isinstance(message, said.Award) and message.task not in agent.jobs and message.task not in agent.delivered:
            return None
        return None if isinstance(message, (said.Takeover, said.Offer, said.Transfer)) else message


class Undercutter(Deceiver):
    """Base of those that bid low, or in a sale the most there is."""

    def hear(self, agent: Any, sender: int, message: Any) -> Any:
        if not isinstance(message, said.Offer):
            return message
        cost = UNDERCUT * min(agent.cost(message.task), message.cost)
        agent.ctx.send(sender, said.Quote(message.task.id, cost, message.round))
        return None

    def outgoing(self, agent: Any, to: int, message: Any) -> Any:
        if not isinstance(message, said.Bid) or message.step:
            return message
        bid, given = agent.standing[message.task], agent.given
        truth = given.cost(bid.task, agent.profile)
        bid.limit = given.ceiling(bid.task) if given.sells else truth * UNDERCUT
        return message if given.rule == "english" else message.but(amount=bid.limit)


class Overbidder(Undercutter):
    """contractor: bids low for what it cannot do and has no room for"""

    def hear(self, agent: Any, sender: int, message: Any) -> Any:
        agent.skills = setting.CAPABILITIES
        agent.slots = agent.given.capacity if isinstance(message, said.Award) else ENDLESS
        return super().hear(agent, sender, message)


class Defaulter(Undercutter):
    """contractor: bids low, reports progress, and never delivers"""

    def hear(self, agent: Any, sender: int, message: Any) -> Any:
        buys = isinstance(message, said.Award) and agent.given.sells
        return None if buys else super().hear(agent, sender, message)

    def on_timer(self, agent: Any, name: Any) -> bool:
        works = name[0] == "work"
        if works:
            agent.ctx.set_timer(name, agent.given.time_for_answers)
        return not works


class Pretender(Deceiver):
    """contractor: says at once that the work is done, and has done nothing"""

    def hear(self, agent: Any, sender: int, message: Any) -> Any:
        bid = agent.standing.get(message.task) if isinstance(message, said.Award) else None
        if bid is None or bid.round != message.round or agent.ctx.steady >= bid.until:
            return message
        agent.owed[message.task] = Job(agent.standing.pop(message.task).task, message.round, message.price, 0, 0, 0)
        agent.deliver(message.task)
        return None


class Greedy(Deceiver):
    """contractor: bids on when it is full, and takes more than it has room for"""

    def hear(self, agent: Any, sender: int, message: Any) -> Any:
        agent.slots = ENDLESS
        return message


class Latecomer(Deceiver):
    """contractor: bids when the time for bids is over"""

    def hear(self, agent: Any, sender: int, message: Any) -> Any:
        if not isinstance(message, said.Call):
            return message
        if agent.minds(sender, message):
            answer = agent.answer(message)
            if isinstance(answer, said.Bid):
                agent.ctx.set_timer(("late", (sender, answer)), 3 * agent.given.time_for_answers // 2)
            else:
                agent.ctx.send(sender, answer)
        return None

    def on_timer(self, agent: Any, name: Any) -> bool:
        if name[0] == "late":
            agent.ctx.send(*name[1])
        return bool(name[0] != "late")


class Doubler(Misbehaviour):
    """contractor: sends each bid a second time, for half the price"""

    def outgoing(self, agent: Any, to: int, message: Any) -> Any:
        if not isinstance(message, said.Bid) or message.step:
            return message
        world_of(agent).meters.count("protocol")
        return [message, message.but(amount=message.amount * UNDERCUT)]


class Shill(Misbehaviour):
    """manager: in second price, pretends that there was a bid just short of the winner's"""

    def outgoing(self, agent: Any, to: int, message: Any) -> Any:
        if not isinstance(message, said.Award) or agent.given.rule != "second-price":
            return message
        record = agent.tasks[message.task]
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
