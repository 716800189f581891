"""A controller that runs a batch job, in the style of the Kubernetes Job controller.

The controller creates pods until enough have succeeded. It reads pods from a cache, which it fills with a list and
updates with a watch. A finished pod has a finalizer, which keeps it in the API server until the controller releases it.
The API server binds pods to nodes, and evicts the pods of a node that stops reporting.
"""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Note, Role, liveness, param, safety
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

SYNC = 1  # seconds
EVICTION = 5
RETENTION = 10  # of watch events
EXPECTATION_TIMEOUT = 3
Bugs = Literal["none", "expectation-expires", "counts-twice", "releases-first", "waits-for-event", "never-relists"]


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.02
    nodes: Annotated[int, param("number of nodes", low=1, high=9)] = 2
    completions: Annotated[int, param("pods that must succeed", low=1, high=1000)] = 5
    parallelism: Annotated[int, param("most pods that may be active", low=1, high=100)] = 2
    bug: Annotated[Bugs, param("the bug")] = "none"


class ListPods(Message):
    epoch: int


class PodList(Message):
    epoch: int
    version: int
    pods: tuple[tuple[str, str], ...]
    succeeded: int
    uncounted: str


class Watch(Message):
    version: int


class Events(Message):
    version: int  # the version that the changes follow
    changes: tuple[tuple[str, str], ...] | None  # None if that version is too old


class Write(Message):
    number: tuple[int, int]  # the controller's epoch, and a sequence number
    action: str  # "create", "record", "release" or "count"
    pod: str


class Written(Message):
    number: tuple[int, int]
    version: int


class NodeStatus(Message):
    finished: tuple[str, ...]


class Bound(Message):
    pod: str


class PodChanged(Note):
    pod: str
    phase: str
    event_text = "Pod {pod} is {phase}."


class Counted(Note):
    succeeded: int
    event_text = "The job's status has {succeeded} succeeded pods."


class ApiServer(Agent):
    durable = ("pods", "bindings", "log", "succeeded", "uncounted", "latest")

    def __init__(self, params):
        self.eviction, self.retention = params.scaled(EVICTION), params.scaled(RETENTION)
        self.pods, self.bindings = {}, {}  # the phase of each pod, and the pod of each node
        self.log = []  # every change with its time; its length is the resource version
        self.succeeded, self.uncounted = 0, ""  # the job's status
        self.latest = (0, 0)  # the server applies no write with this number or a lower one

    def on_start(self):
        for node in self.bindings:
            self.ctx.set_timer(("evict", node), self.eviction)

    def change(self, pod, phase):
        self.pods[pod] = phase
        if phase == "deleted":
            del self.pods[pod]
        self.log.append((self.ctx.steady, (pod, phase)))
        self.ctx.note(PodChanged(pod, phase))

    def on_timer(self, name):
        if name[1] in self.bindings:
            self.change(self.bindings.pop(name[1]), "deleted")

    def on_list_pods(self, sender, request):
        self.latest = max(self.latest, (request.epoch, 0))
        pods = tuple(self.pods.items())
        self.ctx.send(sender, PodList(request.epoch, len(self.log), pods, self.succeeded, self.uncounted))

    def on_watch(self, sender, watch):
        if news := self.log[watch.version :]:
            is_too_old = news[0][0] + self.retention < self.ctx.steady
            self.ctx.send(sender, Events(watch.version, None if is_too_old else tuple(one for _, one in news)))

    def on_write(self, sender, write):
        if write.number > self.latest:
            self.latest = write.number
            if write.action == "create":
                self.change(write.pod, "active")
            elif write.action == "record":
                self.uncounted = write.pod
            elif write.action == "count":
                self.succeeded, self.uncounted = self.succeeded + 1, ""
                self.ctx.note(Counted(self.succeeded))
            elif write.pod in self.pods:
                self.change(write.pod, "deleted")
        self.ctx.send(sender, Written(write.number, len(self.log)))

    def on_node_status(self, sender, status):
        self.ctx.set_timer(("evict", sender), self.eviction)
        if self.bindings.get(sender) in status.finished:
            self.change(self.bindings.pop(sender), "succeeded")
        unbound = [pod for pod, phase in self.pods.items() if phase == "active" and pod not in self.bindings.values()]
        if unbound:
            self.bindings.setdefault(sender, unbound[0])
        if sender in self.bindings:
            self.ctx.send(sender, Bound(self.bindings[sender]))


