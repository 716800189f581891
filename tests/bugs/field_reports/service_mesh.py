"""A control plane configures proxies, in the style of Envoy's incremental xDS.

Each release of a service has its own cluster. The control plane polls a store for the current release, and moves each
proxy to it in three acknowledged updates: add the cluster, set the route, and remove the other clusters. A new cluster
is warming until the proxy has fetched its endpoints. Each proxy subscribes over a connection, which delivers in order.
It checks the connection with pings and replaces it when it fails. Only the store keeps the configuration on disk.
"""

from dataclasses import dataclass
from typing import Annotated, Literal

from swarmscope import Agent, Message, Note, Role, dispatch_timer, liveness, param, safety
from tests.bugs.field_reports.connections import Client, Packet, Server
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

POLL = 2  # seconds
Bugs = Literal["none", "serves-unsynced", "route-overtakes", "version-restarts", "ignores-held", "unknown-cluster"]


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.05
    proxies: Annotated[int, param("number of proxies", low=1, high=9)] = 2
    releases: Annotated[int, param("number of releases", low=1, high=1000)] = 3
    bug: Annotated[Bugs, param("the bug")] = "none"


class GetConfig(Message):
    pass


class Config(Message):
    revision: int
    cluster: str


class Subscribe(Packet):
    version: int
    clusters: tuple[str, ...]
    route: str | None


class AddCluster(Packet):
    cluster: str


class GetEndpoints(Packet):
    cluster: str


class Endpoints(Packet):
    cluster: str
    addresses: tuple[str, ...]


class SetRoute(Packet):
    cluster: str


class RemoveClusters(Packet):
    clusters: tuple[str, ...]
    version: int


class Ack(Packet):
    pass


class Released(Note):
    cluster: str
    event_text = "{who} released {cluster}."


class Reconfigured(Note):
    route: str | None
    clusters: tuple[str, ...]
    event_text = "{who} has the route {route} and the clusters {clusters}."


