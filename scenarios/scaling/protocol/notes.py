"""The notes that the agents record, and their text in the Events pane. Times are µs."""

from engine.base.duration import SECOND, format_duration
from engine.base.plural import plural
from engine.base.viewdata.formatting import format_decimal
from engine.declarations.display import Field, Formatter, NoteDisplay
from engine.declarations.item_roles import CreatesItem
from engine.declarations.notes import Note, Quiet
from scenarios.common.note_fields import REASON
from scenarios.scaling.protocol.messages import TASK_NAME

# Reasons for a retry.
WORKER_SILENT = "its worker is silent"
WORKER_EJECTED = "its worker was ejected"
TASK_OVERDUE = "it is overdue"

NOTABLE_GAIN_US = SECOND  # the Events pane omits a prediction that saves less


def format_tenths(micros: int) -> str:
    """Format a duration in µs, rounded down to a tenth of a second."""
    return format_duration(max(0, micros) // (SECOND // 10) * (SECOND // 10))


def _format_factor(thousandths: int, _: Formatter) -> str:
    return f"{format_decimal(thousandths / 1000)}×"


# Tasks


class Submitted(Note, CreatesItem):
    """The `submit` command has made the clients submit the `tasks` from `first` on."""

    first: int
    tasks: int
    tone = "accent"

    display = NoteDisplay(about="task {first}")

    def get_event_text(self) -> str:
        if self.tasks == 1:
            return "{who} submit task {first}."
        return f"{{who}} submit {self.tasks:,} tasks, from task {{first}} to task {self.first + self.tasks - 1}."


class Done(Note):
    """An accepted result. The task was due at `since`; `wait` and `service` exclude network delay."""

    task: int
    worker: int
    since: int = 0
    wait: int = 0
    service: int = 0

    display = NoteDisplay(
        Field("worker", "the worker that ran it", format="agent"),
        Field("arrivedAt", "when the task was due", "since", "time"),
        Field("queueTime", "the time before it started", "wait", "duration"),
        Field("serviceTime", "the time that it ran", "service", "duration"),
        label="task-done",
        about=TASK_NAME,
        history="The coordinator accepts the result of {worker}.",
    )


class Executed(Quiet):
    """A worker has run a task. Its result may still be lost or rejected."""

    task: int


class DuplicateResult(Quiet):
    """A result for a task that has already ended."""

    task: int


class Predicted(Note):
    """Predictive routing prefers `worker` to `other`, which has fewer tasks."""

    task: int
    worker: str
    finish_in: int
    other: str
    other_finish_in: int

    display = NoteDisplay(
        Field("finishIn", "the predicted time until the worker finishes the task", "finish_in", "duration"),
        Field("leastLoaded", "the worker with the fewest tasks", "other"),
        Field("leastLoadedFinishIn", "the prediction for that worker", "other_finish_in", "duration"),
        about=TASK_NAME,
    )

    def get_event_text(self) -> str:
        if self.other_finish_in - self.finish_in < NOTABLE_GAIN_US:
            return ""
        times = f"{format_tenths(self.finish_in)}, against {format_tenths(self.other_finish_in)}"
        return f"{{who}} routes task {{task}} to {{worker}}: predicted finish in {times} on the less loaded {{other}}."


class Resent(Note):
    """An assignment is sent again, because it or its result was lost."""

    task: int
    worker: str
    event_text = "{who} resends task {task} to {worker}: it is overdue, and not in the worker's heartbeats."

    display = NoteDisplay(about=TASK_NAME)


class Retry(Note):
    task: int
    worker: str
    attempt: int
    why: str
    tone = "warn"

    display = NoteDisplay(
        REASON, about=TASK_NAME, history="Attempt {attempt} on {worker} has failed, and it will be retried: {why}."
    )

    def get_event_text(self) -> str:
        if self.attempt == 1 and self.why in (WORKER_SILENT, WORKER_EJECTED):
            return ""  # the event about the worker covers its tasks
        return "{who} retries task {task} after attempt {attempt}: {why}."


class DeadLetter(Note):
    task: int
    attempts: int
    why: str
    since: int
    tone = "bad"

    display = NoteDisplay(REASON, Field("arrivedAt", "when the task was due", "since", "time"), about=TASK_NAME)

    def get_event_text(self) -> str:
        return f"{{who}} dead-letters task {{task}} after {plural(self.attempts, 'attempt')}: {{why}}."


class Shed(Note):
    """A task is rejected because the pool is saturated."""

    task: int
    priority: int

    display = NoteDisplay(about=TASK_NAME, history="The coordinator sheds it, because the pool is saturated.")


class Degraded(Note):
    waiting: int
    workers: int
    key_event = "! {who} is saturated"
    tone = "bad"

    display = NoteDisplay(Field("queued", "the tasks in the queue", "waiting"), label="saturated")

    def get_event_text(self) -> str:
        backlog = f"{plural(self.waiting, 'task')} queued for a pool of {self.workers:,}"
        return f"{{who}} is saturated and will shed low-priority tasks: {backlog}."


class Relieved(Note):
    waiting: int
    shed: int
    event_text = "{who} stops shedding tasks; {shed:,} shed so far."
    key_event = "✓ {who} stops shedding"
    tone = "good"

    display = NoteDisplay(Field("queued", "the tasks in the queue", "waiting"), label="shedding-stopped")


class Succeeded(Quiet):
    """A client has the result of a task before its timeout."""

    task: int


class TimedOut(Note):
    """A client gives up on a task. The pool may still run it."""

    task: int
    will_retry: bool
    tone = "dim"

    display = NoteDisplay(Field("retry", "the client submits the same work again", "will_retry"), about=TASK_NAME)

    def get_event_text(self) -> str:
        return "A client times out and retries." if self.will_retry else "A client times out and gives up."


class Spike(Note):
    """A temporary change of the load. `factor` is in thousandths."""

    factor: int
    length: int
    tone = "warn"

    display = NoteDisplay(
        Field("factor", "the load relative to that without this spike", format=_format_factor),
        Field("duration", "how long the spike lasts", "length", "duration"),
    )

    def get_event_text(self) -> str:
        return f"{{who}} send {self.factor / 1000:g} times as many tasks for {format_duration(self.length)}."

    def get_key_event(self) -> str:
        return f"∆ {self.factor / 1000:g} times as many tasks"


class Closed(Note):
    arrived: int
    event_text = "{who} stop submitting tasks, after {arrived:,} in total."
    key_event = "■ arrivals end"

    display = NoteDisplay(Field("tasks", "the tasks that were submitted", "arrived"), label="arrivals-ended")


# The size of the pool


class Scaled(Note):
    """A change of the desired size. `turn` is whether it reverses the direction of the previous one."""

    before: int
    wanted: int
    why: str
    policy: str
    turn: bool

    display = NoteDisplay(
        Field("from", "the previous desired size", "before"),
        Field("to", "the new desired size", "wanted"),
        REASON,
        Field("reversal", "the previous change had the other direction", "turn"),
    )

    def get_key_event(self) -> str:
        """Mark only the first of several steps in one direction."""
        return self.key_event if self.turn else ""


class Grows(Scaled):
    event_text = "{before} → {wanted}: {why}. {who} scales up."
    key_event = "↑ {who} scales up: {before} → {wanted} workers"
    tone = "accent"

    display = NoteDisplay(label="scale-up")


class Shrinks(Scaled):
    event_text = "{before} → {wanted}: {why}. {who} scales down."
    key_event = "↓ {who} scales down: {before} → {wanted} workers"

    display = NoteDisplay(label="scale-down")


class Held(Note):
    """A scale-down is blocked by a higher recommendation from time `made`."""

    at: int
    recommended: int
    made: int
    why: str

    display = NoteDisplay(
        Field("workers", "the size that is kept", "at"),
        Field("heldSince", "when the higher recommendation was made", "made", "time"),
        REASON,
        label="scale-down-held",
    )

    def get_event_text(self) -> str:
        return f"{{who}} holds at {plural(self.at, 'worker')}: {{why}}."


class Reconciled(Note):
    """The autoscaler finds that the pool has lost or gained workers since its last iteration."""

    workers: int
    desired: int
    lost: tuple[str, ...]
    gained: tuple[str, ...]

    def get_event_text(self) -> str:
        changes = [
            f"{verb} {' and '.join(names) if len(names) <= 2 else len(names)}"
            for verb, names in (("losing", self.lost), ("gaining", self.gained))
            if names
        ]
        cause = f" after {' and '.join(changes)}" if changes else ""  # a restarted manager does not know it
        missing = self.desired - self.workers
        action = f"it {'adds' if missing > 0 else 'removes'} {abs(missing)} to reach {self.desired}"
        outcome = action if missing else "that is the desired size"
        return f"{{who}} has {plural(self.workers, 'worker')}{cause}; {outcome}."


class Pool(Note):
    """A change of the actual or desired size, with the bounds."""

    size: int
    wanted: int
    low: int
    high: int

    display = NoteDisplay(
        Field("workers", "the actual size", "size"),
        Field("desired", "the desired size", "wanted"),
        Field("min", "the smallest allowed size", "low"),
        Field("max", "the largest allowed size", "high"),
        label="pool-size",
    )


class Policy(Note):
    name: str
    event_text = "{who} switches to the {name} policy."
    key_event = "◆ policy {name}"
    tone = "accent"


class Routing(Note):
    name: str
    event_text = "{who} switches to {name} routing."
    key_event = "◆ routing {name}"
    tone = "accent"


class Detector(Note):
    name: str
    event_text = "{who} switches to the {name} failure detector."
    key_event = "◆ detector {name}"
    tone = "accent"


# Workers


class Ready(Note):
    worker: str
    event_text = "{who} registers {worker} as ready."
    tone = "good"


class Unwanted(Note):
    worker: str
    event_text = "{who} rejects {worker}: the pool is full."

    display = NoteDisplay(label="worker-rejected")


class Suspected(Note):
    worker: str
    silence: int
    tone = "warn"

    display = NoteDisplay(Field("silentFor", "the time since its last heartbeat", "silence", "duration"))

    def get_event_text(self) -> str:
        return f"{{who}} suspects {{worker}}, silent for {format_tenths(self.silence)}, and stops assigning to it."


class Trusted(Note):
    worker: str
    event_text = "{who} no longer suspects {worker}: its heartbeats have resumed."
    tone = "good"


class Dead(Note):
    """A worker's lease has expired with `tasks` tasks assigned. Its last heartbeat was `silence` µs ago."""

    worker: str
    tasks: int
    silence: int
    reclaimed: tuple[int, ...] = ()  # those tasks
    key_event = "† {worker} declared dead"
    tone = "bad"

    display = NoteDisplay(
        Field("silentFor", "the time since its last heartbeat", "silence", "duration"),
        label="declared-dead",
        hidden=("reclaimed",),
        about="task {reclaimed}",
    )

    def get_event_text(self) -> str:
        tasks = f"{plural(self.tasks, 'task')} reclaimed" if self.tasks else "it had no tasks"
        return f"{{who}} declares {{worker}} dead: its lease expired; {tasks}."


class Ejected(Note):
    """A live worker is replaced. `why` is "slow", "hoards", "link" or "flaps", and `pace` is in thousandths."""

    worker: str
    why: str
    pace: int
    key_event = "⊘ {worker} ejected"
    tone = "warn"
    is_outcome = True

    display = NoteDisplay(
        REASON, Field("slowdown", "its run times relative to the expected ones", "pace", _format_factor)
    )

    def get_event_text(self) -> str:
        if self.why == "hoards":
            return "{who} ejects {worker}: its results are overdue."
        if self.why == "link":
            return "{who} ejects {worker}: tasks are waiting, and its link is far slower than another worker's."
        if self.why == "flaps":
            return "{who} ejects {worker}: its lease has expired twice without a renewal in between."
        pace = format_decimal(self.pace / 1000)
        return f"{{who}} ejects {{worker}}: its tasks take {pace} times as long as expected."


class Surplus(Note):
    """A scale-down removes `worker`. `kept` is the remaining worker that it would have removed next."""

    worker: str
    kept: str
    why: str
    event_text = "{who} removes {worker} rather than {kept}: {why}."

    display = NoteDisplay(Field("kept", "the worker that would have been removed next"), REASON, label="surplus-worker")


class SuspectRemoved(Note):
    """A scale-down removes a suspected worker."""

    worker: str
    event_text = "{who} removes the suspected {worker} before any ready worker."


class Draining(Note):
    """A worker gets no new tasks, and will leave after its current ones."""

    worker: str
    tasks: int


class Reused(Note):
    """A draining worker returns to the pool."""

    worker: str
    event_text = "{who} keeps the draining {worker} instead of starting a new worker."

    display = NoteDisplay(rule="A scale-up first takes back healthy draining workers, which need no start-up.")


class Drained(Note):
    """A worker leaves. `held` lists its unfinished tasks."""

    held: tuple[int, ...]

    display = NoteDisplay(Field("unfinishedTasks", "the tasks that it still had", "held"))
