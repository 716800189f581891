"""The base class of the hierarchy's agents, which divide their tasks among a team and collect the results.

A lead never sends changes, only a member's complete order. Progress reports say which order a member has and which
results, so a lost message is repaired by the next one.
"""

from heapq import heapify, heapreplace
from typing import Any, ClassVar

from msgspec import Struct, field
from msgspec.structs import replace

from engine.base.duration import NEVER, SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.order_timeout import OrderTimeout
from scenarios.common.tasks import Task
from scenarios.common.timers import unknown_timer
from scenarios.hierarchy.protocol import notes
from scenarios.hierarchy.protocol.layout import Layout
from scenarios.hierarchy.protocol.messages import Heartbeat, Order, Probe, Progress, Resign, Result, Values
from scenarios.hierarchy.protocol.params import HierarchyParams

SEND_ORDER = "send order"  # the name of the work timer
LEAD_TIMEOUT_FACTOR = 2  # a silent lead gets longer than a worker, so that its team can replace it first

_HEARTBEAT = Heartbeat()


def urgency(task: Task) -> tuple[int, int]:
    """Return the key by which tasks are started: the highest priority first, then the earliest deadline."""
    return -task.priority, NEVER if task.deadline is None else task.deadline


class Share(Struct):
    """A lead's record of one member, and of the unfinished tasks that it has."""

    capacity: int  # the workers in its subtree
    tasks: dict[str, int] = field(default_factory=dict)  # the size of each, at least 1
    epoch: int = 0
    serial: int = 0  # of its latest order
    missed: int = 0  # heartbeat intervals since its last report
    since_order: int = 0  # heartbeat intervals since its last order
    has_resigned: bool = False
    order_timeout: OrderTimeout = field(default_factory=OrderTimeout)

    @property
    def is_available(self) -> bool:
        """Whether the member still accepts orders: it has not resigned, and has no overdue order."""
        return not self.has_resigned and not self.order_timeout.is_overdue

    @property
    def load(self) -> int:
        """The total size of its tasks, in µs."""
        return sum(self.tasks.values())


