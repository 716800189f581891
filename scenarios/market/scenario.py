"""The market scenario: the list of its parts, and its agents, end condition and commands."""

from collections.abc import Iterable, Mapping
from typing import Any, ClassVar

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.base.viewdata.formatting import format_percent
from engine.base.viewdata.main_view import StageView, Words
from engine.base.viewdata.panes import AgentRow, Headline
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role, arg, command, one_of
from engine.declarations.partitions import ProposedPartition
from scenarios.catalog import introduction_of
from scenarios.market.checks import theory
from scenarios.market.checks.faults import MISBEHAVIOURS
from scenarios.market.checks.invariants import MarketInvariants
from scenarios.market.checks.metrics import MarketMetrics
from scenarios.market.commentary import stories
from scenarios.market.commentary.guide import GUIDE
from scenarios.market.commentary.tutorials import EXPERIMENTS
from scenarios.market.protocol import maker, solvers
from scenarios.market.protocol.messages import HOST, ORDER_TOPICS, Side
from scenarios.market.protocol.params import MarketParams
from scenarios.market.protocol.spec import PROTOCOL
from scenarios.market.protocol.trader import Buyer, Seller, Trader
from scenarios.market.queries import counters
from scenarios.market.queries.cluster import aggregator_of, maker_of
from scenarios.market.queries.run import MarketRun
from scenarios.market.screen import labels, solver_views, views

MAX_QUANTITY = 1000
TRADING_ROLES = (
    Role("maker", maker.Maker, count=1),
    Role("b-{}", Buyer, count="buyers"),
    Role("s-{}", Seller, count="sellers"),
)
SOLVER_ROLES = (Role("aggregator", solvers.Aggregator, count=1), Role("sol-{}", solvers.Solver, count="solvers"))
ORDER_ARGS = {
    "trader": arg("agent", "the trader"),
    "quantity": arg("int", "the number of units", counts="unit"),
    "price": arg("int", "the limit price of one unit"),
}


