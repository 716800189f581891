"""The notes of the hierarchy scenario. Times are µs."""

from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note, Quiet
from scenarios.common.key_events import is_notable


class AboutTasks(Note):
    """Base class of notes about a number of tasks."""

    count: int

    display = NoteDisplay(Field("tasks", "the number of tasks", "count"))

    @property
    def tasks(self) -> str:
        """The number with its noun."""
        return plural(self.count, "task")


class JobStarted(AboutTasks):
    """The root starts a job."""

    job: int
    event_text = "The root starts job {job}, which has {tasks}."
    tone = "accent"


class JobDone(Note):
    """The root has all results of a job. `work` is the time that one worker would have needed."""

    job: int
    total: int
    duration: int
    work: int
    tone = "good"

    display = NoteDisplay(
        Field("result", "the sum of the job's results", "total"),
        Field("duration", "from the start of the job", format="duration"),
        Field("work", "the time that one worker would have needed", format="duration"),
    )

    def get_event_text(self) -> str:
        return f"Job {self.job} is done after {brief_duration(self.duration)}; its result is {self.total:,}."

    def get_key_event(self) -> str:
        return "✓ job {job} done" if is_notable(self.job) else ""


class Ordered(AboutTasks):
    """A lead sends an order."""

    member: AgentId

    display = NoteDisplay(label="assigned")

    def get_event_text(self) -> str:
        return "{who} delegates {tasks} to {member}." if self.count else "{who} withdraws its order to {member}."


class Returned(AboutTasks):
    """A member sends the results of its order."""

    lead: AgentId
    event_text = "{who} sends the results of {tasks} to {lead}."


class Shared(AboutTasks):
    """A lead moves waiting tasks from a busy member to an idle sibling."""

    donor: AgentId
    taker: AgentId
    event_text = "{taker} is idle and takes {tasks} from its sibling {donor}."
    tone = "accent"


class Inherited(AboutTasks):
    """A lead learns that a member already holds tasks that were assigned to another."""

    member: AgentId
    event_text = "{who} transfers {tasks} to {member}, which already has the work."


class Released(AboutTasks):
    """A lead takes back the tasks of a member that has restarted, resigned or lost its team."""

    member: AgentId
    event_text = "{who} takes back {tasks} from {member}."
    tone = "warn"


class OrderOverdue(AboutTasks):
    """A lead suspends a member that sends reports, but confirms no order."""

    member: AgentId
    key_event = "⇄ {who} suspended {member}"
    tone = "warn"

    def get_event_text(self) -> str:
        return "{who} suspends {member} for confirming no order" + (", and reassigns {tasks}." if self.count else ".")


class MemberLost(AboutTasks):
    """A lead removes a member that is silent or has left."""

    member: AgentId
    key_event = "⇄ {who} removed {member}"
    tone = "warn"

    def get_event_text(self) -> str:
        return "{who} removes {member} from its team" + (", and reassigns {tasks}." if self.count else ".")


class LeadChanged(Note):
    """A member reports to another lead."""

    lead: AgentId
    event_text = "{who} now reports to {lead}."


class TookOver(Note):
    """A member leads its siblings in place of their lead."""

    lead: AgentId
    event_text = "{who} replaces {lead} as the lead of its team."
    key_event = "♛ {who} replaced {lead}"
    tone = "accent"


class SteppedDown(Note):
    """An acting lead returns its team."""

    lead: AgentId
    event_text = "{who} hands its team back to {lead}."
    tone = "accent"


class TaskStarted(Quiet):
    """A worker starts a task."""


class TaskStopped(Quiet):
    """A worker finishes the task `finished`, or abandons one if that is empty."""

    finished: str = ""


class TasksDone(Quiet):
    """The root receives the results of `count` tasks, `late` of them after their deadlines."""

    count: int
    late: int
