"""The agents below the root: they obey orders, report their progress, and replace a lead that is gone.

If a lead misses more than three heartbeats, the oldest member of its team moves up and leads the others. When the lead
is back, the team returns to it.
"""

from typing import Any

from msgspec.structs import replace

from engine.declarations.display import AgentDisplay, Field
from scenarios.common.tasks import Task
from scenarios.hierarchy.protocol import notes
from scenarios.hierarchy.protocol.delegator import Delegator
from scenarios.hierarchy.protocol.layout import ROOT
from scenarios.hierarchy.protocol.messages import Heartbeat, Order, Probe, Progress, Resign, Result
from scenarios.hierarchy.protocol.params import HierarchyParams


class Member(Delegator):
    """Reports to the first agent in its line of succession that answers.

    If a lead fails, the oldest member of its team therefore moves up a level, and the others report to that member.
    No election is needed. They all keep probing the agents that they prefer, and return as soon as one answers.
    """

    durable = (*Delegator.durable, "epoch")
    display = AgentDisplay(
        Field("lead", "the agent that it reports to now"),
        Field("originalLead", "its lead in the original hierarchy", "home"),
        *Delegator.display.fields,
        Field("missedHeartbeats", "intervals since its lead last answered", "missed"),
        Field("actingLead", "whether it stands in for a failed lead", "is_acting_lead"),
        timers={"report": "report delay"},
    )

    def __init__(self, params: HierarchyParams, home: int) -> None:
        super().__init__(params)
        self.home = home
        self.lead = home
        self.epoch = 0
        self.serial = 0  # of the latest order
        self.missed = 0  # heartbeat intervals since the lead last answered
        self.has_adopted = False
        self.is_acting_lead = False

    def on_restart(self) -> None:
        self.epoch += 1
        super().on_restart()

    def on_timer(self, name: Any) -> None:
        match name:
            case "tick":
                self.tick()
            case "report":
                self.report()
            case _:
                super().on_timer(name)

    # Orders and results

    def on_order(self, sender: int, order: Order) -> None:
        if sender == self.lead and order.epoch == self.epoch and order.serial > self.serial:
            self.serial = order.serial
            self.obey(order.tasks)

    def obey(self, tasks: tuple[Task, ...]) -> None:
        """Make `tasks` the agent's tasks. Those that it has already keep their assignees and results."""
        wanted = {task.id for task in tasks}
        self.drop([task_id for task_id in self.tasks if task_id not in wanted])
        for task in tasks:
            if task.id not in self.tasks:
                self.tasks[task.id] = replace(task, status="pending", assignee=None)
        self.has_adopted = False
        self.delegate()
        self.send_result_if_complete()

    def drop(self, task_ids: list[str]) -> None:
        """Forget tasks, and withdraw the unfinished ones from the team."""
        affected: dict[int, None] = {}
        for task_id in task_ids:
            task = self.tasks.pop(task_id)
            self.values.pop(task_id, None)
            if task.status == "assigned" and task.assignee is not None:
                del self.team[task.assignee].tasks[task_id]
                affected[task.assignee] = None
        for member in affected:
            self.issue_order(member)

    def results_arrived(self, task_ids: list[str]) -> None:
        self.send_result_if_complete()

    def send_result_if_complete(self) -> None:
        """Send the combined results to the lead, once every task has one."""
        if self.tasks and len(self.values) == len(self.tasks):
            self.ctx.send(self.lead, Result(tuple(self.values.items())))
            self.ctx.note(notes.Returned(len(self.values), self.lead))

    # Reports

    def tick(self) -> None:
        """Check the team and the lead, and report."""
        if len(self.team) > (self.id in self.team):
            self.check_team()
            self.update_role()
            if self.id in self.team:
                self.share_work(self.id)
            elif not self.team:
                self.give_up_order()
        self.missed += 1
        if self.lead != ROOT and (self.missed > self._max_missed or self.ctx.has_left(self.lead)):
            line = self._layout.line_of_succession(self.id)
            self.follow(next(one for one in line[line.index(self.lead) + 1 :] if self.is_eligible(one)))
        else:
            self.report()
        if self.lead != self.home:
            line = self._layout.line_of_succession(self.id)
            for preferred in filter(self.is_eligible, line[: line.index(self.lead)]):
                self.ctx.send(preferred, Probe())
        self.ctx.set_timer("tick", self._interval)

    def give_up_order(self) -> None:
        """Forget the unfinished tasks after losing the whole team, which may be running them under another lead.

        Otherwise the first member to return would get them all. The new epoch tells the lead that they are gone.
        """
        self.drop([task.id for task in self.tasks.values() if task.status == "pending"])
        self.epoch += 1
        self.serial = 0

    def report(self) -> None:
        """Send the progress of the whole subtree to the lead."""
        capacity = sum([share.capacity for share in self.team.values() if share.is_available])
        tasks, values = tuple(self.tasks.values()), tuple(self.values.items())
        self.ctx.send(self.lead, Progress(self.epoch, self.serial, capacity, tasks, values, self.has_adopted))

    def report_soon(self) -> None:
        """Report after a round trip, in which other members can arrive with their tasks too."""
        if "report" not in self.ctx.timers:
            self.ctx.set_timer("report", self.params.round_trip_us + 1)

    # Succession

    def on_heartbeat(self, sender: int, beat: Heartbeat) -> None:
        if sender == self.lead:
            self.missed = 0
            return
        line = self._layout.line_of_succession(self.id)
        if sender in line[: line.index(self.lead)]:
            self.ctx.send(self.lead, Resign(self.epoch))
            self.follow(sender)

    def is_eligible(self, agent: int) -> bool:
        """Return whether `agent` can still become this member's lead."""
        return agent == ROOT or not self.ctx.has_left(agent)

    def is_sibling(self, agent: int) -> bool:
        """Return whether `agent` is another member of this agent's original team."""
        return agent not in (ROOT, self.id) and self._layout.home(agent) == self.home

    @property
    def has_moved_up(self) -> bool:
        """Whether the agent reports to one outside its original team."""
        return self.lead != self.home and not self.is_sibling(self.lead)

    def follow(self, lead: int) -> None:
        """Start a new epoch as a member of the team of `lead`."""
        self.lead = lead
        self.epoch += 1
        self.serial = self.missed = 0
        self.ctx.note(notes.LeadChanged(lead))
        if self.has_moved_up:
            self.report_soon()
        else:
            self.step_down()
            self.report()
        self.update_role()

    def step_down(self) -> None:
        """Let go of the siblings in the team, with their tasks. They take those to the new lead themselves."""
        for sibling in list(filter(self.is_sibling, self.team)):
            for task_id in self.team.pop(sibling).tasks:
                del self.tasks[task_id]
        if self.is_acting_lead:
            self.ctx.note(notes.SteppedDown(self.lead))

    def admit(self, member: int, report: Progress) -> None:
        super().admit(member, report)
        self.update_role()

    def adopt(self, task: Task) -> None:
        self.tasks[task.id] = replace(task, status="pending", assignee=None)
        self.has_adopted = True
        self.report_soon()

    def update_role(self) -> None:
        """Record whether the agent leads its siblings in place of their lead."""
        was_acting = self.is_acting_lead
        self.is_acting_lead = self.has_moved_up and any(map(self.is_sibling, self.team))
        if self.is_acting_lead and not was_acting:
            self.ctx.note(notes.TookOver(self.home))


class Lead(Member):
    """A member that only delegates."""
