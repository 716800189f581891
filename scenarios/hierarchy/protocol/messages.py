"""The messages between a lead and the members of its team.

A member's `epoch` grows whenever it restarts or changes its lead. Messages from an earlier epoch are ignored.
"""

from engine.declarations.display import Field, MessageDisplay
from engine.declarations.messages import Message
from scenarios.common.tasks import Task

Values = tuple[tuple[str, int], ...]
"""The ids and results of finished tasks."""


EPOCH = Field("epoch", "grows when the member restarts or changes its lead", summary=False)
RESULTS = Field(
    "finishedTasks",
    "the finished tasks and their results",
    "values",
    lambda value, formatter: f"{value[0]}: {formatter.text(value[1])}",
    count=True,
)


class Order(Message):
    """All tasks that a member is now responsible for. It replaces the orders with lower serial numbers."""

    epoch: int
    serial: int
    tasks: tuple[Task, ...]

    display = MessageDisplay(
        "AssignTasks",
        Field("tasks", "all tasks that the member is now responsible for"),
        Field("assignment", "numbers the lead's assignments; the latest replaces the others", "serial"),
        EPOCH,
        short_label="Assign",
        rule="If it is from the current lead and newer than the last one, drop the tasks that are not listed. "
        "Run the others, or divide them among the own team.",
        name="assignment",
    )


class Result(Message):
    """The combined results of a member's subtree, sent once its order is complete."""

    values: Values

    display = MessageDisplay(
        "TaskResults",
        RESULTS,
        short_label="Results",
        rule="Accept the first result of each task. Once all own tasks have one, send the combined results to "
        "the lead; the root completes the job.",
        name="result",
    )


class Progress(Message):
    """A member's periodic report. It is also its heartbeat, its request to join a team, and the retry of a result."""

    epoch: int
    serial: int  # of the latest order
    capacity: int  # the number of workers in its subtree
    tasks: tuple[Task, ...]
    values: Values
    has_adopted: bool  # some of `tasks` are not from this lead's order

    display = MessageDisplay(
        "ProgressReport",
        RESULTS,
        Field("subtreeWorkers", "the number of workers in the member's subtree", "capacity"),
        Field("lastAssignmentSeen", "the latest assignment that the member received", "serial"),
        Field("tasks", "the tasks that the member reports holding", count=True, summary=False),
        Field("hasAdoptedTasks", "some of those come from another lead", "has_adopted", optional=True),
        EPOCH,
        short_label="Progress",
        rule="Reply with a heartbeat, and add an unknown member to the team. Collect the results, resend a lost "
        "assignment, and move tasks from a busy member to idle ones.",
        name=("progress report", "report"),
    )


class Heartbeat(Message):
    """A lead's answer to a report or a probe."""

    display = MessageDisplay(
        "LeadHeartbeat",
        short_label="Heartbeat",
        rule="From the current lead, reset the count of missed heartbeats. From a lead earlier in the line of "
        "succession, leave the current team and return to that lead.",
        name="heartbeat",
    )


class Probe(Message):
    """A member's question whether a lead that it prefers is back."""

    display = MessageDisplay(
        "ProbeLead", rule="Reply with a heartbeat, so that the sender returns to this lead.", name="probe"
    )


class Resign(Message):
    """A member's notice that it returns to a lead that it prefers."""

    epoch: int

    display = MessageDisplay(
        "LeaveTeam",
        EPOCH,
        rule="Give the member no new tasks. It keeps its current ones until the heartbeat timeout removes it.",
        name="resignation",
    )
