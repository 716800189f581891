"""The stories of a forged task, which the signature check rejects, and of a replayed one, which its nonce reveals."""

from __future__ import annotations

from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, fitting_brief, stage, violation_stop
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change
from scenarios.security.checks.adversary import adversary_of
from scenarios.security.protocol import notes
from scenarios.security.protocol.worker import Worker
from scenarios.security.queries.evidence import Case, evidence_of
from scenarios.security.queries.run import SecurityRun


def choose(sim: SecurityRun, trigger: Change) -> Story | None:
    """Return a story if the only fault is an impersonation, or if the adversary returns from that to its replays."""
    active, adversary, params = sim.fault_log.spans.active(), adversary_of(sim), sim.params
    if not params.signatures or adversary.stolen_serial is not None:
        return None
    if isinstance(trigger.previous, Forgery) and not active and not trigger.started:
        return Replay(sim) if adversary.attack == "replay" and params.replay_protection else None
    is_new = len(active) == 1 and trigger.started_of(FaultKind.SCENARIO) == active and active[0].target == "attack"
    return Forgery(sim) if is_new and adversary.attack == "impersonate" else None


class AttackStory(Story):
    """Follows one request of the adversary to a worker's decision."""

    def __init__(self, sim: SecurityRun) -> None:
        super().__init__(sim)
        self.case: Case | None = None
        """The decision that the story tells, which the main view marks."""
        self.client = self.worker = ""

    def find_denial(self, sim: SecurityRun, how: notes.Interference, check: str) -> Case | None:
        """Follow and return the first new request of this kind that has failed a worker's `check`, if there is one."""
        for case in evidence_of(sim).cases:
            is_new = case.event > self.start_event and isinstance(sim.agents[case.agent], Worker)
            if is_new and (case.interference, case.decision.failed) == (how, check):
                self.case = case
                self.client, self.worker = sim.name_of(case.decision.subject), sim.names[case.agent]
                return case
        return None


class Forgery(AttackStory):
    """Follows the first task that the adversary forges in a client's name."""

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
            return None
        step = "handshake" if sim.params.encryption else "task"
        return StoryStop(
            f"The adversary posed as {self.client}. {self.worker} rejected its {step} at the signature check, "
            "because the authority has not signed that certificate.",
            f"{self.worker} rejects a fake {self.client}: the authority did not certify it.",
        )

    @stage("Check the guarantee", "The attack was not checked")
    def guarantee(self, sim: SecurityRun) -> StoryStop:
        cost = f"The fake {self.client} cost {self.worker} one certificate check and one audit log entry."
        return violation_stop(sim, cost) or StoryStop(
            f"Every task that a worker has accepted in this run came from its claimed sender. {cost}",
            f"No forgery was accepted; the fake {self.client} cost one log entry.",
            tone="good",
        )


class Replay(AttackStory):
    """Follows the first copy of a client's request that the adversary sends."""

    def __init__(self, sim: SecurityRun) -> None:
        super().__init__(sim)
        self.action = ""

    def open(self, sim: SecurityRun) -> StoryStop:
        return StoryStop(
            "The adversary returns to its usual attack, and replays real requests. A copy has the client's valid "
            "signature, so the signature check cannot stop it.",
            "The adversary returns to replaying validly signed requests.",
        )

    @stage("Wait for a replay", "No worker rejected a replay")
    def rejection(self, sim: SecurityRun) -> StoryStop | None:
        if (case := self.find_denial(sim, "replayed", "replay_protection")) is None:
            return None
        self.action, reason = case.decision.action, case.decision.reason
        return StoryStop(
            f"The copy of “{self.action}” from {self.client} passed the signature check, but {self.worker} rejected "
            f"it: {reason}. Each task has a nonce, a number for a single use.",
            fitting_brief(
                f"{self.worker} rejects a copy of “{self.action}”: {reason}.",
                f"{self.worker} rejects a copy: {reason}.",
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
