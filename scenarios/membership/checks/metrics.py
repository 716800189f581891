"""The metrics of the membership scenario, the observers that feed them, and their theoretical values."""

from collections.abc import Mapping
from typing import Any

from engine.declarations.counters import SampleSet
from engine.declarations.decorators import Row, counter, hears, metric, sees
from engine.declarations.messages import Message
from engine.declarations.recent import Ratio
from engine.declarations.scenario import Scenario
from engine.declarations.theory import Theory, broken_premise, first_false_premise
from engine.runtime.trace.trace import Noted
from scenarios.membership.checks import theory
from scenarios.membership.checks.faults import OVERLOADED
from scenarios.membership.protocol import notes
from scenarios.membership.protocol.lifeguard import MAX_TIMEOUT_FACTOR
from scenarios.membership.protocol.member import Member
from scenarios.membership.protocol.messages import MEMBERSHIP_MESSAGES
from scenarios.membership.protocol.params import PROBING_DETECTORS, MembershipParams
from scenarios.membership.protocol.peer import suspicion_timeout
from scenarios.membership.queries import counters, load
from scenarios.membership.queries.run import MembershipRun

FAULT_NOTES = (
    "crash",
    "restart",
    "freeze",
    "thaw",
    "join",
    "leave",
    "byzantine",
    "slowed",
    "partition",
    "heal",
    "link",
)
SETTLING_PERIODS = 30  # for detection and dissemination after a fault, in addition to the timeouts

# Tables in `sim.meters`, by member
DOWN = "down"
UNDETECTED = "undetected"  # the time of a crash that no member has noticed
UNDECLARED = "undeclared"  # the time of a crash for which no member has declared the member dead
CRASHED_INCARNATION = "crashed incarnation"


def _table(sim: MembershipRun, name: str) -> dict[int, tuple[int, ...]]:
    return sim.meters.tables.setdefault(name, {})


