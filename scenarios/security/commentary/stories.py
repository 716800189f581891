"""The stories of a forged task, which the signature check rejects, and of a replayed one, which its nonce reveals."""

from __future__ import annotations

from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Effect, Stories, Story, StoryStop, fitting_brief, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import has_stopped_work
from engine.runtime.trace.trace import Noted
from scenarios.security.checks.adversary import adversary_of
from scenarios.security.commentary.obstacles import obstacles
from scenarios.security.protocol import notes
from scenarios.security.protocol.messages import BROKER
from scenarios.security.protocol.worker import Worker
from scenarios.security.queries import counters
from scenarios.security.queries.evidence import Case, evidence_of
from scenarios.security.queries.run import SecurityRun

MIN_ATTEMPTS = 4  # before the conclusion, so that real tasks are completed between them


def _ending_without_work(sim: SecurityRun, text: str) -> StoryStop | None:
    """Return `text` as the last stop if work has stopped, because the adversary reacts only to real requests."""
    return StoryStop(text, is_ending=True) if has_stopped_work(sim) else None


class AttackStory(Story):
    """Follows one request of the adversary to a worker's decision."""

    def __init__(self, sim: SecurityRun) -> None:
        super().__init__(sim)
        self.case: Case | None = None
        """The decision that the story tells, which the main view marks."""
        self.client = self.worker = self.action = ""
        self.answered = counters.ANSWERED.value(sim)

    @classmethod
    def at_change(cls, sim: SecurityRun, change: FaultOrRepair) -> Story | None:
        """Begin the story when the adversary begins its attack, and continue it during other faults."""
        if not cls.is_due(sim) or not sim.params.signatures:
            return None
        if evidence_of(sim).score.start_event == change.event:
            return cls(sim)
        story = change.previous
        return story if isinstance(story, cls) and not (story.is_over or has_stopped_work(sim)) else None

    @staticmethod
    def is_due(sim: SecurityRun) -> bool:
        """Return whether the adversary makes this attack, and the workers can reject it."""
        raise NotImplementedError

    def find_denial(self, sim: SecurityRun, how: notes.Interference, check: str) -> Case | None:
        """Follow and return the first new request of this kind that has failed a worker's `check`, if there is one."""
        for case in evidence_of(sim).cases:
            is_new = case.event > self.start_event and isinstance(sim.agents[case.agent], Worker)
            if is_new and (case.interference, case.decision.failed) == (how, check):
                self.choose_case(sim, case)
                return case
        return None

    def choose_case(self, sim: SecurityRun, case: Case) -> None:
        self.case, self.client, self.worker = case, sim.name_of(case.decision.subject), sim.names[case.agent]
        self.action = case.decision.action


class Forgery(AttackStory):
    """Follows the first task that the adversary forges in a client's name."""

    @staticmethod
    def is_due(sim: SecurityRun) -> bool:
        return adversary_of(sim).attack == "impersonate" and adversary_of(sim).stolen_serial is None

    def open(self, sim: SecurityRun) -> StoryStop:
        change = "switches from its usual replays to" if sim.params.attack == "replay" else "now sends"
        return StoryStop(
            f"The adversary {change} forged tasks. It has no client's key, "
            "so it uses its own, with a certificate that it has issued itself.",
            "The adversary poses as clients, with its own certificate.",
        )

    @stage("Wait for a forgery", "No worker rejected a forgery")
    def rejection(self, sim: SecurityRun) -> StoryStop | None:
        if self.find_denial(sim, "forged", "signatures") is None:
            return _ending_without_work(sim, "No forgery has reached a worker's signature check.")
        step = "handshake" if sim.params.encryption else "task"
        return StoryStop(
            f"The adversary posed as {self.client}. {self.worker} rejected its {step} at the signature check, "
            "because the authority has not signed that certificate.",
            f"{self.worker} rejects a fake {self.client}: the authority did not certify it.",
        )

    @stage("Check the guarantee", "The attack was not checked")
    def guarantee(self, sim: SecurityRun) -> StoryStop | None:
        decided = [case for case in evidence_of(sim).cases if case.event > self.start_event]  # none is in transit
        attempts = sum([case.interference in ("forged", "intercepted") for case in decided])
        if attempts < MIN_ATTEMPTS and sim.now - self.start < self.stage_timeout(sim) // 4:
            return None
        cost = "Each rejection costs one certificate check and one audit log entry."
        return violation_stop(sim, cost) or StoryStop(
            f"In {plural(attempts, 'attempt')}, no forgery was accepted, while the workers answered "
            f"{plural(counters.ANSWERED.value(sim) - self.answered, 'real task')}. {cost}",
            f"No forgery was accepted in {plural(attempts, 'attempt')}.",
            tone="good",
        )


class Replay(AttackStory):
    """Follows the first copy of a client's request that the adversary sends, or that another fault causes."""

    cues = (notes.Denied,)

    @staticmethod
    def is_due(sim: SecurityRun) -> bool:
        return adversary_of(sim).attack == "replay" and sim.params.replay_protection

    @classmethod
    def at_cue(cls, sim: SecurityRun, change: FaultOrRepair, cue: Noted[notes.Denied]) -> Story | None:
        """Return the story if a worker has rejected a retry or the network's duplicate, and not the adversary's."""
        case = next((case for case in evidence_of(sim).cases if case.event == cue.index), None)
        if case is None or case.interference or case.decision.failed != "replay_protection":
            return None
        is_affected = change.concerns(cue.agent, BROKER) or change.concerns(cue.data.subject, BROKER)
        if not is_affected or change.effect is Effect.COMMAND or not sim.params.signatures:
            return None
        story = cls(sim)
        story.choose_case(sim, case)
        return story

    def open(self, sim: SecurityRun) -> StoryStop:
        is_usual = sim.params.attack == "replay"
        return StoryStop(
            f"The adversary {'returns to its usual attack, and' if is_usual else 'now'} replays real requests. A copy "
            "has the client's valid signature, so the signature check cannot stop it.",
            f"The adversary {'returns to' if is_usual else 'is'} replaying validly signed requests.",
        )

    @stage("Wait for a replay", "No worker rejected a replay")
    def rejection(self, sim: SecurityRun) -> StoryStop | None:
        if (case := self.case or self.find_denial(sim, "replayed", "replay_protection")) is None:
            return _ending_without_work(sim, "No copy has reached a worker's replay check.")
        return StoryStop(
            f"Each task has a nonce, a number for a single use. The copy of “{self.action}” from {self.client} passed "
            f"the signature check, but {self.worker} rejected it: {case.decision.reason}.",
            fitting_brief(
                f"{self.worker} rejects a copy of “{self.action}”: {case.decision.reason}.",
                f"{self.worker} rejects a copy: {case.decision.reason}.",
            ),
        )

    @stage("Check the guarantee", "The attack was not checked")
    def guarantee(self, sim: SecurityRun) -> StoryStop:
        nonces = plural(one_of(Worker, sim, sim.ids[self.worker]).remembered_nonces, "nonce")
        cost = f"To detect copies like that of “{self.action}”, {self.worker} stores {nonces} until their tasks expire."
        return violation_stop(sim, cost) or StoryStop(
            f"No worker has accepted a task twice in this run. {cost}",
            f"No task ran twice; {self.worker} stores {nonces} to detect copies.",
            tone="good",
        )


STORIES = Stories(responses=(Forgery, Replay), obstacles=obstacles)
