"""The stories of a forged task, which the signature check rejects, and of a replayed one, which its nonce reveals."""

from engine.declarations.stories import Effect, Stories, Story, StoryStop, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import has_stopped_work
from engine.runtime.trace.trace import Noted
from scenarios.common.stops import fitting_stop
from scenarios.security.checks.adversary import adversary_of
from scenarios.security.commentary.headlines import obstacles
from scenarios.security.protocol import notes
from scenarios.security.protocol.messages import BROKER
from scenarios.security.protocol.worker import Worker
from scenarios.security.queries.evidence import Case, evidence_of
from scenarios.security.queries.run import SecurityRun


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
        change = "switched from its usual replays to" if sim.params.attack == "replay" else "began to send"
        return fitting_stop(
            f"The adversary {change} forged tasks. It has no client's key, so it certified its own key.",
            "The adversary began to forge tasks, with its own certificate.",
        )

    @stage("Wait for a forgery", "No worker rejected a forgery")
    def rejection(self, sim: SecurityRun) -> StoryStop | None:
        if self.find_denial(sim, "forged", "signatures") is None:
            return _ending_without_work(sim, "No forgery reached a worker's signature check.")
        step = "handshake" if sim.params.encryption else "task"
        return fitting_stop(
            f"The adversary posed as {self.client}. {self.worker} rejected its {step} at the signature check, "
            "because the authority had not signed that certificate.",
            f"{self.worker} rejected a fake {self.client}: the authority had not certified it.",
            f"{self.worker} rejected a fake {self.client}, which had a bad certificate.",
        )

    @stage("Check the guarantee", "The attack was not checked")
    def guarantee(self, sim: SecurityRun) -> StoryStop:
        return violation_stop(sim) or fitting_stop(
            "No forgery was accepted, because a worker trusts only the certificates that the authority has signed.",
            "No forgery passed: only the authority can certify a key.",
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
        change = "returned to replaying" if sim.params.attack == "replay" else "began to replay"
        return fitting_stop(
            f"The adversary {change} real requests. A copy has the client's valid signature, so the signature check "
            "cannot stop it.",
            f"The adversary {change} validly signed requests.",
        )

    @stage("Wait for a replay", "No worker rejected a replay")
    def rejection(self, sim: SecurityRun) -> StoryStop | None:
        if (case := self.case or self.find_denial(sim, "replayed", "replay_protection")) is None:
            return _ending_without_work(sim, "No copy reached a worker's replay check.")
        reason = case.decision.reason
        fact = f"A copy of “{self.action}” from {self.client} passed the signature check, but {self.worker} rejected it"
        return fitting_stop(
            f"{fact}: {reason}. A nonce is a single-use number.",
            f"{fact}: {reason}.",
            f"{self.worker} rejected a copy of “{self.action}”: {reason}.",
            f"{self.worker} rejected a copy: {reason}.",
        )

    @stage("Check the guarantee", "The attack was not checked")
    def guarantee(self, sim: SecurityRun) -> StoryStop:
        return violation_stop(sim) or fitting_stop(
            "No worker accepted a task twice, because each stores the nonce of a task until that task expires.",
            "No task ran twice, as workers store each task's nonce.",
            tone="good",
        )


STORIES = Stories(responses=(Forgery, Replay), obstacles=obstacles)
