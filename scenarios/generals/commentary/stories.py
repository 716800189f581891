"""The story of false or missing orders, which the lieutenants relay and then decide by majority (§3)."""

from collections.abc import Sequence

from engine.base.duration import format_span
from engine.base.plural import list_names, plural
from engine.declarations.stories import (
    Effect,
    Stories,
    Story,
    StoryStop,
    stage,
    violation_stop,
)
from engine.runtime.stories.change import FaultOrRepair
from scenarios.common.stops import fitting_stop
from scenarios.generals.protocol.general import COMMANDER, DEFAULT_ORDER, General
from scenarios.generals.protocol.messages import Order
from scenarios.generals.protocol.notes import Verdict
from scenarios.generals.queries import counters
from scenarios.generals.queries.campaigns import is_order_missing, participating_generals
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

    def open(self, sim: GeneralsRun) -> StoryStop:
        count, m, cause = sim.params.generals, sim.params.m, self.change.cause
        if self.change.is_repair:
            self.omit("orders", "relays")
            return fitting_stop(f"{cause} before order {self.order}.", self.change.brief)
        if self.change.effect is Effect.DELAY:
            rule = f"A message that misses its round of {format_span(sim.params.round_length)} is ignored."
            return fitting_stop(f"{cause}. {rule}", rule)
        bound = f"{count:,} generals tolerate {plural(m, 'traitor')}, as {count:,} > 3 × {m:,}."
        traitors = {one.name: one.mode for one in participating_generals(sim) if one.mode != "honest"}
        if self.change.effect is not Effect.LIES:
            rule = "A general whose messages are missing counts as a traitor."
            return fitting_stop(f"{cause}. {rule} {bound}", f"{cause}. {rule}", rule)
        if traitors != {"g0": "split"}:
            named = f"{list_names(list(traitors))} {'was the only traitor' if len(traitors) == 1 else 'were traitors'}."
            return fitting_stop(f"{cause}. {named} {bound}", f"{cause}. {bound}", bound)
        former = [sim.names[one] for one in sorted(sim.lifecycle.misbehaved) if one != COMMANDER]
        fact = f"{list_names(former) + ' became loyal, and the' if former else 'The'} commander g0 became"
        return fitting_stop(
            f"{fact} the only traitor, before order {self.order}. {bound}",
            f"g0 became the only traitor. {count:,} generals tolerate {m:,}: {count:,} > 3 × {m:,}.",
            bound,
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
        if nothing:
            rule = f"got no order in time, which counts as {DEFAULT_ORDER}."
            brief = f"{list_names(nothing)} {rule}"
            return fitting_stop(f"In order {self.order}, {fact} {brief}", brief, f"{len(nothing):,} {rule}")
        counts = f"{len(attack):,} got attack and {len(retreat):,} got retreat"
        rule = "No lieutenant can trust g0, so each relays what it heard."
        return fitting_stop(f"{fact} {rule}", f"{counts}. {rule}", f"{counts}, so each relays its order.")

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
        who = "each" if is_common else name
        rule = f"A tie counts as {DEFAULT_ORDER}." if attack == retreat else "The majority decides."
        if _is_missing_votes(sim):
            rule = f"A missing vote means {DEFAULT_ORDER}."
        return fitting_stop(
            f"The lieutenants relayed what they heard, and {who} counted {attack:,} for attack and {retreat:,} for "
            f"retreat. {rule}",
            f"Votes: {attack:,} attack, {retreat:,} retreat. {rule}",
        )

    @stage("Wait for the decision", "The lieutenants did not decide on order {order}")
    def decision(self, sim: GeneralsRun) -> StoryStop | None:
        verdict = self.first(Verdict, lambda note: note.time > self.ordered_at)
        if verdict is None:
            return None
        count = sim.params.generals - 1
        orders = [one.campaign.decision for one in participating_generals(sim, "loyal") if one.id != COMMANDER]
        if verdict.data.is_good and len(orders) == count and all(orders) and not is_order_missing(sim):
            source = "as g0 ordered" if sim.agents[COMMANDER].mode == "honest" else "whatever g0 told them"
            fact = f"All {count:,} loyal lieutenants chose to {orders[0]}"
            text = f"{fact}, {source}, because each followed the majority of the relayed orders."
            return violation_stop(sim) or fitting_stop(text, f"{fact}, by majority.", note=verdict, tone="good")
        faulty = sim.params.generals - len(participating_generals(sim, "loyal"))
        is_guaranteed = faulty <= sim.params.m and not is_order_missing(sim)
        tone = "warn" if verdict.data.is_good and not is_guaranteed else verdict.data.get_tone()
        if verdict.data.is_good:
            fact = f"The lieutenants agreed on order {self.order}, by majority"
            return fitting_stop(f"{fact}: {verdict.data.outcome}.", f"{fact}.", note=verdict, tone=tone)
        fact, limit = f"Order {self.order} failed", f"at most {plural(sim.params.m, 'faulty general')}"
        return fitting_stop(
            f"{fact}: {verdict.data.outcome}. The majority outvotes {limit}.",
            f"{fact}: {verdict.data.outcome}.",
            f"{fact}: a majority outvotes {limit}.",
            note=verdict,
            tone=tone,
        )

    def _have_received(self, sim: GeneralsRun, count: int, last_round: int) -> bool:
        """Return whether every lieutenant has `count` messages about the order, or has passed `last_round`."""
        campaigns = [general.campaign for general in _lieutenants(sim)]
        return all(
            one.number == self.order and (len(one.received) >= count or one.round > last_round) for one in campaigns
        )


def _lieutenants(sim: GeneralsRun) -> Sequence[General]:
    """Return the running lieutenants that are no traitors."""
    return [one for one in participating_generals(sim)[1:] if one.mode == "honest" and sim.is_up(one.id)]


def _is_missing_votes(sim: GeneralsRun) -> bool:
    expected: int = sim.params.message_count // (sim.params.generals - 1)
    return any(len(general.campaign.received) < expected for general in _lieutenants(sim))


def _told(sim: GeneralsRun, order: Order | None) -> list[str]:
    """Return the names of the lieutenants that got `order` from the commander in time, or with None, no order."""
    heard = {one.name: one.campaign.received.get((COMMANDER,)) for one in _lieutenants(sim)}
    return [name for name, messages in heard.items() if (messages[0].order if messages else None) == order]


STORIES = Stories(responses=(Majority,))