class Controller(Agent):
    durable = ("epoch",)

    def __init__(self, params):
        self.bug, self.completions, self.parallelism = params.bug, params.completions, params.parallelism
        self.interval, self.timeout = params.scaled(SYNC), params.scaled(EXPECTATION_TIMEOUT)
        self.epoch, self.sequence, self.write = 0, 0, None  # one write at a time awaits its reply
        self.cache, self.version, self.must_list = {}, None, True
        self.succeeded, self.uncounted, self.released = 0, "", []
        self.expected = None  # the latest created pod and its version, until the cache has caught up

    def on_start(self):
        self.epoch += 1
        self.on_timer("sync")

    def on_timer(self, name):
        if name == "expectation":
            self.expected = None
            return
        server = self.ctx.peers("api-server")[0]
        self.ctx.send(server, ListPods(self.epoch) if self.must_list else Watch(self.version))
        if self.version is not None and not self.write and (step := self.next_step()):
            self.sequence += 1
            self.write = Write((self.epoch, self.sequence), *step)
        if self.write:
            self.ctx.send(server, self.write)
        self.ctx.set_timer("sync", self.interval)

    def next_step(self):
        """Return the action and the pod of the next write, or None."""
        finished = [pod for pod, phase in self.cache.items() if phase == "succeeded"]
        if self.bug != "counts-twice":
            finished = [pod for pod in finished if pod not in self.released]
        if finished and not self.uncounted:
            self.uncounted = finished[0]
            if self.bug != "releases-first":
                return "record", self.uncounted
        if self.uncounted:
            return "count" if self.uncounted in self.released else "release", self.uncounted
        if self.expected and self.bug != "waits-for-event" and self.version >= self.expected[1]:
            self.expected = None
        active = sum(phase == "active" for phase in self.cache.values())
        if not self.expected and active < min(self.parallelism, self.completions - self.succeeded):
            return "create", f"pod-{self.epoch}-{self.sequence}"
        return None

    def observe(self, changes):
        for pod, phase in changes:
            self.cache[pod] = phase
            if self.expected and self.expected[0] == pod:
                self.expected = None

    def on_pod_list(self, sender, listed):
        if listed.epoch != self.epoch or (self.version is not None and listed.version < self.version):
            return
        if self.version is None:
            self.succeeded, self.uncounted = listed.succeeded, listed.uncounted
        self.cache, self.version, self.must_list = {}, listed.version, False
        self.observe(listed.pods)

    def on_events(self, sender, events):
        if events.version == self.version:
            self.must_list = events.changes is None and self.bug != "never-relists"
            self.observe(events.changes or ())
            self.version += len(events.changes or ())

    def on_written(self, sender, written):
        if not self.write or written.number != self.write.number:
            return
        write, self.write = self.write, None
        if write.action == "create" and write.pod not in self.cache:
            self.expected = (write.pod, written.version)
            if self.bug == "expectation-expires":
                self.ctx.set_timer("expectation", self.timeout)
        elif write.action == "release":
            self.released.append(write.pod)
        elif write.action == "count":
            self.succeeded, self.uncounted = self.succeeded + 1, ""


class Node(Agent):
    def __init__(self, params):
        self.interval, self.duration = params.scaled(SYNC), params.scaled(4)
        self.started, self.finished = [], []

    def on_start(self):
        self.ctx.set_timer("report", 1 + self.rng.below(self.interval))

    def on_timer(self, name):
        if name == "report":
            self.ctx.send(self.ctx.peers("api-server")[0], NodeStatus(tuple(self.finished)))
            self.ctx.set_timer("report", self.interval)
        else:
            self.finished.append(name[1])

    def on_bound(self, sender, bound):
        if bound.pod not in self.started:
            self.started.append(bound.pod)
            self.ctx.work(("run", bound.pod), self.duration + self.rng.below(self.duration))


class JobController(ScaledScenario):
    """A controller creates the pods of a job, and counts those that succeed."""

    name = "job-controller"
    title = "Job controller"
    goal = "the job is complete"
    Params = Params
    roles = (Role("api", ApiServer, 1), Role("controller", Controller, 1), Role("n{}", Node, "nodes"))
    unsafe = ("join", "leave")
    horizon = 600

    @safety(PodChanged)
    def no_extra_pod(self, sim, noted, memory):
        """No more pods are active than the parallelism allows, or than the job still needs."""
        if memory.get(noted.data.pod) != "succeeded":
            memory[noted.data.pod] = noted.data.phase
        phases = list(memory.values())
        active = phases.count("active")
        allowed = min(self.params.parallelism, self.params.completions - phases.count("succeeded"))
        return f"active pods: {active}, allowed: {allowed}" if active > allowed else ""

    @safety(PodChanged, Counted)
    def true_count(self, sim, noted, memory):
        """The job's status counts no more pods than have succeeded."""
        if isinstance(noted.data, PodChanged):
            memory["succeeded"] = memory.get("succeeded", 0) + (noted.data.phase == "succeeded")
            return ""
        counted, actual = noted.data.succeeded, memory["succeeded"]
        return f"the status counts {counted} pods, but {actual} succeeded" if counted > actual else ""

    @liveness
    def job_completes(self, sim):
        """The job's status eventually counts all completions."""
        succeeded, completions = sim.agents[0].succeeded, self.params.completions
        return f"{succeeded} of {completions} pods are counted" if succeeded < completions else ""
