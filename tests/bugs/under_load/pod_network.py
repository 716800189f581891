"""Pods get their addresses from a daemon on each node, in the style of a Kubernetes network plugin.

The API server keeps replacing the pods of a stateful set, and a gateway sends traffic to them. Each kubelet asks its
daemon to add and to delete the network of each sandbox. The daemon keeps a pool of free addresses, which it gets from
the cloud and returns to it. It also compares the pool with a metadata service, whose copy of the assignments may lag.
"""

from typing import Annotated, Literal, NamedTuple

from swarmscope import Agent, AgentDisplay, AgentId, Message, Note, Role, dispatch_timer, liveness, param, safety
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

NODES = 2
SUBNET = tuple([f"ip{number}" for number in range(1, 41)])
MIN_PODS, MAX_PODS = 3, 8
MIN_FREE, MAX_FREE = 2, 3  # addresses in a pool

# Seconds
ROLLOUT = 0.5
HEARTBEAT = 1
IMAGE_PULL = 0.3
RETRY = 0.6
MAINTENANCE = 0.5
RECONCILIATION = 1
PUBLICATION = 2
TRAFFIC = 0.15

Bugs = Literal["none", "deletes-by-name", "skips-uncached", "no-cooldown"]


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.02
    rollouts: Annotated[int, param("changes of the stateful set", low=1, high=1000)] = 40
    bug: Annotated[Bugs, param("the bug")] = "none"


# With the API server. A pod keeps its name when it is replaced, and gets a new, higher sandbox number.


class PodList(Message):
    revision: int
    pods: tuple[tuple[str, int], ...]


class NodeStatus(Message):
    revision: int
    running: tuple[tuple[int, str], ...]


class GetEndpoints(Message):
    pass


class Endpoints(Message):
    endpoints: tuple[tuple[int, int], ...]


# Between a kubelet and its daemon. The kubelet has finished with all sandboxes below `oldest`.


class Add(Message):
    pod: str
    sandbox: int
    oldest: int


class Added(Message):
    sandbox: int
    address: str


class PoolEmpty(Message):
    sandbox: int


class Delete(Message):
    pod: str
    sandbox: int
    oldest: int


class Deleted(Message):
    sandbox: int


# With the cloud and the metadata service. The version rises with each change of the assignments.


class Assign(Message):
    number: int
    count: int


class Assigned(Message):
    number: int
    addresses: tuple[str, ...]


class Unassign(Message):
    number: int
    addresses: tuple[str, ...]


class Unassigned(Message):
    number: int
    version: int


class Publish(Message):
    version: int
    owners: tuple[tuple[str, AgentId], ...]


class GetMetadata(Message):
    pass


class Metadata(Message):
    version: int
    addresses: tuple[str, ...]


# Traffic


class Packet(Message):
    sandbox: int


class Served(Message):
    sandbox: int


class Unreachable(Message):
    sandbox: int


class Started(Note):
    pod: str
    sandbox: int
    address: str
    event_text = "{who} started {pod} in sandbox {sandbox} at {address}."


class Unplugged(Note):
    sandbox: int
    event_text = "{who} removed the device of sandbox {sandbox}."


class Pod(NamedTuple):
    sandbox: int
    node: int  # counted from 0


class Sandbox(NamedTuple):
    pod: str
    phase: str  # pulling, adding, running or deleting
    address: str = ""


class Component(Agent):
    """An agent whose timers are methods, with delays in seconds that follow the scale."""

    on_timer = dispatch_timer

    def __init__(self, params):
        self.second = params.scaled(1)

    def after(self, seconds, timer):
        self.ctx.set_timer(timer, round(seconds * self.second))

    def only(self, role):
        return self.ctx.peers(role)[0]