class Delegator(Agent):
    """Base class of the root, the leads and the workers. A worker is the only member of its own team at first."""

    durable: ClassVar[tuple[str, ...]] = ("orders_issued",)
    display = AgentDisplay(
        Field("tasks", "the tasks that it is responsible for", count=True),
        Field("results", "its tasks that have a result", "values", count=True),
        Field(
            "team",
            "unfinished tasks by assignee, itself included",
            format=lambda value, formatter: formatter.text(
                {member: len(share.tasks) for member, share in value.items()}, "agent: _"
            ),
        ),
        timers={"tick": "heartbeat interval", SEND_ORDER: "delegation overhead"},
        formats={
            "agent": "lead home assignee member",
            "time": "arrival deadline started_at",
            "duration": "size transfer serial_work",
        },
    )

    def __init__(self, params: HierarchyParams) -> None:
        self.params = params
        self._layout = Layout(params.span, params.depth)
        self._interval = params.heartbeat_us
        self._max_missed = params.max_missed
        self.tasks: dict[str, Task] = {}  # those that it is responsible for
        self.values: dict[str, int] = {}  # the results so far
        self.team: dict[int, Share] = {}
        self.outbox: dict[int, None] = {}  # the members whose orders are still to be sent
        self.orders_issued = 0

    def on_start(self) -> None:
        height = self._layout.height(self.id)
        self.team |= {member: Share(self.params.span ** (height - 1)) for member in self._layout.members(self.id)}
        # Each level ticks a round trip after the level below, so progress reaches the root within one interval.
        self.ctx.set_timer("tick", height * self.params.round_trip_us % self._interval or self._interval)

    def on_restart(self) -> None:
        self.ctx.set_timer("tick", self._interval)

    def on_timer(self, name: Any) -> None:
        if name == SEND_ORDER:
            self.send_order()
        else:
            raise unknown_timer(self, name)

    def adopt(self, task: Task) -> None:
        """Handle a task that a new member brings along, and that this agent does not know."""

    def results_arrived(self, task_ids: list[str]) -> None:
        """Handle new entries of `values`."""
        raise NotImplementedError

    # Orders

    def is_silent(self, share: Share) -> bool:
        """Return whether a member seems to be gone. It keeps its tasks until the timeout, but gets no new ones."""
        return not share.is_available or share.missed >= self._max_missed

    def assign(self, task_id: str, member: int | None) -> None:
        """Move an unfinished task to the share of `member`, or to none."""
        task = self.tasks[task_id]
        if task.assignee is not None:
            del self.team[task.assignee].tasks[task_id]
        if member is not None:
            self.team[member].tasks[task_id] = task.size or 1
        self.tasks[task_id] = replace(task, status="pending" if member is None else "assigned", assignee=member)

    def delegate(self) -> None:
        """Give each unassigned task, the largest first, to the member with the least work per worker."""
        pending = [task for task in self.tasks.values() if task.status == "pending"]
        if not pending:
            return
        members = [
            (share.load / share.capacity, member, share.load)
            for member, share in self.team.items()
            if share.capacity and not self.is_silent(share)
        ]
        heapify(members)
        changed: dict[int, None] = {}
        for task in sorted(pending, key=lambda task: (-task.priority, -task.size)) if members else ():
            _, member, load = members[0]
            load += task.size or 1
            heapreplace(members, (load / self.team[member].capacity, member, load))
            self.assign(task.id, member)
            changed[member] = None
        for member in changed:
            self.issue_order(member)

    def issue_order(self, member: int) -> None:
        """Queue a new order for a member whose share has changed."""
        self.orders_issued += 1
        self.team[member].serial = self.orders_issued
        self.queue_order(member)

    def queue_order(self, member: int) -> None:
        """Queue the current order of a member. Orders go out one at a time, and each takes `order_cost`."""
        self.outbox[member] = None
        if SEND_ORDER not in self.ctx.timers:
            self.ctx.work(SEND_ORDER, round(self.params.order_cost * SECOND))

    def send_order(self) -> None:
        """Send the oldest queued order, and start on the next."""
        member = next(iter(self.outbox))
        del self.outbox[member]
        if share := self.team.get(member):
            share.since_order = 0
            self.ctx.send(member, Order(share.epoch, share.serial, tuple(self.tasks_of(share))))
            if not share.order_timeout.is_overdue:  # Otherwise this repeats for as long as the member is suspended.
                self.ctx.note(notes.Ordered(len(share.tasks), member))
        if self.outbox:
            self.queue_order(next(iter(self.outbox)))

    def tasks_of(self, share: Share) -> list[Task]:
        """Return the tasks of a share in the order in which they should start."""
        return sorted(map(self.tasks.__getitem__, share.tasks), key=urgency)

    # Results and reports

    def on_result(self, sender: int, result: Result) -> None:
        self.collect(sender, result.values)

    def collect(self, sender: int, values: Values) -> None:
        """Accept the first result of each task, even from a member that has lost the task in the meantime."""
        finished = []
        for task_id, value in values:
            task = self.tasks.get(task_id)
            if task is None or task.status == "done":
                continue
            self.tasks[task_id] = replace(task, status="done", assignee=sender)
            self.values[task_id] = value
            finished.append(task_id)
            if task.assignee is not None:
                del self.team[task.assignee].tasks[task_id]
                if task.assignee != sender:
                    self.issue_order(task.assignee)
        if finished:
            self.results_arrived(finished)

    def on_probe(self, sender: int, probe: Probe) -> None:
        self.ctx.send(sender, _HEARTBEAT)

    def on_resign(self, sender: int, notice: Resign) -> None:
        if (share := self.team.get(sender)) and share.epoch == notice.epoch:
            share.has_resigned = True

    def on_progress(self, sender: int, report: Progress) -> None:
        share = self.team.get(sender)
        if share is not None and report.epoch < share.epoch:
            return
        self.ctx.send(sender, _HEARTBEAT)
        if share is None or report.epoch > share.epoch:
            self.admit(sender, report)
            return
        share.missed = 0
        share.order_timeout.confirm(report.serial, share.serial, self.params.resend_after)
        is_current = report.serial == share.serial
        if report.has_adopted and is_current:
            self.confirm_tasks(sender, report.tasks)
        if report.values:
            self.collect(sender, report.values)
        if report.capacity != share.capacity:
            self.resize(sender, report.capacity)
        if is_current:
            if len(share.tasks) > share.capacity:
                self.share_work(sender)
        elif report.serial > share.serial:  # the record was made from an outdated report
            self.issue_order(sender)
        elif share.since_order >= self.params.resend_after and sender not in self.outbox:
            self.queue_order(sender)

    # Membership

    def admit(self, member: int, report: Progress) -> None:
        """Add a member that is new, has restarted or has come back. It keeps the work that it already has."""
        earlier = self.release(member) if member in self.team else []
        self.team[member] = Share(report.capacity, epoch=report.epoch, serial=report.serial)
        self.confirm_tasks(member, report.tasks)
        self.collect(member, report.values)
        if lost := sum(task_id in self.tasks and self.tasks[task_id].status == "pending" for task_id in earlier):
            self.ctx.note(notes.Released(lost, member))
        self.delegate()

    def confirm_tasks(self, member: int, held: tuple[Task, ...]) -> None:
        """Assign to a member the tasks that it holds already, except those that a responsive other member has."""
        moved = 0
        previous_holders: dict[int, None] = {}
        for task in held:
            if task.id not in self.tasks:
                self.adopt(task)
            known = self.tasks.get(task.id)
            if known is None or known.status == "done" or known.assignee == member:
                continue
            if known.assignee is not None:
                if known.assignee != self.id and not self.is_silent(self.team[known.assignee]):
                    continue
                previous_holders[known.assignee] = None
                moved += 1
            self.assign(task.id, member)
        for holder in previous_holders:
            self.issue_order(holder)
        if moved:
            self.ctx.note(notes.Inherited(moved, member))

    def resize(self, member: int, capacity: int) -> None:
        """Record the new number of workers below a member. Without any, it loses its tasks."""
        self.team[member].capacity = capacity
        if not capacity and (released := self.release(member)):
            self.ctx.note(notes.Released(len(released), member))
            self.issue_order(member)
        self.delegate()

    def release(self, member: int) -> list[str]:
        """Take all tasks from a member, and return their ids."""
        task_ids = list(self.team[member].tasks)
        for task_id in task_ids:
            self.assign(task_id, None)
        return task_ids

    def check_team(self) -> None:
        """Count one heartbeat interval for each member, and reassign the tasks of those that are gone."""
        for member, share in list(self.team.items()):
            if member == self.id:
                continue
            if not share.missed and member not in self.outbox:
                self.check_order(member)
            share.missed += 1
            share.since_order += 1
            is_overdue = share.missed > self._max_missed
            if is_overdue and (share.capacity > 1 or self.ctx.role_of(member) == "lead") and not share.has_resigned:
                is_overdue = share.missed > LEAD_TIMEOUT_FACTOR * self._max_missed
            if is_overdue or self.ctx.has_left(member):
                self.remove(member)
        self.delegate()

    def check_order(self, member: int) -> None:
        """Take back the tasks of a member that reports, but whose order is overdue. It stays in the team."""
        share = self.team[member]
        if share.order_timeout.count_interval(share.serial, self.params.resend_after):
            self.ctx.note(notes.OrderOverdue(len(self.release(member)), member))
            self.issue_order(member)

    def remove(self, member: int) -> None:
        """Remove a member from the team. Its tasks become unassigned."""
        released = len(self.release(member))
        if not self.team.pop(member).has_resigned:
            self.ctx.note(notes.MemberLost(released, member))
        elif released:
            self.ctx.note(notes.Released(released, member))

    # Sharing among siblings

    def share_work(self, donor: int) -> None:
        """Move the last tasks of a busy member to its idle siblings, until they have as much work per worker.

        The donor keeps one task for each of its workers, because those have probably started.
        """
        busy = self.team[donor]
        for taker, idle in self.team.items():
            if idle.tasks or not idle.capacity or self.is_silent(idle) or not busy.capacity:
                continue
            kept, taken = busy.load, 0
            for task in reversed(self.tasks_of(busy)[busy.capacity :]):
                size = busy.tasks[task.id]
                if (kept - size) * idle.capacity < (taken + size) * busy.capacity:
                    break
                kept, taken = kept - size, taken + size
                self.assign(task.id, taker)
            if taken:
                self.ctx.note(notes.Shared(len(idle.tasks), donor, taker))
                self.issue_order(taker)
                self.issue_order(donor)
