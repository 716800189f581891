"""The story of a commander that sends different orders, on which the lieutenants agree by majority (§3)."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.plural import list_names, plural
from engine.declarations.stories import Story, StoryStop, fitting_brief, fitting_text, stage, violation_stop
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change
from scenarios.generals.protocol.general import COMMANDER, DEFAULT_ORDER, General
from scenarios.generals.protocol.messages import Order
from scenarios.generals.protocol.notes import Decides, Verdict
from scenarios.generals.queries import counters
from scenarios.generals.queries.campaigns import messages_sent, participating_generals
from scenarios.generals.queries.run import GeneralsRun

MIN_TESTS_PER_ROUND = 4  # with shorter rounds, the next order could replace the one that the story follows


def choose(sim: GeneralsRun, trigger: Change) -> Story | None:
    """Return the story if the only fault is a commander that splits its orders, and oral messages tolerate it."""
    params, started = sim.params, trigger.started_of(FaultKind.BYZANTINE)
    if [(span.target, span.value) for span in started] != [(COMMANDER, "split")]:
        return None
    if sim.fault_log.spans.active() != started or params.loss or len(sim.present()) != params.generals:
        return None
    is_tolerated = params.algorithm == "om" and params.tolerated_traitors > 0
    is_slow = params.round_length >= MIN_TESTS_PER_ROUND * sim.fault_log.stories.interval
    return SplitOrders(sim) if is_tolerated and is_slow and (is_order_due(sim) or params.order_interval) else None


def is_order_due(sim: GeneralsRun) -> bool:
    """Return whether a campaign has begun, and its commander has yet to send the order."""
    return all(general.campaign.round == 0 for general in participating_generals(sim))


class SplitOrders(Story):
    """Follows the first order that the commander splits, until the lieutenants have decided."""

    hears = (Decides, Verdict)

    def __init__(self, sim: GeneralsRun) -> None:
        super().__init__(sim)
        self.order = counters.CAMPAIGNS.value(sim) + (not is_order_due(sim))
        self.ordered_at = 0
        self.messages = 0

    def open(self, sim: GeneralsRun) -> StoryStop:
        count, m = sim.params.generals, sim.params.m
        plan = (
            f"The commander g0 is now the only traitor. In order {self.order}, it will tell some lieutenants to "
            "attack and others to retreat."
        )
        bound = f"{count:,} generals tolerate {plural(m, 'traitor')}, because {count:,} > 3 × {m:,}."
        return StoryStop(
            fitting_text(f"{plan} {bound}", plan),
            f"Only g0 is a traitor now. {count:,} generals tolerate {m:,}: {count:,} > 3 × {m:,}.",
        )

    @stage("Wait for the orders", "Order {order} did not reach every lieutenant")
    def orders(self, sim: GeneralsRun) -> StoryStop | None:
        if not self._have_received(sim, 1):
            return None
        self.ordered_at = participating_generals(sim)[COMMANDER].campaign.start_time
        attack, retreat = _told(sim, "attack"), _told(sim, "retreat")
        return StoryStop(
            f"In order {self.order}, g0 told {list_names(attack)} to attack, and {list_names(retreat)} to "
            "retreat. No lieutenant can trust g0, so each relays what it heard.",
            fitting_brief(
                f"g0 told {list_names(attack)} to attack, and {list_names(retreat)} to retreat.",
                f"g0 told {len(attack):,} lieutenants to attack, and {len(retreat):,} to retreat.",
            ),
        )

    @stage("Wait for the relays", "The relays of order {order} did not all arrive")
    def relays(self, sim: GeneralsRun) -> StoryStop | None:
        lieutenants = _lieutenants(sim)
        if not self._have_received(sim, sim.params.message_count // len(lieutenants)):
            return None
        self.messages = messages_sent(sim)
        votes = lieutenants[0].votes_for_path((COMMANDER,), sim.params.m + 1)
        attack, retreat = votes.count("attack"), votes.count("retreat")
        rule = f"A tie counts as {DEFAULT_ORDER}." if attack == retreat else "Each will follow the majority."
        return StoryStop(
            f"The lieutenants have relayed order {self.order} to each other. "
            f"Each now has the same votes: {attack:,} for attack and {retreat:,} for retreat. {rule}",
            f"After the relays, each counts {attack:,} attack and {retreat:,} retreat.",
        )

    @stage("Wait for the decision", "The lieutenants did not decide on order {order}")
    def decision(self, sim: GeneralsRun) -> StoryStop | None:
        verdict = self.first(Verdict, lambda note: note.time > self.ordered_at)
        if verdict is None:
            return None
        decided = self.first(Decides, lambda note: note.time > self.ordered_at and note.agent != COMMANDER)
        assert decided is not None
        order, count = decided.data.order, sim.params.generals - 1
        cost = f"Order {self.order} took {plural(self.messages, 'message')}, instead of {count:,} without relays."
        return violation_stop(sim, cost) or StoryStop(
            f"All {count:,} loyal lieutenants {order}, whatever g0 told them: they agree. {cost}",
            f"All {count:,} loyal lieutenants agree to {order}, after {plural(self.messages, 'message')}.",
            verdict,
            "good",
        )

    def _have_received(self, sim: GeneralsRun, count: int) -> bool:
        """Return whether every lieutenant has at least `count` messages about the order."""
        campaigns = [general.campaign for general in _lieutenants(sim)]
        return all(campaign.number == self.order and len(campaign.received) >= count for campaign in campaigns)


def _lieutenants(sim: GeneralsRun) -> Sequence[General]:
    return participating_generals(sim)[COMMANDER + 1 :]


def _told(sim: GeneralsRun, order: Order) -> list[str]:
    """Return the names of the lieutenants that got `order` from the commander."""
    return [general.name for general in _lieutenants(sim) if general.received_order((COMMANDER,)) == order]