class Api(Component):
    """Replaces, adds or removes a pod at each rollout. After the last one, it removes all pods."""

    durable = ("pods", "revision", "left")

    def __init__(self, params):
        super().__init__(params)
        self.pods = {}
        self.revision = 0
        self.left = params.rollouts
        self.ready = {}  # node -> its running sandboxes

    def on_start(self):
        if self.left or self.pods:
            self.after(ROLLOUT, "rollout")

    def rollout(self):
        self.revision += 1
        if self.left:
            self.left -= 1
            self.change_pods()
        else:
            self.pods = {}
        for node in range(NODES):
            self.send_pods(node)
        self.on_start()

    def change_pods(self):
        action = self.rng.choice(("replace", "replace", "add", "remove"))
        if len(self.pods) < MIN_PODS or (action == "add" and len(self.pods) < MAX_PODS):
            self.pods[f"web-{len(self.pods)}"] = Pod(self.revision, self.rng.below(NODES))
        elif action == "remove":
            self.pods.popitem()
        else:
            self.pods[self.rng.choice(list(self.pods))] = Pod(self.revision, self.rng.below(NODES))

    def send_pods(self, node):
        pods = tuple([(name, pod.sandbox) for name, pod in self.pods.items() if pod.node == node])
        self.ctx.send(self.ctx.peers("kubelet")[node], PodList(self.revision, pods))

    def on_node_status(self, sender, status):
        node = self.ctx.peers("kubelet").index(sender)
        self.ready[node] = [sandbox for sandbox, _ in status.running]
        if status.revision < self.revision:
            self.send_pods(node)

    def on_get_endpoints(self, sender, request):
        ready = [(pod.sandbox, pod.node) for pod in self.pods.values() if pod.sandbox in self.ready.get(pod.node, ())]
        self.ctx.send(sender, Endpoints(tuple(ready)))


class Kubelet(Component):
    """Makes the sandboxes of its node match its pods. It repeats each request until the daemon has answered."""

    durable = ("sandboxes", "revision")

    def __init__(self, params):
        super().__init__(params)
        self.sandboxes = {}
        self.revision = 0

    @property
    def daemon(self):
        return self.ctx.peers("daemon")[int(self.name[-1]) - 1]

    def on_start(self):
        for number, sandbox in self.sandboxes.items():
            if sandbox.phase == "pulling":
                self.after(IMAGE_PULL, ("pulled", number))
            elif sandbox.phase != "running":
                self.request(number)
        self.after(HEARTBEAT, "heartbeat")

    def heartbeat(self):
        running = [(number, one.address) for number, one in self.sandboxes.items() if one.phase == "running"]
        self.ctx.send(self.only("api"), NodeStatus(self.revision, tuple(running)))
        self.after(HEARTBEAT, "heartbeat")

    def on_pod_list(self, sender, pod_list):
        if pod_list.revision <= self.revision:
            return
        self.revision = pod_list.revision
        wanted = {number: pod for pod, number in pod_list.pods}
        for number, sandbox in list(self.sandboxes.items()):
            if number not in wanted and sandbox.phase != "deleting":
                self.stop(number)
        for number, pod in wanted.items():
            if number not in self.sandboxes:
                self.sandboxes[number] = Sandbox(pod, "pulling")
                self.after(IMAGE_PULL, ("pulled", number))

    def stop(self, number):
        if self.sandboxes[number].phase == "pulling":
            self.ctx.cancel_timer(("pulled", number))
            del self.sandboxes[number]
        else:
            self.enter(number, "deleting")

    def pulled(self, number):
        self.enter(number, "adding")

    def enter(self, number, phase):
        self.sandboxes[number] = self.sandboxes[number]._replace(phase=phase)
        self.request(number)

    def request(self, number):
        sandbox = self.sandboxes[number]
        kind = Add if sandbox.phase == "adding" else Delete
        self.ctx.send(self.daemon, kind(sandbox.pod, number, min(self.sandboxes)))
        self.after(RETRY, ("request", number))

    def is_in_phase(self, number, phase):
        return number in self.sandboxes and self.sandboxes[number].phase == phase

    def on_added(self, sender, added):
        if self.is_in_phase(added.sandbox, "adding"):
            pod = self.sandboxes[added.sandbox].pod
            self.sandboxes[added.sandbox] = Sandbox(pod, "running", added.address)
            self.ctx.cancel_timer(("request", added.sandbox))
            self.ctx.note(Started(pod, added.sandbox, added.address))

    def on_pool_empty(self, sender, refusal):
        """Wait for the retry."""

    def on_deleted(self, sender, deleted):
        if self.is_in_phase(deleted.sandbox, "deleting"):
            del self.sandboxes[deleted.sandbox]
            self.ctx.cancel_timer(("request", deleted.sandbox))


