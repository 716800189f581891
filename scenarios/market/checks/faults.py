"""The Byzantine behaviour of traders."""

from engine.base.duration import MILLISECOND
from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour, report_action, world_of
from scenarios.market.protocol.messages import OPPOSITE
from scenarios.market.protocol.trader import Trader
from scenarios.market.queries import counters
from scenarios.market.queries.cluster import maker_of

SPOOF_QUANTITY = 10
SPOOF_PHASE_US = 250 * MILLISECOND  # a fake order stands for this long, and the next follows after as long again


@will("place fake orders to move the price", detail="they are large, on the other side, and cancelled a moment later")
class Spoof(Misbehaviour):
    is_showing: bool = False

    def begins(self, agent: Agent) -> None:
        self.wake(agent, 0)

    def ends(self, agent: Agent) -> None:
        if self.is_showing and isinstance(agent, Trader):
            self._withdraw(agent)

    def on_wake(self, agent: Agent) -> None:
        if not isinstance(agent, Trader):
            return
        if self.is_showing:
            self._withdraw(agent)
        elif agent.is_open:
            self._show(agent)
        self.wake(agent, SPOOF_PHASE_US)

    def _show(self, trader: Trader) -> None:
        """Place a fake order that beats the best one on the other side, but stays clear of the trader's own side."""
        book = maker_of(world_of(trader)).period.book
        side = OPPOSITE[trader.side]
        best, spread = book.side(side).best, book.spread
        if best is not None and spread is not None and spread > 1:
            report_action(trader)
            step = spread // 2
            trader.submit(side, best.price + step if side == "bid" else best.price - step, SPOOF_QUANTITY)
            counters.FAKE_ORDERS.add(world_of(trader))
            self.is_showing = True

    def _withdraw(self, trader: Trader) -> None:
        trader.cancel(OPPOSITE[trader.side])
        self.is_showing = False


MISBEHAVIOURS = (Spoof(role="trader", breaks=()),)
