"""The notes of the scheduling scenario. Times are µs."""

from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note, Quiet
from scenarios.common.key_events import Recurring


class Started(Note):
    """A worker starts or resumes a task."""

    task: str
    resumes: bool

    def get_event_text(self) -> str:
        return "{who} resumes {task}." if self.resumes else "{who} starts {task}."


class Finished(Quiet):
    """A worker has run its task to the end."""

    task: str


class Preempted(Note):
    """A worker suspends its task for a more urgent one."""

    task: str
    by: str
    event_text = "{by} pre-empts {task} on {who}."
    tone = "accent"


class Abandoned(Note):
    """A worker stops a task that the scheduler has taken from it."""

    task: str
    event_text = "{who} abandons {task}."
    tone = "dim"


class Completed(Note):
    """The scheduler accepts the result of a task, `response` µs after its arrival."""

    task: str
    number: int
    worker: AgentId
    response: int
    event_text = "{worker} completed {task}."
    tone = "good"

    display = NoteDisplay(
        Field("responseTime", "from its arrival to its result", "response", "duration"), hidden=("number",)
    )


class FinishedLate(Recurring):
    """A task is completed `lateness` µs after its deadline."""

    task: str
    lateness: int
    event_text = "{task} missed its deadline by {late}."
    key_event = "! {task} missed its deadline"
    tone = "bad"

    display = NoteDisplay(Field("lateness", "the time since its deadline", format="duration"))

    @property
    def late(self) -> str:
        """The lateness as text."""
        return brief_duration(self.lateness)


class Stole(Note):
    """An idle worker takes a task from the queue of another."""

    thief: AgentId
    victim: AgentId
    task: str
    event_text = "{thief} steals {task} from {victim}."
    tone = "accent"


class Rebalancing(Note):
    """Base class of the notes that the scheduler takes `tasks` tasks from a worker."""

    worker: AgentId
    tasks: int
    tone = "warn"

    @property
    def consequence(self) -> str:
        """The end of the sentence, which counts the tasks."""
        return f", and reassigns {plural(self.tasks, 'task')}" if self.tasks else ""


class WorkerDead(Rebalancing):
    """A worker has missed too many heartbeats."""

    event_text = "The scheduler declares {worker} dead{consequence}."
    key_event = "⇄ {worker} declared dead"


class WorkerUnreachable(Rebalancing):
    """A worker sends heartbeats, but confirms no assignment."""

    event_text = "The scheduler suspends {worker} for confirming no assignment{consequence}."
    key_event = "⇄ {worker} is unreachable"


class WorkerSlow(Rebalancing):
    """A worker's progress is far behind its plan."""

    event_text = "The scheduler suspends {worker} for being slow{consequence}."
    key_event = "⇄ {worker} is slow"


class WorkerRestarted(Rebalancing):
    """A worker's heartbeat shows that it has lost its state."""

    event_text = "The scheduler notices that {worker} has restarted{consequence}."


class WorkerLeft(Rebalancing):
    """A worker has left permanently."""

    event_text = "The scheduler removes {worker}{consequence}."


class WorkerAvailable(Note):
    """A worker is new, has come back, or has served its suspension."""

    worker: AgentId
    event_text = "{worker} is available for tasks."


class Submitted(Note):
    """The user has added tasks."""

    count: int
    tone = "accent"

    display = NoteDisplay(Field("tasks", "the number of new tasks", "count"))

    def get_event_text(self) -> str:
        return f"The scheduler receives {plural(self.count, 'extra task')}."


class PolicyChanged(Note):
    """The user has switched the policy."""

    policy: str
    event_text = "The scheduler switches to {policy}."
    tone = "accent"


class AllDone(Note):
    """The last task of a finite workload is completed."""

    event_text = "All tasks are done."
    key_event = "✓ all tasks done"
    tone = "good"