class Daemon(Component):
    """Gives each sandbox an address and a network device. It has at most one open request to the cloud."""

    durable = ("allocations", "devices", "deleted", "oldest", "number", "request", "cooldown", "version")

    def __init__(self, params):
        super().__init__(params)
        self.bug = params.bug
        self.allocations = {}  # sandbox -> address
        self.devices = {}  # sandbox -> pod
        self.deleted = []  # the sandboxes from `oldest` on for which a late Add must be ignored
        self.oldest = 0
        self.number = 0
        self.request = None
        self.cooldown = {}  # returned address -> the first version without it, or 0 until the cloud has answered
        self.version = 0  # of the newest metadata
        self.free = []
        self.interfaces = {}  # sandbox -> its packets; only for the sandboxes that were added since the daemon started

    def on_start(self):
        self.after(MAINTENANCE, "maintain")
        self.reconcile()

    # The kubelet's requests

    def forget_before(self, oldest):
        self.oldest = max(self.oldest, oldest)
        self.deleted = [number for number in self.deleted if number >= self.oldest]

    def on_add(self, sender, add):
        self.forget_before(add.oldest)
        if add.sandbox < self.oldest or add.sandbox in self.deleted:
            return
        if add.sandbox not in self.allocations:
            if not self.free:
                self.ctx.send(sender, PoolEmpty(add.sandbox))
                return
            self.allocations[add.sandbox] = self.free.pop(0)
            self.devices[add.sandbox] = add.pod
            self.interfaces[add.sandbox] = 0
        self.ctx.send(sender, Added(add.sandbox, self.allocations[add.sandbox]))

    def on_delete(self, sender, delete):
        self.forget_before(delete.oldest)
        if delete.sandbox >= self.oldest and delete.sandbox not in self.deleted:
            self.deleted.append(delete.sandbox)
        for number, pod in list(self.devices.items()):
            if pod == delete.pod if self.bug == "deletes-by-name" else number == delete.sandbox:
                del self.devices[number]
                self.ctx.note(Unplugged(number))
        is_cached = self.interfaces.pop(delete.sandbox, None) is not None
        if delete.sandbox in self.allocations and (is_cached or self.bug != "skips-uncached"):
            self.release(self.allocations.pop(delete.sandbox))
        self.ctx.send(sender, Deleted(delete.sandbox))

    def release(self, address):
        """Put `address` into the pool, or return it to the cloud at once if the pool is full."""
        if len(self.free) < MAX_FREE or self.request:
            self.free.append(address)
            return
        if self.bug != "no-cooldown":
            self.cooldown[address] = 0
        self.ask_cloud(Unassign, (address,))

    def on_packet(self, sender, packet):
        if packet.sandbox in self.interfaces:
            self.interfaces[packet.sandbox] += 1
        self.ctx.send(sender, (Served if packet.sandbox in self.devices else Unreachable)(packet.sandbox))

    # The pool

    def maintain(self):
        self.after(MAINTENANCE, "maintain")
        if self.request:
            self.ctx.send(self.only("cloud"), self.request)
        elif len(self.free) < MIN_FREE:
            self.ask_cloud(Assign, MAX_FREE - len(self.free))
        elif len(self.free) > MAX_FREE:
            self.free, surplus = self.free[:MAX_FREE], self.free[MAX_FREE:]
            self.cooldown |= dict.fromkeys(surplus, 0)
            self.ask_cloud(Unassign, tuple(surplus))

    def ask_cloud(self, kind, argument):
        self.number += 1
        self.request = kind(self.number, argument)
        self.ctx.send(self.only("cloud"), self.request)

    def is_awaited(self, reply):
        return self.request is not None and reply.number == self.number

    def on_assigned(self, sender, assigned):
        if self.is_awaited(assigned):
            self.request = None
            self.add_to_pool(assigned.addresses)

    def on_unassigned(self, sender, unassigned):
        if self.is_awaited(unassigned):
            self.request = None
            self.cooldown = {address: version or unassigned.version for address, version in self.cooldown.items()}

    def add_to_pool(self, addresses):
        self.free += [one for one in addresses if one not in self.free and one not in self.allocations.values()]

    def reconcile(self):
        self.ctx.send(self.only("metadata-service"), GetMetadata())
        self.after(RECONCILIATION, "reconcile")

    def on_metadata(self, sender, metadata):
        """Recover the free addresses that a crash has erased, but none that the daemon has returned since."""
        if self.request or metadata.version < self.version:
            return
        self.version = metadata.version
        self.cooldown = {address: version for address, version in self.cooldown.items() if version > self.version}
        self.add_to_pool([address for address in metadata.addresses if address not in self.cooldown])


