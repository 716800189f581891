"""The stories of a silent member: SWIM probes it, suspects it and declares it dead, and its return revives it."""

from collections.abc import Iterable

from engine.base.duration import format_span
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import (
    Effect,
    Stories,
    Story,
    StoryStop,
    stage,
    violation_stop,
)
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.common.silence import side_of
from scenarios.common.stops import fitting_stop
from scenarios.membership.checks.faults import OVERLOADED
from scenarios.membership.commentary.obstacles import obstacles
from scenarios.membership.protocol import notes
from scenarios.membership.protocol.member import Member
from scenarios.membership.protocol.peer import suspicion_timeout
from scenarios.membership.protocol.swim import SwimMember
from scenarios.membership.queries.cluster import ALIVE, DEAD, SUSPECT, census, census_without_frozen, opinion
from scenarios.membership.queries.run import MembershipRun

EXTRA_PERIODS = 10  # besides the timeout, for a probe or for gossip


def is_undisputed(sim: MembershipRun, member: int) -> bool:
    """Return whether `member` is alive in every view, and no member waits for its ack."""
    return set(_opinions(sim, member, _running(sim))) <= {ALIVE} and not probers_of(sim, member)


def probers_of(sim: MembershipRun, member: int) -> list[SwimMember]:
    """Return the running members whose direct ping of `member` has timed out, and which now probe it indirectly."""
    return [
        one for one in sim.alive(SwimMember) if one.probe and one.probe.helpers and one.probe.target.member == member
    ]


def _opinions(sim: MembershipRun, member: int, holders: Iterable[int]) -> list[int]:
    return [opinion(one_of(Member, sim, holder).view, member) for holder in holders]


def _running(sim: MembershipRun) -> list[int]:
    return [member.id for member in census_without_frozen(sim).running]


def _unreached(sim: MembershipRun, member: int) -> list[int]:
    """Return the running members that can get no ack from `member`, even through others."""
    return sorted(set(_running(sim)) - side_of(sim, member, _running(sim)))


def _has_every_step(sim: MembershipRun) -> bool:
    return bool(sim.params.detector == "swim" and sim.params.suspicion and sim.params.indirect)


def running_suspects(sim: MembershipRun) -> list[str]:
    """Return the names of the running members that some view has as suspects."""
    views = [holder.view for holder, *_ in census(sim).holders]
    suspects = {member for view in views for member in view.changes if opinion(view, member) == SUSPECT}
    return [sim.names[member] for member in sorted(suspects) if sim.is_up(member)]


