"""The story of a lead that does not answer: its team replaces it, and keeps the work that it has done."""

from collections.abc import Iterator

from engine.base.plural import list_names, plural
from engine.declarations.decorators import one_of
from engine.declarations.obstacles import Obstacle
from engine.declarations.stories import Stories, Story, StoryStop, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import has_obstacle
from engine.runtime.trace.trace import Noted
from engine.views.stopped import running
from scenarios.common.coordinator import missing_coordinator
from scenarios.common.silence import can_exchange
from scenarios.common.stops import fitting_stop
from scenarios.hierarchy.protocol import notes
from scenarios.hierarchy.protocol.jobs import Job
from scenarios.hierarchy.protocol.layout import ROOT
from scenarios.hierarchy.protocol.member import Lead, Member
from scenarios.hierarchy.protocol.root import Root
from scenarios.hierarchy.protocol.worker import Worker
from scenarios.hierarchy.queries.run import HierarchyRun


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
    return [member for member in running(sim, Member) if member.home == lead.id]


class LeadReplaced(Story):
    """Follows the tasks that a team had when it lost its lead, to the end of their job."""

    cues = (notes.TookOver,)
    hears = (notes.LeadChanged, notes.TookOver, notes.TaskStopped, notes.JobDone)
    usual_plan = ("timeout", "takeover", "job_done")

    def __init__(self, sim: HierarchyRun, lead: Lead, team: list[Member], job: Job) -> None:
        super().__init__(sim)
        self.lead_id, self.lead, self.job, self.job_size = lead.id, lead.name, job.number, len(job.tasks)
        self.successor, *self.siblings = [member.id for member in team]
        self.tasks = frozenset([task for member in (lead, *team) for task in member.tasks if task in job.tasks])
        self.finishers = {  # the worker that finished each of the tasks first
            task.id: worker.id
            for worker in sim.agents
            if isinstance(worker, Worker)
            for task in worker.tasks.values()
            if task.id in self.tasks and task.status == "done" and task.assignee == worker.id
        }
        self.repeated: set[str] = set()

    @classmethod
    def at_change(cls, sim: HierarchyRun, change: FaultOrRepair) -> Story | None:
        job = one_of(Root, sim, ROOT).job
        for lead in sim.agents:
            if job and isinstance(lead, Lead) and lead.id not in sim.lifecycle.left and _is_at_work(sim, lead):
                team = _team_of(sim, lead)
                is_lost = all(change.separates(lead.id, member.id) for member in team)
                if is_lost and all(can_exchange(sim, team[0].id, member.id) for member in team):
                    return cls(sim, lead, team, job)
        return None

    @classmethod
    def at_cue(cls, sim: HierarchyRun, change: FaultOrRepair, cue: Noted[notes.TookOver]) -> Story | None:
        job, lead = one_of(Root, sim, ROOT).job, one_of(Lead, sim, cue.data.lead)
        followers = [member for member in _team_of(sim, lead) if member.lead == cue.agent]
        if job is None or not followers:
            return None
        story = cls(sim, lead, [one_of(Member, sim, cue.agent), *followers], job)
        story.plan = ["late_takeover", "job_done"]
        return story

    def follow(self, sim: HierarchyRun) -> None:
        """Record which of the team's tasks a second worker finishes."""
        for note in self.heard.pop(notes.TaskStopped, []):
            task = note.data.finished
            if task in self.tasks and self.finishers.setdefault(task, note.agent) != note.agent:
                self.repeated.add(task)

    def open(self, sim: HierarchyRun) -> StoryStop:
        done = f"{len(self.finishers):,} of {len(self.tasks):,} tasks"
        cause, team = self.change.cause, "its team" if self.change.has_subject(self.lead_id) else "the team"
        return fitting_stop(
            f"{cause} when {team} had finished {done}. Members keep their tasks and results, and work on.",
            f"{cause}. Members keep their tasks and results, so the team worked on.",
            f"{cause}, but each member keeps its own tasks.",
            f"The team lost {self.lead}, but each member keeps its tasks.",
        )

    @stage("Wait for the timeout", "The team did not give up on {lead}")
    def timeout(self, sim: HierarchyRun) -> StoryStop | None:
        change = self.first(notes.LeadChanged, lambda note: note.agent == self.successor)
        if change is None:
            return None
        name, missed = sim.names[self.successor], f"{self.lead} missed {sim.params.max_missed:,} heartbeats"
        return fitting_stop(
            f"{missed}, so {name} moved up and reported to {sim.names[change.data.lead]}. There is no election: "
            "the oldest member, with the lowest number, takes over.",
            f"{missed}, so {name}, the oldest, moved up.",
            note=change,
        )

    @stage("Wait for the new lead", "No member replaced {lead}")
    def takeover(self, sim: HierarchyRun) -> StoryStop | None:
        successor = one_of(Member, sim, self.successor)
        took_over = self.first(notes.TookOver, lambda note: note.agent == self.successor)
        if took_over is None or not successor.team.keys() >= set(self.siblings):
            return None
        results = f"{len(self.tasks & successor.values.keys()):,} of {len(self.tasks):,} results"
        return fitting_stop(
            f"{successor.name} replaced {self.lead} as the team's lead. Each report lists a member's tasks and "
            f"results, so {successor.name} got {results}.",
            f"{successor.name} replaced {self.lead}, and got {results} from reports.",
            note=took_over,
        )

    @stage("Wait for the new lead", "No member replaced {lead}")
    def late_takeover(self, sim: HierarchyRun) -> StoryStop:
        name, followers = sim.names[self.successor], list_names([sim.names[one] for one in self.siblings])
        fact = f"{name} got no heartbeats, so it"
        return fitting_stop(
            f"{fact} replaced {self.lead} as the lead of {followers}. Members follow the oldest one that answers.",
            f"{fact} replaced {self.lead}.",
            note=self.first(notes.TookOver, lambda note: note.agent == self.successor),
        )

    @stage("Wait for the job's end", "Job {job} did not finish")
    def job_done(self, sim: HierarchyRun) -> StoryStop | None:
        done = self.first(notes.JobDone, lambda note: note.data.job == self.job)
        if done is None:
            text = f"Job {self.job:,} stopped, because only the root can complete it."
            return StoryStop(text, is_ending=True) if has_obstacle(sim) else None
        if self.repeated:
            repeats, reason = plural(len(self.repeated), "finished task"), "results were missing"
            brief = f"Job {self.job:,} was correct: a repeated task counts once."
        else:
            repeats, reason = "no finished task", "the members kept their results"
            brief = f"Job {self.job:,} was correct, as {reason}."
        return violation_stop(sim) or fitting_stop(
            f"Job {self.job:,} ended with the correct result. In the team, {repeats} ran again, because {reason}.",
            brief,
            note=done,
            tone="warn" if self.repeated else "good",
        )


def obstacles(sim: HierarchyRun) -> Iterator[Obstacle]:
    """Yield an obstacle if no result can return to the root."""
    effect, members = "teams finish their orders and keep the results", range(ROOT + 1, len(sim.agents))
    return missing_coordinator(sim, ROOT, "root", effect, peers=members, peer_noun="other agent")


STORIES = Stories(responses=(LeadReplaced,), obstacles=obstacles)