class Cloud(Component):
    """Assigns the addresses of the subnet to daemons, and publishes the assignments."""

    durable = ("owners", "version", "replies")
    display = AgentDisplay(formats={"agent": "owners", "agent:": "replies"})

    def __init__(self, params):
        super().__init__(params)
        self.owners = {}  # address -> daemon
        self.version = 0
        self.replies = {}  # daemon -> the reply to its last request

    def on_start(self):
        self.after(PUBLICATION, "publish")

    def publish(self):
        self.ctx.send(self.only("metadata-service"), Publish(self.version, tuple(self.owners.items())))
        self.after(PUBLICATION, "publish")

    def is_new(self, sender, request):
        """Return whether `request` is new. Repeat the reply to the last one."""
        reply = self.replies.get(sender)
        if reply is not None and reply.number == request.number:
            self.ctx.send(sender, reply)
        return reply is None or request.number > reply.number

    def answer(self, sender, reply):
        self.replies[sender] = reply
        self.publish()
        self.ctx.send(sender, reply)

    def on_assign(self, sender, assign):
        if self.is_new(sender, assign):
            addresses = [address for address in SUBNET if address not in self.owners][: assign.count]
            self.owners |= dict.fromkeys(addresses, sender)
            self.version += 1
            self.answer(sender, Assigned(assign.number, tuple(addresses)))

    def on_unassign(self, sender, unassign):
        if self.is_new(sender, unassign):
            for address in unassign.addresses:
                if self.owners.get(address) == sender:
                    del self.owners[address]
            self.version += 1
            self.answer(sender, Unassigned(unassign.number, self.version))


class MetadataService(Component):
    """Answers from the newest assignments that it has received."""

    display = AgentDisplay(formats={"agent": "owners"})

    def __init__(self, params):
        super().__init__(params)
        self.owners = {}
        self.version = 0

    def on_publish(self, sender, publish):
        if publish.version > self.version:
            self.version, self.owners = publish.version, dict(publish.owners)

    def on_get_metadata(self, sender, request):
        addresses = [address for address, owner in self.owners.items() if owner == sender]
        self.ctx.send(sender, Metadata(self.version, tuple(addresses)))


class Gateway(Component):
    """Sends packets to the sandboxes that the API server lists as ready."""

    def __init__(self, params):
        super().__init__(params)
        self.endpoints = {}  # sandbox -> node
        self.served = 0

    def on_start(self):
        self.refresh()
        self.after(TRAFFIC, "send packet")

    def refresh(self):
        self.ctx.send(self.only("api"), GetEndpoints())
        self.after(HEARTBEAT, "refresh")

    def on_endpoints(self, sender, reply):
        self.endpoints = dict(reply.endpoints)

    def send_packet(self):
        if self.endpoints:
            sandbox = self.rng.choice(list(self.endpoints))
            self.ctx.send(self.ctx.peers("daemon")[self.endpoints[sandbox]], Packet(sandbox))
        self.after(TRAFFIC if self.endpoints else HEARTBEAT, "send packet")

    def on_served(self, sender, served):
        self.served += 1

    def on_unreachable(self, sender, unreachable):
        self.endpoints.pop(unreachable.sandbox, None)


class PodNetwork(ScaledScenario):
    """Two nodes give addresses to pods that come and go under traffic."""

    name = "pod-network"
    title = "Pod network"
    goal = "every pod is removed and its address is released"
    Params = Params
    roles = (
        Role("api", Api, 1),
        Role("kubelet{}", Kubelet, NODES),
        Role("daemon{}", Daemon, NODES),
        Role("cloud", Cloud, 1),
        Role("metadata", MetadataService, 1),
        Role("gateway", Gateway, 1),
    )
    unsafe = ("join", "leave")
    horizon = 120

    @safety(Started, Unplugged)
    def connected(self, sim, noted, memory):
        """A running sandbox has a network device."""
        for kubelet, daemon in nodes_of(sim):
            if kubelet.is_in_phase(noted.data.sandbox, "running") and noted.data.sandbox not in daemon.devices:
                return f"sandbox {noted.data.sandbox} of {kubelet.name} is running without a device"
        return ""

    @safety(Started)
    def routable(self, sim, noted, memory):
        """A sandbox starts with an address that the cloud has assigned to its node."""
        cloud, address = sim.agents[1 + 2 * NODES], noted.data.address
        daemon = sim.agents[noted.agent + NODES]
        return "" if cloud.owners.get(address) == daemon.id else f"{address} is not assigned to {daemon.name}"

    @liveness
    def all_released(self, sim):
        """After the last rollout, every sandbox is eventually deleted, and its address is released."""
        if sim.agents[0].left or sim.agents[0].pods:
            return "the rollouts have not ended"
        for kubelet, daemon in nodes_of(sim):
            if kubelet.sandboxes:
                return f"{kubelet.name} still has sandbox {min(kubelet.sandboxes)}"
            if daemon.allocations:
                return f"{daemon.name} still has an address for sandbox {min(daemon.allocations)}"
        return ""


def nodes_of(sim):
    """Return the kubelet and the daemon of each node."""
    return zip(sim.agents[1 : 1 + NODES], sim.agents[1 + NODES : 1 + 2 * NODES], strict=True)