class Market(MarketMetrics, MarketInvariants):
    """The parts of `market`. `scenarios/catalog.py` has its description."""

    name, title, family, question, description = introduction_of("market")
    sources = (
        "D. Gode and S. Sunder, Allocative Efficiency of Markets with Zero-Intelligence Traders, JPE 101(1), 1993",
        "D. Cliff, Minimal-Intelligence Agents for Bargaining Behaviors in Market-Based Environments, HP Labs, 1997",
        "Condorcet, Essai sur l'application de l'analyse à la probabilité des décisions, 1785",
    )
    presets: ClassVar[Mapping[str, Mapping[str, Any]]] = {
        "demo": {"buyers": 7, "sellers": 7, "quotes": 150, "periods": 0},
        "gode-sunder": {"book": "best", "quotes": 1000, "periods": 1},
    }
    preview_at = 6.0

    # protocol/
    Params = MarketParams
    protocol_spec = PROTOCOL
    roles = (*TRADING_ROLES, *SOLVER_ROLES)
    numbered_per_role = True
    size_params = ("buyers sellers", "buyers", "solvers")

    # checks/ (the base classes have the metrics and invariants)
    misbehaviours = MISBEHAVIOURS
    hunt_params: ClassVar[Mapping[str, Any]] = {
        "values": "190,170",
        "costs": "20,40",
        "rate": 4.0,
        "quotes": 8,
        "periods": 2,
        "call_interval": 0.3,
        "solvers": 3,
        "questions": 2,
    }
    hunt_variations = ("mode", "strategy", "book", "rounds=0,2")
    theories = staticmethod(theory.theories)

    # commentary/
    guide = GUIDE
    experiments = EXPERIMENTS
    stories = stories.STORIES

    # screen/ (the methods at the end choose the views of the mode)
    columns = labels.COLUMNS
    message_kinds = labels.MESSAGE_KINDS

    def __init__(self, params: MarketParams | None = None) -> None:
        super().__init__(params)
        self._limits = {"buyer": self.params.buyer_values(), "seller": self.params.seller_costs()}
        self.params = replace(self.params, buyers=len(self._limits["buyer"]), sellers=len(self._limits["seller"]))
        self._mode_roles = TRADING_ROLES if self.params.is_trading else SOLVER_ROLES
        self.horizon = max(self.horizon, self._longest_run())

    def _longest_run(self) -> float:
        """Return the seconds within which a run without faults ends, or 0 if it has no end of its own."""
        params = self.params
        if not params.is_trading:
            return params.questions * (solvers.answer_timeout(params) / SECOND + solvers.PAUSE_S)
        if not params.rate:
            return 0.0
        trading = params.with_round_trips((params.quotes + 3 * maker.IDLE_GAPS) / params.rate) / SECOND
        return params.periods * (2 * trading + maker.PAUSE_S)

    def _initial_count(self, role: Role) -> int:
        return super()._initial_count(role) if role in self._mode_roles else 0

    def create(self, name: str, role: str) -> Agent:
        """Give each trader the limit of its number. A trader that joins reuses the limit of an earlier one."""
        if role not in self._limits:
            return super().create(name, role)
        limits = self._limits[role]
        limit = limits[(int(name.rpartition("-")[2]) - 1) % len(limits)]
        return Buyer(self.params, limit) if role == "buyer" else Seller(self.params, limit)

    def newcomer(self, role: str) -> str:
        """Let a buyer or a solver join in place of a second market maker or aggregator."""
        host, first_member = self._mode_roles[:2]
        return first_member.name if role == host.name else role

    @property
    def is_endless(self) -> bool:
        return not (self.params.periods if self.params.is_trading else self.params.questions)

    def finished(self, sim: MarketRun) -> str:
        """End the run when the last period or question is over, and all subscribers know it."""
        host = maker_of(sim) if self.params.is_trading else aggregator_of(sim)
        if not host.is_finished or self.subscribers_catch_up(sim):
            return ""
        if not self.params.is_trading:
            return f"{counters.CORRECT_VERDICTS.value(sim):,} of {self.params.questions:,} verdicts are correct"
        efficiency = self.efficiency(sim)
        return "the market has closed" + (
            "" if efficiency is None else f" with an efficiency of {format_percent(efficiency)}"
        )

    def default_partition(self, sim: MarketRun) -> ProposedPartition:
        """Cut off the first half of each role. These are the traders with the most to gain."""
        side: list[int] = []
        for role in self._mode_roles[1:]:
            members = [agent for agent in sim.present() if sim.agents[agent].role == role.name]
            side += members[: max(1, len(members) // 2)]
        members_name = "traders" if self.params.is_trading else "solvers"
        return ProposedPartition(side, f"half of the {members_name} cannot reach the {sim.names[HOST]}")

    # Commands

    @command("bid b-01 10 101", **ORDER_ARGS)
    def bid(self, sim: MarketRun, trader: int, quantity: int, price: int) -> None:
        """Place an order to buy, which replaces the trader's bid; it stops quoting for the rest of the period."""
        self._place(sim, trader, "bid", quantity, price)

    @command("ask s-01 5 101", **ORDER_ARGS)
    def ask(self, sim: MarketRun, trader: int, quantity: int, price: int) -> None:
        """Place an order to sell, which replaces the trader's ask; it stops quoting for the rest of the period."""
        self._place(sim, trader, "ask", quantity, price)

    @command("withdraw s-01", trader=arg("agent", "the trader"))
    def withdraw(self, sim: MarketRun, trader: int) -> None:
        """Cancel a trader's orders."""
        agent = self._running_trader(sim, trader)
        for side in ORDER_TOPICS:
            agent.cancel(side)

    def _place(self, sim: MarketRun, trader: int, side: Side, quantity: int, price: int) -> None:
        agent = self._running_trader(sim, trader)
        if not 1 <= quantity <= MAX_QUANTITY:
            raise CommandError(f"the quantity must be 1 to {MAX_QUANTITY:,}, not {quantity:,}")
        if not 1 <= price <= self.params.max_price:
            raise CommandError(f"the price must be 1 to {self.params.max_price:,} (max_price), not {price:,}")
        agent.place(side, price, quantity)

    def _running_trader(self, sim: MarketRun, agent: int) -> Trader:
        if not self.params.is_trading:
            raise CommandError("there are no traders with mode=solvers; use mode=double-auction or mode=call")
        trader = one_of(Trader, sim, agent)
        sim.lifecycle.require_up(agent)
        if maker_of(sim).is_finished:
            raise CommandError("the last period has closed; rewind, or start a run with more periods")
        return trader

    # Views

    def stage(self, sim: MarketRun) -> StageView:
        return views.main_view(sim) if self.params.is_trading else solver_views.main_view(sim)

    def detail(self, sim: MarketRun, key: str) -> Words | None:
        return views.detail(sim, key) if self.params.is_trading else solver_views.detail(sim, key)

    def agent_row(self, sim: MarketRun, agent: Agent) -> AgentRow:
        return views.agent_row(sim, agent) if self.params.is_trading else solver_views.agent_row(sim, agent)

    def headlines(self, sim: MarketRun) -> Iterable[Headline]:
        return views.headlines(sim) if self.params.is_trading else solver_views.headlines(sim)
