"""The manager: one agent that holds three parts, and passes each event to the part that it concerns.

Each part calls only the earlier ones: dispatcher, health, sizing. Every event ends with `after_event`, so that no task
stays queued while a worker could take it.
"""

from typing import Any, ClassVar

from engine.declarations.display import AgentDisplay, Field
from scenarios.common.timers import unknown_timer
from scenarios.scaling.protocol import former_names, messages
from scenarios.scaling.protocol.autoscaler.sizer import PoolSizer
from scenarios.scaling.protocol.manager.dispatching import Dispatcher, TaskSource
from scenarios.scaling.protocol.manager.health import Health
from scenarios.scaling.protocol.manager.sizing import Sizing
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.protocol.records import Task, WorkerPlan, WorkerRecord


class Manager(messages.PoolAgent):
    """Runs a pool of workers. Its task queue is durable, like a broker's.

    The workers of a coordinator of teams are the leads, to which it leaves the scaling.
    """

    durable: ClassVar[tuple[str, ...]] = (
        "open",
        "queues",
        "plans",
        "records",
        "round_robin_index",
        "occupancy",
        "routing",
        "adaptive",
        "cost_offset",
        "retired_sessions",
        "ejected",
        "being_replaced",
        "detector",
        "sizer",
        "degraded",
        "shed",
    )

    def __init__(self, params: ScalingParams, id: int, source: TaskSource) -> None:
        leads = [(lead, 0, 1000) for lead in range(1, params.lead_count + 1)] if id == COORDINATOR else []
        workers = [
            (params.lead_count + number, params.task_kind_of_worker(number), params.speed_of_worker(number))
            for number in range(1, params.workers + 1)
            if params.manager_of_worker(number) == id
        ]
        self.params = params
        self.has_leads = bool(leads)  # whether its workers are team leads
        self.dispatcher = Dispatcher(params, source, has_leads=self.has_leads)
        self.health = Health(params, leads or workers, self.dispatcher, has_leads=self.has_leads)
        self.sizing = Sizing(params, id, len(workers), self.dispatcher, self.health)

    # Events

    def on_start(self) -> None:
        self.dispatcher.advance_to(self.ctx.true_time)
        self.health.start(self.ctx)
        self.sizing.start(self.ctx)
        self.start_timers()
        self.after_event()

    def on_restart(self) -> None:
        """Resume from the durable records."""
        self.dispatcher.advance_to(self.ctx.true_time)
        self.dispatcher.recover()
        self.health.recover(self.ctx)
        self.sizing.recover(self.ctx)
        self.start_timers()
        self.after_event()

    def start_timers(self) -> None:
        self.health.schedule_check(self.ctx)
        if not self.has_leads:
            self.sizing.schedule_scaling(self.ctx)

    def on_timer(self, name: Any) -> None:
        self.dispatcher.advance_to(self.ctx.true_time)
        self.handle_timer(name)
        self.after_event()

    def handle_timer(self, name: Any) -> None:
        """Handle the timer `name`. Subclasses extend this method, so that `after_event` follows every timer."""
        match name:
            case ("worker_free",):
                self.refresh_indexes()
                self.dispatcher.worker_free(self.ctx)
            case "requeue", task_id:
                self.dispatcher.requeue(task_id)
            case ("check_workers",):
                self.health.check_workers(self.ctx)
                if self.has_leads:
                    self.sizing.follow_teams(self.ctx)
            case ("scale",):
                self.sizing.scale(self.ctx)
            case _:
                raise unknown_timer(self, name)

    def on_message(self, sender: int, message: Any) -> None:
        self.dispatcher.advance_to(self.ctx.true_time)
        super().on_message(sender, message)
        self.after_event()

    def after_event(self) -> None:
        """Update the indexes and dispatch queued tasks."""
        self.refresh_indexes()
        if any(self.dispatcher.queues):
            self.dispatcher.dispatch_tasks(self.ctx, self.rng)

    def refresh_indexes(self) -> None:
        """Update the dispatcher's indexes and note the size of the pool, if a worker has changed its state."""
        if self.dispatcher.refresh_indexes() and not self.has_leads:
            self.sizing.note_sizes(self.ctx)

    # Messages

    def accept_task(self, task: Task) -> None:
        self.sizing.record_arrival(task)
        self.dispatcher.accept_task(task)

    def on_result(self, sender: int, result: messages.Result) -> None:
        if self.dispatcher.on_result(self.ctx, sender, result):
            self.health.after_result(self.ctx, self.health.records[sender])

    def on_refused(self, sender: int, refused: messages.Refused) -> None:
        self.dispatcher.on_refused(self.ctx, sender, refused)

    def on_heartbeat(self, sender: int, heartbeat: messages.Heartbeat) -> None:
        self.health.on_heartbeat(self.ctx, sender, heartbeat)

    def on_hello(self, sender: int, hello: messages.Hello) -> None:
        if self.health.on_hello(self.ctx, sender, hello):
            self.sizing.admit_worker(self.ctx, sender, hello)

    def on_gone(self, sender: int, gone: messages.Gone) -> None:
        self.health.on_gone(self.ctx, sender)

    # What the checks, the commentary and the screen read most

    @property
    def open(self) -> dict[int, Task]:
        """The tasks that are accepted and not finished, by id."""
        return self.dispatcher.open

    @property
    def plans(self) -> dict[int, WorkerPlan]:
        """The tasks of each worker, by its id."""
        return self.dispatcher.plans

    @property
    def records(self) -> dict[int, WorkerRecord]:
        """The state of each worker, by its id."""
        return self.health.records

    @property
    def sizer(self) -> PoolSizer:
        """The scaling policy, with the desired size."""
        return self.sizing.sizer

    display = AgentDisplay(
        Field("policy", "how the autoscaler sizes the pool", "sizing.sizer.policy"),
        Field(
            "desiredWorkers",
            "the pool size that the policy asks for",
            "sizing.sizer.desired",
            when=lambda agent: not agent.has_leads,
        ),
        Field(
            "currentWorkers",
            "ready, suspected and starting workers",
            lambda agent: agent.health.pool_size(),
            when=lambda agent: not agent.has_leads,
        ),
        Field(
            "teams",
            "the team leads that it delegates to",
            lambda agent: list(agent.records),
            "agent",
            when=lambda agent: agent.has_leads,
        ),
        Field("queued", "tasks that wait for a worker", lambda agent: agent.dispatcher.waiting),
        Field("openTasks", "accepted tasks that are not finished", "dispatcher.open", count=True),
        Field("routing", "how it chooses a worker for a task", "dispatcher.routing"),
        Field("shedding", "whether it drops low-priority tasks", "sizing.degraded"),
        Field("shed", "the tasks that it has dropped so far", "sizing.shed"),
        timers={
            "check_workers": "worker health check",
            "worker_free": "next dispatch",
            "send_ack": "ack delay",
            "scale": "autoscaler interval",
            "requeue": "retry backoff of task {}",
            "send_heartbeat": "heartbeat interval",
        },
        formats={
            "agent": "client holder",
            "agent: _": "plans records retired_sessions ejected deaths held",
            "time": "now since sent start started end ends free_at last until busy_until made_at granted expires",
            "duration": "cost_offset arrived_work slack length interval intervals up_window down_window period "
            "idle two three",
            "time, _": "recommendations changes forecasts",
        },
    )
    renamed_attributes = former_names.MANAGER
