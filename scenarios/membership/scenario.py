"""The membership scenario: the list of its parts, and its agents, end condition and commands."""

from collections.abc import Mapping
from typing import Any, ClassVar

from engine.base.errors import CommandError
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role, arg, command, one_of
from scenarios.catalog import introduction_of
from scenarios.membership.checks.faults import MISBEHAVIOURS
from scenarios.membership.checks.invariants import MembershipInvariants
from scenarios.membership.checks.metrics import MembershipMetrics
from scenarios.membership.commentary import stories
from scenarios.membership.commentary.guide import GUIDE
from scenarios.membership.commentary.tutorials import EXPERIMENTS
from scenarios.membership.protocol.client import Client
from scenarios.membership.protocol.heartbeat import HeartbeatMember
from scenarios.membership.protocol.lifeguard import LifeguardMember
from scenarios.membership.protocol.member import Member
from scenarios.membership.protocol.params import SERVICES, MembershipParams
from scenarios.membership.protocol.spec import PROTOCOL
from scenarios.membership.protocol.swim import SwimMember
from scenarios.membership.queries import counters
from scenarios.membership.queries.history import MembershipHistory
from scenarios.membership.queries.run import MembershipRun
from scenarios.membership.screen import labels, views

MEMBER_CLASSES: dict[str, type[Member]] = {
    "swim": SwimMember,
    "lifeguard": LifeguardMember,
    "heartbeat": HeartbeatMember,
    "phi": HeartbeatMember,
}
MAX_EXTENSION_S = 86_400.0  # how long a script can keep a run going after `periods`


class Membership(MembershipMetrics, MembershipInvariants, MembershipHistory):
    """The parts of `membership`. `scenarios/catalog.py` has its description."""

    name, title, family, question, description = introduction_of("membership")
    sources = (
        "A. Das, I. Gupta and A. Motivala, SWIM: Scalable Weakly-consistent Infection-style Process Group Membership "
        "Protocol, DSN 2002",
        "A. Dadgar, J. Phillips and J. Currey, Lifeguard: Local Health Awareness for More Accurate Failure Detection, "
        "2018",
        "N. Hayashibara, X. Défago, R. Yared and T. Katayama, The φ Accrual Failure Detector, SRDS 2004",
    )
    presets: ClassVar[Mapping[str, Mapping[str, Any]]] = {"demo": {"periods": 0, "loss": 0.08, "indirect": 1}}
    horizon = 120.0
    preview_at = 6.5

    # protocol/ (`create` chooses the members' class)
    Params = MembershipParams
    params: MembershipParams
    roles = (Role("m{}", Member, count="agents", digits=0), Role("client-{}", Client, count="clients", digits=0))
    numbered_per_role = True
    protocol_spec = PROTOCOL
    phases = "ping", "ack"

    # checks/ (the base classes have the metrics and invariants)
    misbehaviours = MISBEHAVIOURS
    hunt_variations = ("detector", "suspicion=0,1", "indirect=0,1", "targets", "monitors=0,1")
    hunt_params: ClassVar[Mapping[str, Any]] = {"agents": 4, "clients": 1, "rate": 1, "suspicion": 1, "periods": 0}

    # commentary/
    guide = GUIDE
    experiments = EXPERIMENTS
    stories = stories.STORIES

    # screen/
    stage = staticmethod(views.main_view)
    detail = staticmethod(views.detail)
    item_event = staticmethod(views.item_event)
    agent_row = staticmethod(views.agent_row)
    headlines = staticmethod(views.headlines)
    columns = labels.COLUMNS
    message_kinds = labels.MESSAGE_KINDS

    def __init__(self, params: MembershipParams | None = None) -> None:
        super().__init__(params)
        self.params.validate()
        self._length = self.params.periods * self.params.period_us
        if not self.is_endless:
            self.horizon = self.params.periods * self.params.period + MAX_EXTENSION_S

    # Agents

    def create(self, name: str, role: str) -> Agent:
        """Create a client, or a member with the chosen detector."""
        return MEMBER_CLASSES[self.params.detector](self.params) if role == "member" else Client(self.params)

    @property
    def is_endless(self) -> bool:
        return not self.params.periods

    def finished(self, sim: MembershipRun) -> str:
        """End the run after `periods` periods, or later if there was a recent fault."""
        if not 0 < self._length <= sim.now or sim.now < counters.SETTLED_AT.value(sim, 0):
            return ""
        return f"{sim.now // self.params.period_us:,} periods have passed"

    # Commands

    @command("advertise m1 db", member=arg("agent", "a member"), service=arg("word", "the service", *SERVICES))
    def advertise(self, sim: MembershipRun, member: int, service: str) -> None:
        """Add a service to those that a member offers."""
        agent = _running_member(sim, member)
        if service in agent.advertised:
            raise CommandError(f"{agent.name} already advertises {service}")
        agent.advertise((*agent.advertised, service))

    @command("withdraw m1 web", member=arg("agent", "a member"), service=arg("word", "the service", *SERVICES))
    def withdraw(self, sim: MembershipRun, member: int, service: str) -> None:
        """Remove a service from those that a member offers."""
        agent = _running_member(sim, member)
        if service not in agent.advertised:
            offered = ", ".join(agent.advertised) or "no service"
            raise CommandError(f"cannot withdraw {service}: {agent.name} advertises {offered}")
        agent.advertise(tuple([other for other in agent.advertised if other != service]))


def _running_member(sim: MembershipRun, agent: int) -> Member:
    """Return the member with the id `agent`. Raise CommandError if it is a client, or is not running."""
    member = one_of(Member, sim, agent)
    sim.lifecycle.require_up(agent)
    return member
