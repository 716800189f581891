"""The stories of a crashed member: SWIM probes it, suspects it and declares it dead, and a restart revives it."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.plural import abbreviate_list, plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, fitting_text, stage, violation_stop
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change
from scenarios.membership.protocol import notes
from scenarios.membership.protocol.member import Member
from scenarios.membership.protocol.peer import suspicion_timeout
from scenarios.membership.protocol.swim import SwimMember
from scenarios.membership.queries.cluster import ALIVE, DEAD, SUSPECT, census, opinion
from scenarios.membership.queries.run import MembershipRun

EXTRA_PERIODS = 10  # besides the timeout, for a probe or for gossip


def choose(sim: MembershipRun, trigger: Change) -> Story | None:
    """Return a story if the only fault is the crash of a member that seemed alive, or if that has just ended."""
    active, previous, params = sim.fault_log.spans.active(), trigger.previous, sim.params
    if isinstance(previous, Detection) and not active and not trigger.started:
        return Rejoin(sim, previous) if previous.is_removed and sim.lifecycle.is_up(previous.member) else None
    if len(active) != 1 or trigger.started_of(FaultKind.CRASH) != active:
        return None
    member = sim.agents[active[0].target]
    has_every_step = params.detector == "swim" and params.suspicion and params.indirect and len(census(sim).running) > 1
    if has_every_step and isinstance(member, Member) and _all_views_say(sim, member.id, ALIVE):
        return Detection(sim, member)
    return None


def is_undisputed(sim: MembershipRun, member: int) -> bool:
    """Return whether `member` is alive in every view, and no member waits for its ack."""
    return _all_views_say(sim, member, ALIVE) and not probers_of(sim, member)


def probers_of(sim: MembershipRun, member: int) -> list[SwimMember]:
    """Return the running members whose direct ping of `member` has timed out, and which now probe it indirectly."""
    return [
        one for one in sim.alive(SwimMember) if one.probe and one.probe.helpers and one.probe.target.member == member
    ]


def _all_views_say(sim: MembershipRun, member: int, state: int) -> bool:
    return all(opinion(holder.view, member) == state for holder, *_ in census(sim).holders)


def running_suspects(sim: MembershipRun) -> list[str]:
    """Return the names of the running members that some view has as suspects."""
    views = [holder.view for holder, *_ in census(sim).holders]
    suspects = {member for view in views for member in view.changes if opinion(view, member) == SUSPECT}
    return [sim.names[member] for member in sorted(suspects) if sim.lifecycle.is_up(member)]


def _with_other_suspects(sim: MembershipRun, text: str) -> str:
    """Add to `text` the running members that the main view shows as suspects, if there are any and they fit."""
    names = running_suspects(sim)
    if not names:
        return text
    listed = abbreviate_list(names)
    return fitting_text(
        f"{text} A missed ack has also made a suspect of {listed}.", f"{text} Also suspected: {listed}.", text
    )


class Detection(Story):
    """Follows a crashed member from the first unanswered ping until it is dead in every view."""

    hears = (notes.Suspected, notes.DeclaredDead)
    usual_plan = ("probe", "suspicion", "removal")

    def __init__(self, sim: MembershipRun, member: Member) -> None:
        super().__init__(sim)
        self.member, self.name = member.id, member.name
        self.timeout = suspicion_timeout(sim.params, member.view.size)
        self.is_removed = False

    def stage_timeout(self, sim: MembershipRun) -> int:
        period: int = sim.params.period_us
        return super().stage_timeout(sim) + self.timeout + EXTRA_PERIODS * period

    def follow(self, sim: MembershipRun) -> None:
        """Forget the notes about other members, which would fill the limit in a large group."""
        for heard in self.heard.values():
            heard[:] = [note for note in heard if note.data.member == self.member]

    def open(self, sim: MembershipRun) -> StoryStop:
        fact = f"{self.name} crashed, but every view still says that it is alive."
        return StoryStop(f"{fact} Each member pings one other member every {format_span(sim.params.period_us)}.", fact)

    @stage("Wait for a probe", "No member probed {name}")
    def probe(self, sim: MembershipRun) -> StoryStop | None:
        if self.notes(notes.Suspected):
            return self.pass_on(sim)
        prober = next(iter(probers_of(sim, self.member)), None)
        if prober is None or prober.probe is None:
            return None
        helpers = plural(prober.probe.helpers, "other member")
        return StoryStop(
            f"{prober.name} pinged {self.name} and got no ack. The network may have lost a message, "
            f"so {prober.name} asks {helpers} to ping {self.name} too.",
            f"{prober.name} got no ack from {self.name}, and asks {helpers} to ping it.",
        )

    @stage("Wait for the suspicion", "No member suspected {name}")
    def suspicion(self, sim: MembershipRun) -> StoryStop | None:
        if (note := self.first(notes.Suspected)) is None:
            return None
        accuser, timeout = sim.names[note.agent], format_span(self.timeout)
        return StoryStop(
            f"No ack came by the end of the period, so {accuser} suspects {self.name} and gossips that. "
            f"A suspect may only be slow, so {self.name} gets {timeout} to refute it.",
            f"No ack: {accuser} suspects {self.name}, which gets {timeout} to refute it.",
            note,
        )

    @stage("Wait for the timeout", "{name} was not dead in every view")
    def removal(self, sim: MembershipRun) -> StoryStop | None:
        if (note := self.first(notes.DeclaredDead)) is None or not _all_views_say(sim, self.member, DEAD):
            return None
        self.is_removed = True
        judge, timeout = sim.names[note.agent], format_span(self.timeout)
        views, delay = len(census(sim).running), format_span(sim.now + 1 - self.start)
        text = (
            f"{self.name} did not refute the suspicion within {timeout}, so {judge} declared it dead and gossiped "
            f"that. It is dead in all {views:,} views, {delay} after its crash."
        )
        return violation_stop(sim, f"The detection took {delay}.") or StoryStop(
            _with_other_suspects(sim, text),
            f"No refutation: {self.name} is dead in all {views:,} views after {delay}.",
            tone="good",
        )


class Rejoin(Story):
    """Follows the same member from its restart until it is alive in every view."""

    def __init__(self, sim: MembershipRun, detection: Detection) -> None:
        super().__init__(sim)
        self.member, self.name = detection.member, detection.name

    def open(self, sim: MembershipRun) -> StoryStop:
        number = one_of(Member, sim, self.member).incarnation
        return StoryStop(
            f"{self.name} restarted, and announces incarnation {number}. "
            "A higher incarnation number overrides the record of its death.",
            f"{self.name} restarted; its incarnation {number} overrides its death.",
        )

    @stage("Wait for all views", "{name} was not alive in every view")
    def revival(self, sim: MembershipRun) -> StoryStop | None:
        if not _all_views_say(sim, self.member, ALIVE):
            return None
        fact = f"{self.name} is alive in all {len(census(sim).running):,} views"
        delay = format_span(sim.now + 1 - self.start)
        cost = f"Gossip took {delay} to spread its new incarnation."
        return violation_stop(sim, cost) or StoryStop(
            _with_other_suspects(sim, f"{fact}. {cost}"), f"{fact}, {delay} after its restart.", tone="good"
        )
