"""Planted bugs in workflow orchestration."""

from scenarios.workflow.protocol import messages
from scenarios.workflow.protocol.orchestrator import Orchestrator
from scenarios.workflow.protocol.service import Service
from scenarios.workflow.protocol.worker import Worker
from tests.support.planted import without


class VolatileOutcomes(Service):
    """does not store its outcomes durably"""

    durable = without(Service, "outcomes")


class KeyPerWorker(Worker):
    """puts its own name into the idempotency key"""

    def call_service(self, assignment):
        key = f"{self.name} {assignment.task.visit}"
        self.ctx.send(messages.SERVICE, messages.Call(assignment.task, key, assignment.oldest))


class DropsLastEvent(Orchestrator):
    """loses the latest event of each history in a crash"""

    def on_restart(self):
        for events in self.histories.values():
            del events[max(1, len(events) - 1) :]
        super().on_restart()


class VolatileCounter(Orchestrator):
    """does not store the number of started executions durably"""

    durable = without(Orchestrator, "started")


class NeverReclaims(Orchestrator):
    """does not queue the task of a dead worker again"""

    def reclaim(self, worker, reason):
        self.end_lease(worker)


class CountsEveryVote(Orchestrator):
    """counts every vote as a yes"""

    def on_vote(self, sender, vote):
        super().on_vote(sender, vote.but(approves=True))


class RunsLateCalls(Service):
    """runs a call again after it has discarded the outcomes of that execution"""

    def on_call(self, sender, call):
        self.outcomes = {number: stored for number, stored in self.outcomes.items() if number >= call.oldest}
        self.ctx.send(sender, messages.Response(call.task.token, self.outcome_of(sender, call)))


FAULTY = (VolatileOutcomes, KeyPerWorker, DropsLastEvent, VolatileCounter, NeverReclaims, CountsEveryVote)
