"""The worker: a member that runs tasks itself, even while it leads its siblings."""

from typing import Any

from engine.base.bounded import Recent
from engine.declarations.display import AgentDisplay, Field
from scenarios.hierarchy.protocol import notes
from scenarios.hierarchy.protocol.delegator import Share, urgency
from scenarios.hierarchy.protocol.jobs import value_of
from scenarios.hierarchy.protocol.member import Member
from scenarios.hierarchy.protocol.params import MAX_SUBTASKS, HierarchyParams

RUN = "finish task"  # the name of the work timer
RESULT = "result"  # the question for `ctx.choose`


class Worker(Member):
    """Runs the tasks of its own share one at a time. A crash loses its results."""

    display = AgentDisplay(
        Field("running", "the task that it is working on"),
        *Member.display.fields,
        timers={RUN: "task work"},
    )

    def __init__(self, params: HierarchyParams, home: int) -> None:
        super().__init__(params, home)
        self.running = ""  # a task id
        self._computed: Recent[str, int] = Recent(MAX_SUBTASKS)  # so that a task that comes back is not run again

    def on_start(self) -> None:
        self.team[self.id] = Share(1)
        super().on_start()
        if self.id >= self._layout.size:  # its lead does not know it yet
            self.report()

    def on_restart(self) -> None:
        self.team[self.id] = Share(1)
        super().on_restart()
        self.report()

    def on_timer(self, name: Any) -> None:
        if name == RUN:
            self.finish_task()
        else:
            super().on_timer(name)

    def issue_order(self, member: int) -> None:
        if member == self.id:
            self.run_next()
        else:
            super().issue_order(member)

    def run_next(self) -> None:
        """Abandon the running task if it was taken away, and start the most urgent one if none is running."""
        own = self.team[self.id].tasks
        if self.running in own:
            return
        if self.running:
            self.running = ""
            self.ctx.cancel_timer(RUN)
            self.ctx.note(notes.TaskStopped())
        if own:
            task = min(map(self.tasks.__getitem__, own), key=urgency)
            self.running = task.id
            self.ctx.work(RUN, 0 if task.id in self._computed else task.size)
            self.ctx.note(notes.TaskStarted())

    def finish_task(self) -> None:
        """Record the result of the running task, and start the next."""
        task_id, self.running = self.running, ""
        value = self._computed.get(task_id)
        if value is None:
            value = self.ctx.choose(RESULT, value_of(task_id))
        self._computed.put(task_id, value)
        self.ctx.note(notes.TaskStopped(task_id))
        self.collect(self.id, ((task_id, value),))
        self.run_next()
