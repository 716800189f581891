"""A job queue with several bugs, written without any hints for the explanation. Links take exactly 10 ms."""

from dataclasses import dataclass
from typing import Annotated

from swarmscope import MILLISECOND, SECOND, Agent, Message, NetworkParams, Note, Role, Scenario, liveness, param, safety
from tests.support.explanations import checked_report, played, selected_texts

JOBS = 3


class Params(NetworkParams, frozen=True, kw_only=True):
    bug: Annotated[str, param("the bug")] = "none"
    wording: Annotated[str, param("how the invariant describes what it lacks")] = "names"


class Add(Message):
    job: int


class Poll(Message):
    pass


class Withdraw(Message):
    job: int


class Finish(Message):
    job: int


class Ran(Note):
    job: int


@dataclass
class Job:
    status: str = "queued"
    deadline: int = 0


class Producer(Agent):
    """Adds job N at N seconds, and polls for the queue every 1.5 s."""

    def __init__(self, params):
        self.bug = params.bug

    def on_start(self):
        for job in range(1, JOBS + 1):
            self.ctx.set_timer(("add", job), job * SECOND + 137)
        self.ctx.set_timer("poll", 1500 * MILLISECOND + 137)
        if self.bug == "adds-twice":
            self.ctx.set_timer(("add again", 1), 4 * SECOND)

    def on_timer(self, name):
        (queue,) = self.ctx.peers("queue")
        if name != "poll":
            self.ctx.send(queue, Add(name[1]))
            return
        self.ctx.send(queue, Withdraw(2) if self.bug == "withdraw-hangs" and self.ctx.now > 3 * SECOND else Poll())
        self.ctx.set_timer("poll", 1500 * MILLISECOND)


class Queue(Agent):
    """Stores a job 100 ms after it arrives. Each poll starts a runner, which is never replaced."""

    durable = ("jobs", "finished")

    def __init__(self, params):
        self.jobs, self.finished, self.waiting = {}, 0, []

    def on_add(self, sender, add):
        self.ctx.work(("store", add.job), 100 * MILLISECOND)

    def on_timer(self, name):
        self.jobs[name[1]] = Job()
        self.waiting.append(name[1])

    def on_poll(self, sender, poll):
        if self.waiting:
            job = self.waiting.pop(0)
            self.jobs[job] = Job("running", self.ctx.now + 5 * SECOND)
            self.ctx.spawn("runner", job=job)

    def on_withdraw(self, sender, withdraw):
        if withdraw.job in self.waiting:
            self.waiting.remove(withdraw.job)

    def on_finish(self, sender, finish):
        self.jobs[finish.job].status = "done"
        self.finished += 1


class Runner(Agent):
    def __init__(self, params):
        self.job = 0

    def on_start(self):
        self.ctx.work("run", SECOND)

    def on_timer(self, name):
        self.ctx.note(Ran(self.job))
        self.ctx.send(self.ctx.peers("queue")[0], Finish(self.job))
        self.ctx.retire()


class Jobs(Scenario):
    name, title = "jobs", "Jobs"
    Params = Params
    horizon = 20.0
    roles = (Role("producer", Producer, 1), Role("queue", Queue, 1), Role("runner{}", Runner, 0))

    @safety(Ran)
    def runs_once(self, sim, noted, memory):
        """No job runs twice."""
        memory[noted.data.job] = memory.get(noted.data.job, 0) + 1
        return "" if memory[noted.data.job] == 1 else f"job {noted.data.job} ran twice"

    @liveness
    def all_done(self, sim):
        """Every job is eventually done."""
        if self.params.wording == "counter":
            return f"{JOBS - sim.agents[1].finished} left" if sim.agents[1].finished < JOBS else ""
        jobs = sim.agents[1].jobs
        left = [job for job in range(1, JOBS + 1) if job not in jobs or jobs[job].status != "done"]
        texts = {
            "names": ", ".join(f"job {job}" for job in left),
            "count": f"{JOBS - len(left)} of {JOBS} are done",
            "constant": "some work is left",
        }
        return texts[self.params.wording] if left else ""


def explained(script, invariant="all-done", seconds=20, **params):
    """Return the sentences of the selected events, followed by the remark."""
    params = {"latency": 0.01, "latency_model": "constant", **params}
    report = checked_report(played(Jobs, params, 0, script.replace("; ", "\n"), seconds), invariant)
    return [*selected_texts(report), report.remark]
