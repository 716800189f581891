"""The invariants of the membership scenario."""

from collections.abc import Iterator
from typing import Any

from engine.base.duration import MILLISECOND, format_duration
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, one_of, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import LONGEST_EXPONENTIAL, Harm, Work
from engine.runtime.observers.invariants import NOT_CHECKED, Unpromised
from engine.runtime.trace.trace import Noted
from scenarios.membership.protocol import notes
from scenarios.membership.protocol.client import Client, answer_ttl
from scenarios.membership.protocol.member import Member
from scenarios.membership.protocol.params import MembershipParams
from scenarios.membership.protocol.peer import suspicion_timeout
from scenarios.membership.queries import counters
from scenarios.membership.queries.cluster import census
from scenarios.membership.queries.run import MembershipRun

CLOCK_TOLERANCE = MILLISECOND  # a timer is rounded whenever its clock's drift changes


def measure_work(sim: MembershipRun) -> Work | None:
    """Count the requests that were served. Clients keep sending new ones, and do not queue them."""
    params, served = sim.params, counters.SERVED.value(sim)
    if not (params.rate and params.services and params.clients):
        return None
    gap = LONGEST_EXPONENTIAL * max(1 / params.rate, params.work, params.period)
    harms = (
        Harm("request", "failed", counters.FAILED_REQUESTS.value(sim)),
        Harm("false positive", "reported", counters.FALSE_POSITIVES.value(sim)),
    )
    return Work("request", "served", served, None if sim.alive(Client) else 0, gap, harms)


class MembershipInvariants(Scenario):
    """The guarantees of the group. Accuracy is not one: a slow member cannot be told from a crashed one."""

    params: MembershipParams

    @safety(notes.Announced, notes.ViewChanged)
    def incarnations_increase(
        self, sim: MembershipRun, noted: Noted[notes.Announced | notes.ViewChanged], memory: dict[Any, Any]
    ) -> str:
        """A member never reuses an incarnation number, and no view returns to an older update."""
        member = one_of(Member, sim, noted.agent)
        if isinstance(noted.data, notes.Announced):
            previous, memory[member.id] = memory.get(member.id, 0), member.incarnation
            if member.incarnation <= previous:
                return f"{member.name} announces incarnation {member.incarnation} after {previous}"
            return ""
        before, after = noted.data.before, member.view[noted.data.after.member]
        if before is None or after.version > before.version:
            return ""
        return (
            f"{member.name} changes {sim.names[after.member]} from {before.status} in incarnation {before.incarnation} "
            f"to {after.status} in incarnation {after.incarnation}"
        )

    @safety(notes.DeclaredDead, notes.ViewChanged)
    def suspicion_precedes_death(
        self, sim: MembershipRun, noted: Noted[notes.DeclaredDead | notes.ViewChanged], memory: dict[Any, Any]
    ) -> str:
        """A member declares another dead only after suspecting it for the whole timeout, by its own clock."""
        if not self.params.suspicion:
            return NOT_CHECKED
        member = one_of(Member, sim, noted.agent)
        if isinstance(noted.data, notes.ViewChanged):
            if noted.data.after.status == "suspect":
                memory[member.id, noted.data.after.member] = member.ctx.steady
            else:
                memory.pop((member.id, noted.data.after.member), None)
            return NOT_CHECKED
        since = memory.get((member.id, noted.data.member))
        declaration = f"{member.name} declares {sim.names[noted.data.member]} dead"
        if since is None:
            return f"{declaration}, but does not suspect it"
        waited = member.ctx.steady - since
        if waited + CLOCK_TOLERANCE >= suspicion_timeout(self.params, self.params.agents):
            return ""
        text = f"{declaration} after only {format_duration(waited)}"
        return Unpromised(text) if "slow" in sim.disturbed else text  # a factor below 1 shortens timers

    @safety(notes.Listed, notes.Discovered, notes.Routed)
    def routes_to_healthy(
        self, sim: MembershipRun, noted: Noted[notes.Listed | notes.Discovered | notes.Routed], memory: dict[Any, Any]
    ) -> str:
        """A client calls only instances that a member recently saw as alive, not draining and offering the service."""
        if isinstance(noted.data, notes.Listed):
            return self._check_listing(sim, one_of(Member, sim, noted.agent), noted.data, memory)
        client = one_of(Client, sim, noted.agent)
        for instance in (noted.data.member,) if isinstance(noted.data, notes.Routed) else client.instances:
            listed_at = memory.get((client.id, instance))
            if listed_at is None or client.ctx.steady - listed_at > answer_ttl(self.params):
                return f"{client.name} uses {sim.names[instance]}, which no member has recently listed as healthy"
        return ""

    def _check_listing(self, sim: MembershipRun, member: Member, listed: notes.Listed, memory: dict[Any, Any]) -> str:
        now = sim.agents[listed.client].ctx.steady
        for instance in listed.members:
            memory[listed.client, instance] = now
            record = member.view.changes.get(instance)
            if record is None:
                continue
            if record.status != "alive" or record.is_draining:
                state = "draining" if record.status == "alive" else record.status
                return f"{member.name} lists {sim.names[instance]}, which it knows to be {state}"
            if listed.service not in record.services:
                return f"{member.name} lists {sim.names[instance]}, which does not advertise {listed.service}"
        return ""

    @durability
    def state_is_durable(self, sim: MembershipRun, agent: Agent) -> Iterator[str]:
        """A member advertises the same services after a crash."""
        if isinstance(agent, Member):
            yield f"its list of services ({', '.join(agent.advertised) or 'none'})"

    @liveness
    def failures_detected(self, sim: MembershipRun) -> str:
        """Every running member eventually considers every crashed member dead."""
        group = census(sim)
        for observer, *_ in group.holders:
            for member in group.down:
                record = observer.view.get(member)
                if record is not None and record.status != "dead":
                    return f"{observer.name} has not declared {sim.names[member]} dead"
        return ""

    @liveness
    def views_converge(self, sim: MembershipRun) -> str:
        """Every running member eventually sees every running member as alive, with its incarnation and services."""
        group = census(sim)
        announced = [member.id for member in group.running if member.incarnation]
        for observer, *_ in group.holders:
            for other in (*observer.view.changes, *announced):
                if sim.lifecycle.is_down(other):
                    continue
                record = observer.view.get(other)
                if record is None:
                    return f"{observer.name} does not know {sim.names[other]}"
                if record.status != "alive":
                    return f"{observer.name} sees {sim.names[other]} as {record.status}"
                member = one_of(Member, sim, other)
                if record.incarnation != member.incarnation:
                    return f"{observer.name} has an old incarnation of {sim.names[other]}"
                if (record.services, record.is_draining) != (member.advertised, member.is_draining):
                    return f"{observer.name} has an old advertisement of {sim.names[other]}"
        return ""

    @liveness(work=measure_work)
    def services_discovered(self, sim: MembershipRun) -> str:
        """Every running client eventually knows an instance of its service, if a healthy one exists."""
        for client in sim.alive(Client):
            if not client.usable_instances() and any(
                client.service in member.advertised and not (member.is_draining or member.is_in_minority)
                for member in census(sim).running
            ):
                return f"{client.name} knows no instance of {client.service}"
        return ""