class MembershipMetrics(Scenario):
    """The speed, accuracy and cost of failure detection, and its effect on clients."""

    params: MembershipParams

    def begin(self, sim: MembershipRun) -> None:
        load.change_running(sim, self.params.agents)

    # Observers

    @sees(*MEMBERSHIP_MESSAGES)
    def observe_message(self, sim: MembershipRun, sender: int, message: Message) -> None:
        load.count_message(sim)

    @hears("crash", "leave", "failed")
    def observe_stop(self, sim: MembershipRun, noted: Noted) -> None:
        member, down = sim.agents[noted.agent], _table(sim, DOWN)
        if not isinstance(member, Member) or member.id in down:
            return
        if down or sim.now % self.params.period_us:
            counters.IRREGULAR_CRASHES.add(sim)
        down[member.id] = ()
        _table(sim, UNDETECTED)[member.id] = _table(sim, UNDECLARED)[member.id] = (sim.now,)
        _table(sim, CRASHED_INCARNATION)[member.id] = (member.incarnation,)
        load.change_running(sim, -1)
        if member.is_draining and noted.kind == "crash":
            counters.CORRECT_PREDICTIONS.add(sim)

    @hears("restart", "join")
    def observe_start(self, sim: MembershipRun, noted: Noted) -> None:
        if isinstance(sim.agents[noted.agent], Member):
            for name in (DOWN, UNDETECTED, UNDECLARED):
                _table(sim, name).pop(noted.agent, None)
            load.change_running(sim, 1)

    @hears(notes.Suspected)
    def observe_suspicion(self, sim: MembershipRun, noted: Noted[notes.Suspected]) -> None:
        self._record_delay(sim, UNDETECTED, counters.DETECTION_PERIODS, noted.data.member)

    @hears(notes.DeclaredDead)
    def observe_declaration(self, sim: MembershipRun, noted: Noted[notes.DeclaredDead]) -> None:
        member = noted.data.member
        self._record_delay(sim, UNDETECTED, counters.DETECTION_PERIODS, member)
        self._record_delay(sim, UNDECLARED, counters.REMOVAL_PERIODS, member)
        (crashed_incarnation,) = _table(sim, CRASHED_INCARNATION).get(member, (-1,))
        if noted.data.incarnation > crashed_incarnation and sim.agents[member].mode != OVERLOADED.name:
            counters.FALSE_POSITIVES.add(sim)

    @hears(*FAULT_NOTES, notes.Advertised)
    def extend_run(self, sim: MembershipRun, noted: Noted) -> None:
        """Keep the run going until the group has had time to react to a fault."""
        params = self.params
        suspicion = suspicion_timeout(params, params.agents)
        if params.detector == "lifeguard":
            suspicion *= MAX_TIMEOUT_FACTOR
        silence = params.timeout if params.detector == "heartbeat" else 0
        counters.SETTLED_AT.set(sim, sim.now + suspicion + (silence + SETTLING_PERIODS) * params.period_us)

    def _record_delay(self, sim: MembershipRun, table: str, delays: SampleSet, member: int) -> None:
        """Add the periods since the crash of `member` to `delays`, if it is still in `table`."""
        for crashed_at in _table(sim, table).pop(member, ()):
            delays.add(sim, (sim.now - crashed_at) / self.params.period_us)

    # Metrics

    @metric(
        unit="periods",
        theory="SWIM §3.1: e/(e − 1) in a large group",
        cumulative=True,
        row=Row("periods to detect", place=4, in_summary=False, short_label="detected in"),
    )
    def detection_periods(self, sim: MembershipRun) -> float | None:
        """Mean periods from a crash until the first member suspects it, or declares it with suspicion=0."""
        return counters.DETECTION_PERIODS.mean(sim)

    false_positives = counter(
        counters.FALSE_POSITIVES,
        "times that a member has declared another dead that had not crashed and was not overloaded",
        row=Row("false deaths", place=3),
    )

    @metric(
        theory="2 for SWIM; one per monitor for heartbeats",
        recent=Ratio(load.messages_and_member_periods),
        row=Row("msgs/period", place=6),
    )
    def messages_per_member_per_period(self, sim: MembershipRun) -> float | None:
        """Messages that a running member sends per completed period, without the traffic of clients."""
        messages, member_time = load.completed_load(sim)
        return messages * self.params.period_us / member_time if member_time else None

    predictions = counter(
        notes.Drained,
        "times that a member has drained because its replies slowed down",
        row=Row("crashes predicted", place=7, short_label="predictions"),
    )
    predictions_correct = counter(
        counters.CORRECT_PREDICTIONS,
        "times that a member has crashed while it was draining",
        row=Row("predicted correctly", place=8, short_label="predicted OK"),
    )

    @metric(unit="periods", cumulative=True, row=Row("periods to remove", in_summary=False, short_label="removed in"))
    def removal_periods(self, sim: MembershipRun) -> float | None:
        """Mean periods from a crash until the first member declares it dead."""
        return counters.REMOVAL_PERIODS.mean(sim)

    @metric(
        theory="(1 − q²)(1 − q⁴)ᵏ for SWIM without suspicion",
        recent=Ratio(load.false_positives_and_member_periods),
        row=Row("false rate"),
    )
    def false_positive_rate(self, sim: MembershipRun) -> float | None:
        """False positives per running member per period."""
        member_time = load.member_time(sim, sim.now)
        return counters.FALSE_POSITIVES.value(sim) * self.params.period_us / member_time if member_time else None

    suspicions = counter(
        notes.Suspected,
        "times that a member's own detector has suspected another member",
        row=Row("suspicions", place=5),
    )
    refutations = counter(
        notes.Refuted,
        "times that a member has refuted a suspicion, or its declared death",
        row=Row("refutations", place=9),
    )
    served = counter(
        counters.SERVED,
        "requests that got a result",
        counts_operations=True,
        row=Row("requests done", place=1, in_summary=False),
    )
    failed_requests = counter(
        counters.FAILED_REQUESTS, "requests that timed out, or had no healthy instance", row=Row("failed", place=2)
    )

    # Theory

    def theories(self, sim: MembershipRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
        return {
            "detection_periods": self._detection_theory(sim),
            "messages_per_member_per_period": self._load_theory(sim),
            "false_positive_rate": self._accuracy_theory(sim),
        }

    def _withheld(self, sim: MembershipRun, premises: Mapping[str, bool], *allowed_faults: str) -> str:
        """Return why a formula with these `premises` does not apply, or an empty string."""
        common = {"the period is shorter than three round trips": not self.params.input_warnings()}
        return first_false_premise({**premises, **common}) or broken_premise(sim.disturbed, allowed_faults)

    def _detection_theory(self, sim: MembershipRun) -> Theory:
        params = self.params
        premises = {
            "the formula is for probes": params.detector in PROBING_DETECTORS,
            "messages are lost": not params.loss,
            "the formula is for single crashes at the start of a period": not counters.IRREGULAR_CRASHES.value(sim),
        }
        if reason := self._withheld(sim, premises, "crash"):
            return Theory(withheld=reason)
        return Theory(theory.detection_periods(params.agents, round_robin=params.targets == "round-robin"))

    def _load_theory(self, sim: MembershipRun) -> Theory:
        params = self.params
        if reason := self._withheld(sim, {"messages are lost": not params.loss}):
            return Theory(withheld=reason)
        if params.detector in PROBING_DETECTORS:
            return Theory(theory.MESSAGES_PER_PROBE)
        return Theory(params.monitors_among(params.agents))

    def _accuracy_theory(self, sim: MembershipRun) -> Theory:
        params = self.params
        premises = {"the formula is for SWIM without suspicion": params.detector == "swim" and not params.suspicion}
        if reason := self._withheld(sim, premises):
            return Theory(withheld=reason)
        return Theory(theory.false_positive_rate(params.loss, min(params.indirect, params.agents - 2)))
