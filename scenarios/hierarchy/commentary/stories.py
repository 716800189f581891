"""The story of a lead's crash: its team replaces it, and keeps the work that it has done."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, fitting_brief, stage, violation_stop
from engine.runtime.stories.change import Change
from scenarios.common.sole_fault import sole_crash
from scenarios.hierarchy.protocol import notes
from scenarios.hierarchy.protocol.layout import ROOT
from scenarios.hierarchy.protocol.member import Lead, Member
from scenarios.hierarchy.protocol.root import Root
from scenarios.hierarchy.protocol.worker import Worker
from scenarios.hierarchy.queries.run import HierarchyRun


def choose(sim: HierarchyRun, trigger: Change) -> Story | None:
    """Return the story of a lead's crash, if no other fault is active and its whole team is at work on the job."""
    lead = sole_crash(sim, trigger)
    if not isinstance(lead, Lead) or not _is_at_work(sim, lead):
        return None
    return LeadReplaced(sim, lead)


def has_first_results(sim: HierarchyRun, agent: int) -> bool:
    """Return whether the team of the lead `agent` has most of its work left, and a result if its workers have several
    tasks each.
    """
    lead = one_of(Lead, sim, agent)
    finished = len(lead.values)
    return _is_at_work(sim, lead) and (finished > 0 or sim.params.subtasks == 1) and 2 * finished < len(lead.tasks)


def _is_at_work(sim: HierarchyRun, lead: Lead) -> bool:
    """Return whether `lead` has its original team, of two or more, with orders for the job and an unfinished task."""
    job, team = one_of(Root, sim, ROOT).job, _team_of(sim, lead)
    if job is None or len(team) < 2 or lead.lead != lead.home:
        return False
    has_orders = all(one.lead == lead.id and one.tasks and one.tasks.keys() <= job.tasks.keys() for one in team)
    return has_orders and any(len(one.values) < len(one.tasks) for one in team)


def _team_of(sim: HierarchyRun, lead: Lead) -> list[Member]:
    return [member for member in sim.alive(Member) if member.home == lead.id]


class LeadReplaced(Story):
    """Follows the tasks that a team had when its lead crashed, to the end of their job."""

    hears = (notes.LeadChanged, notes.TookOver, notes.TaskStopped, notes.JobDone)

    def __init__(self, sim: HierarchyRun, lead: Lead) -> None:
        super().__init__(sim)
        self.lead = lead.name
        self.job = one_of(Root, sim, ROOT).jobs.started
        self.job_size = len(job.tasks) if (job := one_of(Root, sim, ROOT).job) else 0
        self.successor, *self.siblings = [member.id for member in _team_of(sim, lead)]
        self.tasks = frozenset(lead.tasks)
        self.finishers = {  # the worker that finished each of the tasks first
            task.id: worker.id
            for worker in sim.alive(Worker)
            for task in worker.tasks.values()
            if task.id in self.tasks and task.status == "done" and task.assignee == worker.id
        }
        self.repeated: set[str] = set()
        self.outage = 0  # from the crash until the team had an acting lead

    def follow(self, sim: HierarchyRun) -> None:
        """Record which of the team's tasks a second worker finishes."""
        for note in self.heard.pop(notes.TaskStopped, []):
            task = note.data.finished
            if task in self.tasks and self.finishers.setdefault(task, note.agent) != note.agent:
                self.repeated.add(task)

    def open(self, sim: HierarchyRun) -> StoryStop:
        done = f"{len(self.finishers):,} of {len(self.tasks):,} tasks"
        return StoryStop(
            f"{self.lead} crashed when its team had finished {done} of job {self.job:,}. The members keep their "
            "tasks and results and continue, but their reports get no answer.",
            f"{self.lead} crashed. Its team keeps working: {done} done.",
        )

    @stage("Wait for the timeout", "The team did not give up on {lead}")
    def timeout(self, sim: HierarchyRun) -> StoryStop | None:
        change = self.first(notes.LeadChanged, lambda note: note.agent == self.successor)
        if change is None:
            return None
        name, missed = sim.names[self.successor], f"{self.lead} missed {sim.params.max_missed:,} heartbeats"
        return StoryStop(
            f"{missed}, so {name} moves up and reports to {sim.names[change.data.lead]}. The team needs no election: "
            "its oldest member is always next in line.",
            f"{missed}, so {name}, the oldest, moves up.",
            change,
        )

    @stage("Wait for the new lead", "No member replaced {lead}")
    def takeover(self, sim: HierarchyRun) -> StoryStop | None:
        successor = one_of(Member, sim, self.successor)
        took_over = self.first(notes.TookOver, lambda note: note.agent == self.successor)
        if took_over is None or not successor.team.keys() >= set(self.siblings):
            return None
        self.outage = took_over.time - self.start
        results = f"{len(self.tasks & successor.values.keys()):,} of {len(self.tasks):,} results"
        return StoryStop(
            f"{successor.name} now leads the team in place of {self.lead}. Each report lists a member's tasks and "
            f"results, so {successor.name} has {results}.",
            f"{successor.name} replaces {self.lead}, and gets {results} from reports.",
            took_over,
        )

    @stage("Wait for the job's end", "Job {job} did not finish")
    def job_done(self, sim: HierarchyRun) -> StoryStop | None:
        done = self.first(notes.JobDone)
        if done is None:
            return None
        cost = f"The team had no lead for {format_span(self.outage)}."
        repeats = f"{plural(len(self.repeated), 'finished task') if self.repeated else 'no finished task'} ran again"
        outcome = f"Job {self.job:,} is correct; {repeats}."
        return violation_stop(sim, cost) or StoryStop(
            f"Job {self.job:,} is done, and its result is correct. In the team of {self.lead}, {repeats}. {cost}",
            fitting_brief(f"{outcome} No lead for {format_span(self.outage)}.", outcome),
            done,
            "warn" if self.repeated else "good",
        )