class Detection(Story):
    """Follows a member from the first unanswered ping until its `judges` have it as dead, or it refutes them."""

    cues = (notes.Suspected,)
    hears = (notes.Suspected, notes.DeclaredDead)

    def __init__(self, sim: MembershipRun, member: int, judges: list[int]) -> None:
        super().__init__(sim)
        self.member, self.name, self.judges = member, sim.names[member], judges
        self.timeout = suspicion_timeout(sim.params, one_of(Member, sim, member).view.size)

    @classmethod
    def at_change(cls, sim: MembershipRun, change: FaultOrRepair) -> Story | None:
        members = [member.id for member in census(sim).members] if _has_every_step(sim) else []
        for member in [one for one in members if one in change.agents or not change.agents][:1]:
            judges = _unreached(sim, member)
            if any(change.separates(member, one) for one in judges) and DEAD not in _opinions(sim, member, judges):
                return cls(sim, member, judges)
        previous = change.previous
        if isinstance(previous, cls) and not previous.is_over:
            previous.judges = _unreached(sim, previous.member)
            return previous if previous.judges else None
        return None

    @classmethod
    def at_cue(cls, sim: MembershipRun, change: FaultOrRepair, cue: Noted[notes.Suspected]) -> Story | None:
        """Begin at a suspicion of a running member, if the fault can have kept its ack from the accuser."""
        member, accuser = cue.data.member, cue.agent
        is_affected = not change.agents or not {member, accuser}.isdisjoint(change.agents)
        is_slowed = is_affected and change.effect in (Effect.LOSS, Effect.DELAY, Effect.PACE)
        reads_late = any(sim.agents[one].mode == OVERLOADED.name for one in (member, accuser) if one in change.agents)
        is_provoked = is_slowed or reads_late or change.separates(member, accuser)
        if not (is_provoked and _has_every_step(sim) and sim.is_up(member)):
            return None
        return cls(sim, member, _unreached(sim, member) or [one for one in _running(sim) if one != member])

    def stage_timeout(self, sim: MembershipRun) -> int:
        return super().stage_timeout(sim) + self.timeout + EXTRA_PERIODS * sim.params.period_us

    def follow(self, sim: MembershipRun) -> None:
        """Forget the notes about other members, which would fill the limit in a large group."""
        for heard in self.heard.values():
            heard[:] = [note for note in heard if note.data.member == self.member]

    def open(self, sim: MembershipRun) -> StoryStop:
        if SUSPECT in _opinions(sim, self.member, _running(sim)):
            self.omit("probe", "suspicion")
            fact = f"{self.name} was only a suspect, because a death needs a timeout."
            return fitting_stop(f"{self.change.cause}. {fact}", fact)
        fact = f"{self.change.cause}, but every view had {self.name} as alive"
        return fitting_stop(
            f"{fact}. A member learns of a failure only by pinging one other every "
            f"{format_span(sim.params.period_us)}.",
            f"{self.change.cause}, unnoticed: only a failed ping reveals that.",
            f"Every view had {self.name} as alive, as no ping had failed.",
        )

    @stage("Wait for a probe", "No member probed {name}")
    def probe(self, sim: MembershipRun) -> StoryStop | None:
        if self.notes(notes.Suspected):
            return self.pass_on(sim)
        prober = next((one for one in probers_of(sim, self.member) if one.id in self.judges), None)
        if prober is None or prober.probe is None:
            return None
        helpers = plural(prober.probe.helpers, "other member")
        return fitting_stop(
            f"{prober.name} pinged {self.name} and got no ack. The network can lose a message, "
            f"so {prober.name} asked {helpers} to ping {self.name} too.",
            f"{prober.name} got no ack from {self.name}, so it asked {prober.probe.helpers:,} more to ping it.",
        )

    @stage("Wait for the suspicion", "No member suspected {name}")
    def suspicion(self, sim: MembershipRun) -> StoryStop | None:
        if (note := self.first(notes.Suspected)) is None:
            return None
        accuser, timeout = sim.names[note.agent], format_span(self.timeout)
        return fitting_stop(
            f"{accuser} got no ack from {self.name}, so it suspected {self.name}. A suspect may only be slow, "
            f"so it gets {timeout} to refute that.",
            f"No ack came, so {accuser} suspected {self.name}, giving it {timeout} to refute.",
            f"{accuser} got no ack, so it suspected {self.name}.",
            note=note,
        )

    @stage("Wait for the timeout", "{name} was not dead in every view")
    def removal(self, sim: MembershipRun) -> StoryStop | None:
        death, suspicion = self.first(notes.DeclaredDead), self.first(notes.Suspected)
        is_cleared = suspicion and _opinions(sim, self.member, [suspicion.agent])[0] < SUSPECT
        if suspicion and is_cleared and suspicion.agent not in _unreached(sim, self.member):
            fact = f"{self.name} refuted {'its death' if death else 'the suspicion'} by raising its incarnation"
            text = f"{fact}, a version number that overrides the accusation."
            return fitting_stop(text, f"{fact}.", tone="warn" if death else "plain")
        if death is None or set(_opinions(sim, self.member, self.judges)) != {DEAD}:
            return None
        timeout, count = format_span(self.timeout), len(self.judges)
        if sim.is_up(self.member):
            fact = f"{self.name} was running, but dead in {count:,} of {len(_running(sim)):,} views"
            return fitting_stop(
                f"No refutation arrived within {timeout}. {fact}: SWIM cannot tell silence from a crash.",
                f"No refutation arrived, so the running {self.name} was declared dead.",
                tone="warn",
            )
        views = f"all {count:,} views" if count > 1 else "the only view"
        return violation_stop(sim) or fitting_stop(
            f"{sim.names[death.agent]} heard no refutation in {timeout}, declared {self.name} dead and gossiped that, "
            f"until {views} had {self.name} as dead.",
            f"No refutation came in {timeout}, so {self.name} was dead in {views}.",
            f"No refutation came, so {self.name} was declared dead.",
            tone="good",
        )


class Rejoin(Story):
    """Follows a member that was declared dead, from its return until it is alive in every view."""

    def __init__(self, sim: MembershipRun, member: int) -> None:
        super().__init__(sim)
        self.member, self.name = member, sim.names[member]

    @classmethod
    def at_change(cls, sim: MembershipRun, change: FaultOrRepair) -> Story | None:
        running = _running(sim) if change.is_repair and _has_every_step(sim) else []
        for member in [one for one in running if one in change.agents or not change.agents]:
            if DEAD in _opinions(sim, member, running):
                return None if _unreached(sim, member) else cls(sim, member)
        return None

    def open(self, sim: MembershipRun) -> StoryStop:
        number = one_of(Member, sim, self.member).incarnation
        if not self.change.has_restarted(sim, self.member):
            fact = "A member refutes its death when it hears of it"
            text = f"{self.change.cause}. {fact}, with a higher incarnation, which is a version number."
            return fitting_stop(text, f"{self.change.cause}. {fact}.", f"{fact}.")
        return fitting_stop(
            f"{self.name} restarted, and announced incarnation {number}. An incarnation is a version number, and a "
            "higher one overrides the record of its death.",
            f"{self.name} restarted; its incarnation {number} overrides its death.",
        )

    @stage("Wait for all views", "{name} was not alive in every view")
    def revival(self, sim: MembershipRun) -> StoryStop | None:
        if max(_opinions(sim, self.member, _running(sim)), default=DEAD) >= SUSPECT:
            return None
        fact = f"{self.name} was alive in all {len(_running(sim)):,} views"
        return violation_stop(sim) or fitting_stop(
            f"{fact}, because gossip had spread its new incarnation.",
            f"Gossip spread the incarnation: {fact}.",
            f"{fact}.",
            tone="good",
        )


STORIES = Stories(responses=(Detection, Rejoin), obstacles=obstacles)
