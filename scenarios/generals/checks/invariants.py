"""The invariants of the generals scenario, and the observer that ends each campaign with a verdict."""

from typing import Any

from engine.base.plural import abbreviate_list
from engine.declarations.decorators import hears, liveness, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import Harm, Work
from engine.runtime.observers.invariants import NOT_CHECKED, Unpromised
from engine.runtime.trace.trace import Noted
from scenarios.generals.protocol.general import COMMANDER, Status
from scenarios.generals.protocol.notes import Decides, Verdict
from scenarios.generals.protocol.params import GeneralsParams
from scenarios.generals.queries import counters
from scenarios.generals.queries.campaigns import (
    checked_generals,
    describe_disagreement,
    describe_disobedience,
    failed_links,
    generals_to_blame,
    has_verdict,
    is_beyond_guarantee,
    is_order_missing,
    messages_sent,
    participating_generals,
)
from scenarios.generals.queries.run import GeneralsRun

FAULT_CAUSES: dict[Status, str] = {"down": "down", "omission": "lost or late messages"}


def measure_work(sim: GeneralsRun) -> Work:
    """Count the campaigns that had an order and ended in agreement. Repeated orders are continuous work."""
    gap, failed = sim.params.order_interval, counters.FAILED_CAMPAIGNS.value(sim)
    waiting, missing = None if gap else int(not has_verdict(sim)), counters.MISSING_ORDERS.value(sim)
    harms = Harm("campaign", "failed", failed), Harm("order", "skipped", missing)
    return Work("order", "executed", counters.JUDGED.value(sim) - failed - missing, waiting, 2 * gap, harms)


class GeneralsInvariants(Scenario):
    """The interactive consistency conditions IC1 and IC2, and the assumption that they depend on."""

    params: GeneralsParams

    @hears(Decides, "byzantine", "crash", "restart", "freeze", "leave")
    def track_faults(self, sim: GeneralsRun, noted: Noted) -> None:
        """Record which generals are faulty, and end the campaign once all running generals have decided."""
        generals = participating_generals(sim)
        if has_verdict(sim) or noted.agent >= len(generals):
            return
        campaign = generals[noted.agent].campaign
        if noted.kind == "byzantine":
            has_started = campaign.round or messages_sent(sim)
            campaign.status = "loyal" if noted.data["mode"] == "honest" and not has_started else "traitor"
        elif noted.kind == "restart" and campaign.status == "loyal" and sim.now > campaign.start_time:
            campaign.status = "down"
        decisions = [general.campaign.decision for general in generals if sim.is_up(general.id)]
        if decisions and all(decisions):
            sim.note(None, end_campaign(sim))

    @safety(Verdict)
    def IC1(self, sim: GeneralsRun, noted: Noted[Verdict], memory: dict[Any, Any]) -> str:  # noqa: N802
        """all loyal lieutenants obey the same order, unless crashes and lost messages cause more than m faults"""
        return _with_guarantee_note(sim, describe_disagreement(checked_generals(sim)))

    @safety(Verdict)
    def IC2(self, sim: GeneralsRun, noted: Noted[Verdict], memory: dict[Any, Any]) -> str:  # noqa: N802
        """if the commander is loyal, every loyal lieutenant obeys its order, with the same exception as IC1"""
        return _with_guarantee_note(sim, describe_disobedience(checked_generals(sim)))

    @safety(Verdict)
    def orders_arrive(self, sim: GeneralsRun, noted: Noted[Verdict], memory: dict[Any, Any]) -> str:
        """without faults other than traitors, loyal generals accept each other's orders (assumption A1)"""
        if self.params.loss or not sim.disturbed.keys() <= {"byzantine", "order"}:
            return NOT_CHECKED
        if not (blamed := participating_generals(sim, "omission")):
            return ""
        return f"an order from or to {blamed[0].name} was not accepted, although the network lost none"

    @liveness(work=measure_work)
    def all_decide(self, sim: GeneralsRun) -> str:
        """every running general eventually decides"""
        undecided = (general for general in participating_generals(sim) if general.campaign.decision is None)
        waiting = (general for general in undecided if sim.lifecycle.is_alive(general.id))
        return next((f"{general.name} has not decided yet" for general in waiting), "")


def end_campaign(sim: GeneralsRun) -> Verdict:
    """Mark the generals that did not decide or that account for the lost messages, and return the outcome."""
    sim.meters.counters[counters.JUDGED.name] = counters.CAMPAIGNS.value(sim)
    for general in participating_generals(sim, "loyal"):
        if general.campaign.decision is None:
            general.campaign.status = "down"
    everyone = participating_generals(sim)
    for id in generals_to_blame(failed_links(participating_generals(sim, "loyal"))):
        everyone[id].campaign.status = "omission"
    generals = checked_generals(sim)
    if violation := describe_disagreement(generals) or describe_disobedience(generals):
        counters.FAILED_CAMPAIGNS.add(sim)
        return Verdict(violation + _faults_clause(sim, "down", "omission"), False)
    decision = next((general.campaign.decision for general in generals if general.id != COMMANDER), None)
    if decision is None:
        counters.FAILED_CAMPAIGNS.add(sim)
    elif is_order_missing(sim):  # they agree on the default
        counters.MISSING_ORDERS.add(sim)
    outcome = f"all loyal lieutenants {decision}" if decision else "no loyal lieutenant is left"
    return Verdict(outcome + _faults_clause(sim, "omission"), True)


def _faults_clause(sim: GeneralsRun, *statuses: Status) -> str:
    """Return a clause that names the generals with these statuses, or "" if there are none."""
    names = [general.name for general in participating_generals(sim, *statuses)]
    if not names:
        return ""
    verb = "counts" if len(names) == 1 else "count"
    causes = [
        cause for status, cause in FAULT_CAUSES.items() if status in statuses and participating_generals(sim, status)
    ]
    return f"; {abbreviate_list(names)} {verb} as faulty ({', '.join(causes)})"


def _with_guarantee_note(sim: GeneralsRun, violation: str) -> str:
    """Return `violation`, marked as not guaranteed if crashes and lost messages exceed what the algorithm tolerates."""
    if violation and is_beyond_guarantee(sim):
        return Unpromised(f"{violation}; not guaranteed, because too many generals are faulty")
    return violation
