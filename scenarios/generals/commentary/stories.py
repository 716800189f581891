"""The story of false or missing orders, which the lieutenants relay and then decide by majority (§3)."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.duration import format_span
from engine.base.plural import list_names, plural
from engine.declarations.stories import (
    Effect,
    Stories,
    Story,
    StoryStop,
    fitting_brief,
    fitting_text,
    stage,
    violation_stop,
)
from engine.runtime.stories.change import FaultOrRepair
from scenarios.generals.protocol.general import COMMANDER, DEFAULT_ORDER, General
from scenarios.generals.protocol.messages import Order
from scenarios.generals.protocol.notes import Verdict
from scenarios.generals.queries import counters
from scenarios.generals.queries.campaigns import is_order_missing, messages_sent, participating_generals
from scenarios.generals.queries.run import GeneralsRun

MIN_TESTS_PER_ROUND = 4  # with shorter rounds, the next order could replace the one that the story follows


def is_order_due(sim: GeneralsRun) -> bool:
    """Return whether a campaign has begun, and its commander has yet to send the order."""
    return all(general.campaign.round == 0 for general in participating_generals(sim))


def is_attack_due(sim: GeneralsRun) -> bool:
    """Return whether the order that is due is to attack. A missing order to retreat would change nothing."""
    return is_order_due(sim) and participating_generals(sim)[COMMANDER].campaign.received[()][0].order == "attack"


class Majority(Story):
    """Follows the first order after the fault, until the lieutenants have decided."""

    hears = (Verdict,)

    def __init__(self, sim: GeneralsRun) -> None:
        super().__init__(sim)
        self.order = counters.CAMPAIGNS.value(sim) + (not is_order_due(sim))
        self.ordered_at = 0
        self.messages = 0

    @classmethod
    def at_change(cls, sim: GeneralsRun, change: FaultOrRepair) -> Story | None:
        params = sim.params
        is_provoked = change.effect in (Effect.LIES, Effect.SILENCE, Effect.LOSS, Effect.DELAY, Effect.REPAIR)
        is_tolerant = params.algorithm == "om" and params.tolerated_traitors == params.m > 0
        is_slow = params.round_length >= MIN_TESTS_PER_ROUND * sim.fault_log.stories.interval
        has_order = is_order_due(sim) or params.order_interval
        return cls(sim) if is_provoked and is_tolerant and is_slow and has_order and _lieutenants(sim) else None

    def follow(self, sim: GeneralsRun) -> None:
        if counters.CAMPAIGNS.value(sim) == self.order:
            self.ordered_at = participating_generals(sim)[COMMANDER].campaign.start_time
            self.messages = messages_sent(sim)

    def open(self, sim: GeneralsRun) -> StoryStop:
        count, m = sim.params.generals, sim.params.m
        if self.change.is_repair:
            self.omit("orders", "relays")
            return StoryStop(f"{self.change.cause}. Order {self.order} is next.", self.change.brief)
        if self.change.effect is Effect.DELAY:
            rule = f"A round lasts {format_span(sim.params.round_length)}, and a message that misses it is ignored."
            return StoryStop(f"{self.change.cause}. {rule}", self.change.brief)
        bound = f"{count:,} generals tolerate {plural(m, 'traitor')}, because {count:,} > 3 × {m:,}."
        traitors = {one.name: one.mode for one in participating_generals(sim) if one.mode != "honest"}
        if traitors != {"g0": "split"} or self.change.effect is not Effect.LIES:
            named = f"{list_names(list(traitors))} {'is a traitor' if len(traitors) == 1 else 'are traitors'}."
            rule = "" if self.change.effect is Effect.LIES else " A general whose messages are missing counts as one."
            text = f"{self.change.cause}. {bound}{rule}"
            return StoryStop(fitting_text(f"{text} {named}" if traitors else text, text, bound), self.change.brief)
        former = [sim.names[one] for one in sorted(sim.lifecycle.misbehaved) if one != COMMANDER]
        plan = (
            f"{list_names(former) + ' became loyal. ' if former else ''}The only traitor is the commander g0, "
            f"whose order {self.order} will be attack for some and retreat for others."
        )
        return StoryStop(
            fitting_text(f"{plan} {bound}", plan),
            f"Only g0 is a traitor now. {count:,} generals tolerate {m:,}: {count:,} > 3 × {m:,}.",
        )

    @stage("Wait for the orders", "Order {order} did not reach every lieutenant")
    def orders(self, sim: GeneralsRun) -> StoryStop | None:
        if not self._have_received(sim, 1, 1):
            return None
        attack, retreat, nothing = (_told(sim, order) for order in ("attack", "retreat", None))
        told = [
            f"{list_names(names)} to {order}" for names, order in ((attack, "attack"), (retreat, "retreat")) if names
        ]
        fact = f"g0 told {', and '.join(told)}." if told else "no lieutenant heard from g0."
        rule = "No lieutenant can trust g0, so each relays what it heard."
        if nothing:
            rule = f"{list_names(nothing)} got no order in time, which counts as {DEFAULT_ORDER}."
        return StoryStop(
            f"In order {self.order}, {fact} {rule}",
            fitting_brief(rule if nothing else fact, f"{len(attack):,} got attack, and {len(retreat):,} got retreat."),
        )

    @stage("Wait for the relays", "The relays of order {order} did not all arrive")
    def relays(self, sim: GeneralsRun) -> StoryStop | None:
        rounds = sim.params.m + 1
        if counters.CAMPAIGNS.value(sim) > self.order:
            return self.pass_on(sim)
        if not self._have_received(sim, sim.params.message_count // (sim.params.generals - 1), rounds):
            return None
        votes = {one.name: one.votes_for_path((COMMANDER,), rounds) for one in _lieutenants(sim)}
        counts = {(one.count("attack"), one.count("retreat")): name for name, one in reversed(votes.items())}
        (attack, retreat), name = counts.popitem()
        is_common = not counts and len(votes) == sim.params.generals - 1
        fact = "Each now has the same votes" if is_common else f"{name} now has these votes"
        rule = f"A tie counts as {DEFAULT_ORDER}." if attack == retreat else "Each will follow the majority."
        if _is_missing_votes(sim):
            rule = f"A missing vote counts as {DEFAULT_ORDER}."
        return StoryStop(
            "The lieutenants have relayed what they heard to each other. "
            f"{fact}: {attack:,} for attack and {retreat:,} for retreat. {rule}",
            f"After the relays, {'each' if is_common else name} counts {attack:,} attack and {retreat:,} retreat.",
        )

    @stage("Wait for the decision", "The lieutenants did not decide on order {order}")
    def decision(self, sim: GeneralsRun) -> StoryStop | None:
        verdict = self.first(Verdict, lambda note: note.time > self.ordered_at)
        if verdict is None:
            return None
        count, messages = sim.params.generals - 1, plural(self.messages, "message")
        cost = f"Order {self.order} took {messages}, instead of {count:,} without relays."
        orders = [one.campaign.decision for one in participating_generals(sim, "loyal") if one.id != COMMANDER]
        if verdict.data.is_good and len(orders) == count and all(orders) and not is_order_missing(sim):
            reason = "as g0 ordered" if sim.agents[COMMANDER].mode == "honest" else "whatever g0 told them"
            text = f"All {count:,} loyal lieutenants {orders[0]}, {reason}: they agree. {cost}"
            brief = f"All {count:,} loyal lieutenants agree to {orders[0]}, after {messages}."
            return violation_stop(sim, cost) or StoryStop(text, brief, verdict, "good")
        faulty = sim.params.generals - len(participating_generals(sim, "loyal"))
        is_guaranteed = faulty <= sim.params.m and not is_order_missing(sim)
        fact = "The lieutenants agree" if verdict.data.is_good else f"Order {self.order} failed"
        text = f"{fact}: {verdict.data.outcome}."
        rule = (
            cost if verdict.data.is_good else f"The majority outvotes at most {plural(sim.params.m, 'faulty general')}."
        )
        tone = "warn" if verdict.data.is_good and not is_guaranteed else verdict.data.get_tone()
        return StoryStop(fitting_text(f"{text} {rule}", text), fitting_brief(text, f"{fact}."), verdict, tone)

    def _have_received(self, sim: GeneralsRun, count: int, last_round: int) -> bool:
        """Return whether every lieutenant has `count` messages about the order, or has passed `last_round`."""
        campaigns = [general.campaign for general in _lieutenants(sim)]
        return all(
            one.number == self.order and (len(one.received) >= count or one.round > last_round) for one in campaigns
        )


def _lieutenants(sim: GeneralsRun) -> Sequence[General]:
    """Return the running lieutenants that are no traitors."""
    return [one for one in participating_generals(sim)[1:] if one.mode == "honest" and sim.lifecycle.is_up(one.id)]


def _is_missing_votes(sim: GeneralsRun) -> bool:
    expected: int = sim.params.message_count // (sim.params.generals - 1)
    return any(len(general.campaign.received) < expected for general in _lieutenants(sim))


def _told(sim: GeneralsRun, order: Order | None) -> list[str]:
    """Return the names of the lieutenants that got `order` from the commander in time, or with None, no order."""
    heard = {one.name: one.campaign.received.get((COMMANDER,)) for one in _lieutenants(sim)}
    return [name for name, messages in heard.items() if (messages[0].order if messages else None) == order]


STORIES = Stories(responses=(Majority,))
