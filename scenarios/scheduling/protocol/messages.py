"""The messages between the scheduler and its workers. Durations are µs."""

from engine.declarations.display import Field, MessageDisplay
from engine.declarations.messages import Message
from scenarios.common.tasks import Task

SCHEDULER = 0  # agent id


SERIAL = Field("assignment", "numbers the scheduler's instructions to this worker", "serial")
EPOCH = Field("epoch", "the number of the worker's restarts", summary=False)


class Assign(Message):
    """The order to run `task` instead of the current one. The worker obeys the highest `serial` of its `epoch`."""

    epoch: int
    serial: int
    task: Task
    work: int  # the run time on this worker
    delay: int  # until the task's inputs have arrived
    preempts: bool = False  # the current task will resume later

    display = MessageDisplay(
        "AssignTask",
        Field("task", "the id of the task"),
        Field("runTime", "the task's run time on this worker", "work", "duration"),
        Field("inputDelay", "the time until the task's inputs have arrived", "delay", "duration", optional=True),
        Field("preempts", "the current task is suspended and resumes later", optional=True),
        Field("deadline", "when the task should be finished", "task.deadline", "time", optional=True),
        SERIAL,
        EPOCH,
        rule="If the instruction is newer than the last one, stop the current task, and run this one once its "
        "inputs have arrived.",
        name="assignment",
    )


class Cancel(Message):
    """The order to abandon the current task. It is numbered like an `Assign`."""

    epoch: int
    serial: int

    display = MessageDisplay(
        "CancelTask",
        SERIAL,
        EPOCH,
        rule="If the instruction is newer than the last one, abandon the current task.",
        name="cancellation",
    )


class Result(Message):
    """The notice that a task is finished."""

    task: str

    display = MessageDisplay(
        "TaskDone",
        Field("task", "the id of the finished task"),
        rule="Accept the first result of the task, release the tasks that depend on it, and dispatch the next ones.",
        name="result",
    )


class Heartbeat(Message):
    """A worker's state. The scheduler repairs lost assignments with `serial`, and lost results with `finished`."""

    epoch: int
    serial: int
    finished: str  # the latest task that it finished
    elapsed: int = 0  # since it started or resumed its current task
    progress: int = 0  # the work that it has done in that time

    display = MessageDisplay(
        "Heartbeat",
        Field("lastFinished", "the latest task that the worker finished", "finished"),
        Field(
            "runningFor", "the time since it started or resumed its current task", "elapsed", "duration", optional=True
        ),
        Field("workDoneOnTask", "the work that it has done in that time", "progress", "duration", optional=True),
        Field("lastAssignmentSeen", "the latest instruction that it received", "serial"),
        EPOCH,
        rule="Mark the worker as alive, and accept a result that was lost. Resend a lost assignment. Take back "
        "the tasks of a worker that has restarted, or that is so slow that another would finish sooner.",
        name="heartbeat",
    )