class Store(Agent):
    durable = ("revision",)

    def __init__(self, params):
        self.releases, self.interval = params.releases, params.scaled(6)
        self.revision = 1

    def on_start(self):
        if self.revision < self.releases:
            self.ctx.set_timer("release", self.interval + self.rng.below(self.interval // 2))

    def on_timer(self, name):
        self.revision += 1
        self.ctx.note(Released(f"v{self.revision}"))
        self.on_start()

    def on_request(self, sender, message, request):
        self.ctx.reply(request, Config(self.revision, f"v{self.revision}"))


@dataclass
class Subscription:
    """The configuration that the control plane has sent to one proxy."""

    version: int
    clusters: list[str]
    route: str | None
    unacknowledged: int = 0


class ControlPlane(Server):
    def __init__(self, params):
        super().__init__(params)
        self.bug, self.interval = params.bug, params.scaled(POLL)
        self.revision, self.version, self.cluster = 0, 0, None
        self.subscriptions = {}

    def on_start(self):
        self.on_timer("poll")

    def on_timer(self, name):
        self.ctx.request(self.ctx.peers("store")[0], GetConfig(), timeout=self.interval, retries=0)
        self.ctx.set_timer("poll", self.interval)

    def on_reply(self, correlation, sender, config):
        if config.revision <= self.revision:
            return
        self.revision, self.cluster = config.revision, config.cluster
        self.version = self.version + 1 if self.bug == "version-restarts" else config.revision
        for proxy, subscription in self.subscriptions.items():
            if subscription.unacknowledged and self.bug == "route-overtakes":
                self.set_route(proxy)
            self.update(proxy)

    def on_connect(self, sender, connect):
        if self.cluster or self.bug == "serves-unsynced":
            super().on_connect(sender, connect)
            self.subscriptions.pop(sender, None)

    def on_subscribe(self, sender, subscribe):
        clusters = [] if self.bug == "ignores-held" else list(subscribe.clusters)
        self.subscriptions[sender] = Subscription(subscribe.version, clusters, subscribe.route)
        self.update(sender)

    def on_ack(self, sender, ack):
        self.subscriptions[sender].unacknowledged -= 1
        self.update(sender)

    def on_get_endpoints(self, sender, request):
        if request.cluster == self.cluster:
            self.send(sender, Endpoints(request.cluster, (f"{request.cluster}-a", f"{request.cluster}-b")))
        elif self.bug != "unknown-cluster":
            self.send(sender, Endpoints(request.cluster, ()))

    def update(self, proxy):
        subscription = self.subscriptions[proxy]
        if subscription.unacknowledged or subscription.version == self.version:
            return
        if self.cluster and self.cluster not in subscription.clusters:
            subscription.clusters.append(self.cluster)
            self.push(proxy, AddCluster(self.cluster))
        elif self.cluster and subscription.route != self.cluster:
            self.set_route(proxy)
        else:
            others = tuple(cluster for cluster in subscription.clusters if cluster != self.cluster)
            subscription.clusters = [cluster for cluster in subscription.clusters if cluster not in others]
            subscription.version = self.version
            self.push(proxy, RemoveClusters(others, self.version))

    def set_route(self, proxy):
        self.subscriptions[proxy].route = self.cluster
        self.push(proxy, SetRoute(self.cluster))

    def push(self, proxy, update):
        self.subscriptions[proxy].unacknowledged += 1
        self.send(proxy, update)


class Proxy(Client):
    server_role = "control-plane"
    on_timer = dispatch_timer

    def __init__(self, params):
        super().__init__(params)
        self.version, self.route = 0, None
        self.clusters = {}  # the addresses of each cluster that has finished warming
        self.warming = None
        self.is_subscribed = False

    def on_connected(self, sender, connected):
        super().on_connected(sender, connected)
        self.is_subscribed = False
        if self.warming:
            self.send(GetEndpoints(self.warming))
        else:
            self.subscribe()

    def subscribe(self):
        self.is_subscribed = True
        self.send(Subscribe(self.version, tuple(self.clusters), self.route))

    def on_add_cluster(self, sender, update):
        self.warming = update.cluster
        self.send(GetEndpoints(update.cluster))

    def on_endpoints(self, sender, endpoints):
        self.clusters[endpoints.cluster], self.warming = endpoints.addresses, None
        if self.is_subscribed:
            self.acknowledge()
        else:
            self.subscribe()

    def on_set_route(self, sender, update):
        self.route = update.cluster
        self.acknowledge()

    def on_remove_clusters(self, sender, update):
        for cluster in update.clusters:
            del self.clusters[cluster]
        self.version = update.version
        self.acknowledge()

    def acknowledge(self):
        self.ctx.note(Reconfigured(self.route, tuple(self.clusters)))
        self.send(Ack())


class ServiceMesh(ScaledScenario):
    """A control plane moves proxies from each release of a service to the next, without interrupting their traffic."""

    name = "service-mesh"
    title = "Service mesh"
    goal = "every proxy has the last release"
    Params = Params
    roles = (Role("store", Store, 1), Role("control", ControlPlane, 1), Role("p{}", Proxy, "proxies"))
    unsafe = ("join", "leave")
    horizon = 300

    @safety(Reconfigured)
    def route_has_cluster(self, sim, noted, memory):
        """A proxy routes only to a cluster that it has."""
        route = noted.data.route
        if route and route not in noted.data.clusters:
            return f"{sim.names[noted.agent]} routes to {route}, but does not have that cluster"
        return ""

    @liveness
    def converged(self, sim):
        """Every proxy eventually routes to the last release, and has no other cluster."""
        last = f"v{self.params.releases}"
        for proxy in sim.agents[2:]:
            if proxy.route != last:
                return f"{proxy.name} does not route to {last}"
            if others := [cluster for cluster in proxy.clusters if cluster != last]:
                return f"{proxy.name} still has {others[0]}"
        return ""
