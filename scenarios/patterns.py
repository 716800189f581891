"""The design patterns that the built-in scenarios show. The menu's search and the manual's index both read this."""

from collections.abc import Mapping
from typing import NamedTuple


class DemoRun(NamedTuple):
    """The demo preset, with other values for `params`."""

    params: Mapping[str, str]

    @property
    def options(self) -> str:
        """The options of `swarmscope play SCENARIO` for this run."""
        return " ".join([f"-p {name}={value}" for name, value in self.params.items()])


class ExperimentRun(NamedTuple):
    """The experiment `name`, with its steps if `is_tutorial`."""

    name: str
    is_tutorial: bool

    @property
    def options(self) -> str:
        """The options of `swarmscope play SCENARIO` for this run."""
        return f"{'--tutorial' if self.is_tutorial else '--experiment'} {self.name}"


class Pattern(NamedTuple):
    """A design pattern, and a run that shows it."""

    name: str
    """The name under which users look for the pattern. If it is the scenario's name, `run` must be the demo."""
    run: DemoRun | ExperimentRun
    description: str
    """A sentence that says what to watch. As in a guide, code is in backticks, and `{ACTION}` stands for a key."""
    term: str = ""
    """The scenario's own term for the pattern, if that differs from `name`."""

    @property
    def title(self) -> str:
        """The name, followed by the scenario's own term in parentheses."""
        return f"{self.name} ({self.term})" if self.term else self.name

    def is_called(self, text: str) -> bool:
        """Return whether `text` is the pattern's whole name or term, ignoring case."""
        return text.casefold() in (self.name.casefold(), self.term.casefold())

    def command(self, scenario: str) -> str:
        """Return the shell command that shows the pattern in `scenario`."""
        return f"swarmscope play {scenario} {self.run.options}".rstrip()


def _demo(*params: str) -> DemoRun:
    """Return the demo with `params`, each as `NAME=VALUE`."""
    return DemoRun(dict([param.split("=") for param in params]))


def _tutorial(name: str) -> ExperimentRun:
    return ExperimentRun(name, is_tutorial=True)


def _experiment(name: str) -> ExperimentRun:
    return ExperimentRun(name, is_tutorial=False)


PATTERNS: dict[str, tuple[Pattern, ...]] = {
    "messaging": (
        Pattern("direct messaging", _demo(), "Each message goes to one endpoint."),
        Pattern("acknowledgments", _tutorial("two-generals"), "A lost ack looks like a lost message.", "acks"),
        Pattern("correlation ids", _demo("pattern=request"), "A response carries the id of its request."),
        Pattern("time to live", _demo("ttl=1s", "loss=0.4"), "A message without an ack expires after a second.", "TTL"),
        Pattern("publish/subscribe", _demo("pattern=pubsub"), "A broker delivers to a topic's subscribers.", "pub/sub"),
        Pattern(
            "dynamic subscription",
            _demo("pattern=pubsub"),
            "After `:subscribe a-02 prices/*`, a-02 also receives the prices. `unsubscribe` cancels that.",
        ),
        Pattern("broadcast", _demo("pattern=broadcast"), "Each message goes to all other endpoints."),
        Pattern("request/response", _demo("pattern=request"), "A requester retries until it has the response."),
        Pattern(
            "message routing", _demo("steps=yes"), "A router picks a translator for each line of an order.", "router"
        ),
        Pattern(
            "message transformation", _demo("steps=yes"), "A translator rewrites “2 tea” as “tea x2”.", "translator"
        ),
        Pattern("message batching", _demo("batch=5", "rate=50"), "One transmission carries up to five messages."),
        Pattern("connection pooling", _demo("pool=2"), "An endpoint keeps two connections open, and reuses them."),
        Pattern(
            "caching",
            _demo("pattern=request", "cache=16"),
            "An endpoint answers repeated requests from its cache.",
            "response cache",
        ),
        Pattern(
            "retries",
            _tutorial("at-least-once"),
            "A sender retransmits until it gets an ack.",
            "at-least-once delivery",
        ),
        Pattern(
            "at-most-once delivery",
            _demo("delivery=at-most-once", "loss=0.3"),
            "A sender never retransmits, so a lost message stays lost.",
        ),
        Pattern("exactly-once delivery", _tutorial("exactly-once"), "A receiver does not process a duplicate again."),
    ),
    "gossip": (
        Pattern("gossip", _demo(), "Agents exchange updates with random peers."),
        Pattern(
            "epidemic spreading",
            _demo("protocol=rumour"),
            "An agent spreads an update until it loses interest.",
            "rumour mongering",
        ),
        Pattern("reputation", _tutorial("silent"), "Agents avoid peers that do not answer.", "trust"),
        Pattern(
            "reputation sharing",
            _experiment("warnings"),
            "Agents warn each other that a-05 is silent. The status line shows how many avoid it.",
        ),
        Pattern(
            "knowledge merging",
            _tutorial("two-truths"),
            "All agents resolve conflicting updates by the same rule.",
            "anti-entropy",
        ),
        Pattern("network topologies", _demo("topology=ring"), "An update spreads only along the links of a ring."),
        Pattern("star topology", _demo("topology=star"), "Every update passes through the hub, a-01."),
        Pattern("tree topology", _demo("topology=tree"), "An update spreads only between parents and their children."),
        Pattern(
            "hybrid topology",
            _demo("topology=hybrid"),
            "An update spreads within a cluster, and along the ring of cluster heads.",
        ),
        Pattern(
            "network discovery",
            _tutorial("newcomers"),
            "New agents greet their neighbours, and their advertisements spread.",
        ),
    ),
    "auction": (
        Pattern(
            "market-based task allocation", _demo(), "A manager awards each task to the best bidder.", "Contract Net"
        ),
        Pattern("bidding", _tutorial("honesty"), "A truthful bid pays best in a second-price auction."),
        Pattern("adaptive bids", _tutorial("learning"), "Bidders learn which margin pays."),
        Pattern(
            "self-organization",
            _tutorial("neighbours"),
            "With `mode=neighbours`, agents pass on tasks without a manager.",
            "trading with neighbours",
        ),
    ),
    "pow": (
        Pattern("proof of work", _demo(), "Miners search for nonces with SHA-256."),
        Pattern(
            "difficulty adjustment", _tutorial("retarget"), "The difficulty follows the hash power.", "retargeting"
        ),
        Pattern("fork resolution", _tutorial("fork"), "The next block decides a fork.", "reorg"),
        Pattern(
            "longest chain",
            _tutorial("partition"),
            "After a partition, the branch with less work is reverted.",
            "most work",
        ),
        Pattern(
            "double spending",
            _tutorial("majority"),
            "A miner with most of the hash power pays a merchant, and then reverts the payment.",
        ),
        Pattern(
            "chain synchronization",
            _tutorial("catch-up"),
            "A restarted miner fetches headers, and then blocks.",
            "catching up",
        ),
        Pattern(
            "transaction validation",
            _demo("transactions=2"),
            "After `:byzantine miner-1 invalid-transactions`, its peers reject its transactions. "
            "Press {story} for their reasons.",
        ),
    ),
    "pbft": (
        Pattern("Byzantine fault tolerance", _tutorial("one-liar"), "Three replicas outvote a Byzantine one."),
        Pattern("view changes", _tutorial("crash"), "The backups replace a crashed primary."),
        Pattern(
            "state recovery", _tutorial("behind"), "A restarted replica fetches a stable checkpoint.", "state transfer"
        ),
    ),
    "scaling": (
        Pattern("dynamic scaling", _demo(), "The pool grows during a spike, and shrinks after it.", "autoscaling"),
        Pattern("load balancing", _tutorial("choices"), "A task joins the shorter of two random queues.", "routing"),
        Pattern(
            "capacity-based routing",
            _demo("routing=weighted", "spread=3"),
            "A faster worker gets more tasks.",
            "weighted routing",
        ),
        Pattern(
            "predictive load balancing",
            _demo("routing=predictive", "spread=4", "policy=fixed", "workers=4", "arrivals=poisson", "arrival_rate=7"),
            "Each task goes to the worker that is predicted to finish it first. The Events pane shows why.",
            "predictive routing",
        ),
        Pattern("predictive scaling", _tutorial("wave"), "A forecast starts workers before the load rises."),
        Pattern(
            "adaptive routing",
            _demo(
                "routing=adaptive",
                "policy=fixed",
                "workers=4",
                "arrivals=poisson",
                "arrival_rate=30",
                "service_rate=12",
            ),
            "The router compares five routing rules, and favours the best.",
        ),
        Pattern(
            "health checks",
            _tutorial("killed"),
            "A worker whose heartbeats stop is suspected, and then replaced.",
            "heartbeats",
        ),
        Pattern(
            "retry storm", _tutorial("retries"), "Clients retry every task that times out, which doubles the load."
        ),
        Pattern(
            "metastable failure", _tutorial("retries"), "Retries keep the pool overloaded after a partition heals."
        ),
        Pattern("load shedding", _experiment("overload"), "A full pool rejects the tasks of low priority."),
        Pattern(
            "graceful degradation",
            _experiment("overload"),
            "An overloaded pool sheds some tasks, and keeps serving those of high priority.",
        ),
    ),
    "raft": (
        Pattern("Raft", _demo(), "A leader replicates its log to a majority."),
        Pattern("leader election", _tutorial("leader"), "The followers elect a new leader after a crash."),
    ),
    "paxos": (Pattern("Paxos", _demo(), "A majority of acceptors chooses a value in two phases."),),
    "generals": (Pattern("Byzantine generals", _demo(), "Loyal lieutenants outvote a traitor."),),
    "voting": (
        Pattern(
            "majority voting",
            _demo("rule=simple"),
            "A motion needs more than half of the votes cast.",
            "simple majority",
        ),
        Pattern("quorum voting", _tutorial("quorum"), "A poll with too few votes has no result."),
        Pattern(
            "preference aggregation",
            _tutorial("rules"),
            "Three rules elect three winners from the same rankings.",
            "voting rules",
        ),
    ),
    "hybrid": (Pattern("hybrid consensus", _demo(), "Validators finalize the blocks that miners produce."),),
    "finality": (
        Pattern("finality", _demo(), "A PBFT commit is final at once, while a mined block waits for confirmations."),
    ),
    "workflow": (
        Pattern("workflow orchestration", _demo(), "An orchestrator runs the tasks of each order on workers."),
        Pattern(
            "task dependencies", _demo(), "A state starts when the states before it have ended.", "state transitions"
        ),
        Pattern(
            "checkpoints",
            _tutorial("replay"),
            "The history saves each task's result, so a restart repeats no finished task.",
            "durable history",
        ),
        Pattern(
            "consensus checkpoints",
            _tutorial("quorum"),
            "An execution continues only after a quorum has approved it.",
            "approval",
        ),
        Pattern(
            "dynamic workflow adaptation", _tutorial("redefine"), "The definition changes while executions are running."
        ),
        Pattern("saga", _experiment("saga"), "After a step fails, the earlier steps are compensated."),
        Pattern("recovery by replay", _tutorial("replay"), "A restarted orchestrator replays its history."),
        Pattern(
            "event sourcing", _tutorial("replay"), "The state of an execution follows from its events.", "event history"
        ),
        Pattern(
            "workflow definition language",
            _demo("definition=map-reduce"),
            "Click a state to see its fields. `definition` names a built-in workflow or your own file.",
            "Amazon States Language",
        ),
    ),
    "streams": (
        Pattern("orchestrator-worker", _demo(), "An orchestrator produces commands, and consumers process them."),
        Pattern(
            "key-based partitioning",
            _demo(),
            "The hash of a record's key selects its partition. Each `:produce alice` goes to the same one.",
        ),
        Pattern(
            "consumer groups", _tutorial("rebalance"), "The group divides its partitions again when a consumer joins."
        ),
        Pattern("offsets", _tutorial("replay"), "A group commits its position in each partition."),
        Pattern("schema evolution", _tutorial("schema-evolution"), "A registry rejects an incompatible schema."),
        Pattern("log replay", _tutorial("replay"), "The group processes all retained records again.", "seek"),
    ),
    "hierarchy": (
        Pattern("hierarchical teams", _demo(), "Each lead directs a team, and reports to the root."),
        Pattern(
            "task decomposition",
            _tutorial("amdahl"),
            "The root splits a job, and leads divide their parts.",
            "splitting a job",
        ),
    ),
    "delegation": (
        Pattern(
            "central coordinator",
            _tutorial("outage"),
            "While the central scheduler is down, its workers wait. A hierarchy's teams keep working.",
            "central scheduler",
        ),
    ),
    "scheduling": (
        Pattern("task scheduling", _demo(), "A scheduler assigns tasks by deadline and capability."),
        Pattern(
            "optimal assignment",
            _demo("policy=optimal", "workload=assignment"),
            "The scheduler solves the assignment problem for each batch.",
        ),
        Pattern(
            "work stealing",
            _demo("policy=work-stealing", "speeds=4,1,1,1"),
            "An idle worker takes a task from the queue of another.",
        ),
        Pattern("rebalancing", _tutorial("straggler"), "The scheduler moves a task away from a slow worker."),
        Pattern(
            "cost optimization",
            _demo("objective=cost"),
            "A task goes to the cheapest worker that meets its deadline.",
            "cost objective",
        ),
    ),
    "negotiation": (
        Pattern("resource negotiation", _demo(), "An owner grants a request, queues it or makes a counter-offer."),
    ),
    "market": (
        Pattern("bids and asks", _tutorial("priority"), "Orders trade by price, and then by time.", "order book"),
        Pattern("market maker", _tutorial("maker-crash"), "One agent matches all orders, so trading stops without it."),
        Pattern("solver agents", _tutorial("jury"), "A majority of solvers is correct more often than one.", "solvers"),
    ),
    "blackboard": (Pattern("blackboard", _demo(), "Knowledge sources build on each other's entries."),),
    "crdt": (
        Pattern("CRDTs", _demo(), "Replicas merge concurrent updates, and converge."),
        Pattern(
            "vector clocks", _experiment("causal-order"), "A replica holds an operation until it has the earlier ones."
        ),
        Pattern(
            "shared memory",
            _demo("type=lww-register"),
            "Each replica writes its own copy, and the copies converge.",
            "replicated state",
        ),
    ),
    "quorum": (
        Pattern(
            "consistency models",
            _tutorial("overlap"),
            "Checkers test linearizability, read-your-writes and monotonic reads.",
            "consistency guarantees",
        ),
        Pattern("eventual consistency", _tutorial("stale-read"), "A read is stale until the replicas converge."),
    ),
    "knowledge": (
        Pattern("knowledge graph", _demo(), "Agents gossip the facts of one graph."),
        Pattern(
            "dependency tracking",
            _tutorial("dependencies"),
            "An agent finds the tasks that would fail if another agent did.",
        ),
        Pattern(
            "inference", _tutorial("inference"), "Agents derive facts, and withdraw them when a premise is retracted."
        ),
        Pattern(
            "capability matching",
            _tutorial("discovery"),
            "A task needs the skill of joining, and a welder qualifies.",
            "capability discovery",
        ),
    ),
    "membership": (
        Pattern(
            "split-brain protection",
            _experiment("minority"),
            "The three members without a majority detect that, and stop serving. The Agents pane shows their state.",
            "static quorum",
        ),
        Pattern(
            "predictive failure detection",
            _tutorial("drain"),
            "A member whose replies get slower drains before it crashes.",
        ),
        Pattern(
            "service discovery", _tutorial("drain"), "Clients call only the healthy members that advertise a service."
        ),
        Pattern(
            "failure detection",
            _tutorial("crash"),
            "A failed probe leads to a suspicion, and then to a declared death.",
        ),
        Pattern(
            "partition detection",
            _experiment("partition"),
            "Members cannot tell a partition from crashes, and declare the other side dead. "
            "The findings ({findings}) report the partition.",
        ),
    ),
    "security": (
        Pattern("encryption", _tutorial("eavesdrop"), "Without encryption, the broker reads every task."),
        Pattern(
            "authentication",
            _tutorial("man-in-the-middle"),
            "Without certificates, the broker impersonates both sides.",
            "signatures and certificates",
        ),
        Pattern("access control", _tutorial("stolen-key"), "A nurse's token permits reads, but no deletes."),
        Pattern("audit trail", _tutorial("audit"), "An auditor detects a rewritten entry.", "audit log"),
        Pattern(
            "secure multi-party computation",
            _tutorial("secret-sum"),
            "Parties add their numbers without revealing them.",
            "MPC",
        ),
    ),
    "interop": (
        Pattern("MCP", _tutorial("four-protocols"), "A remote agent calls a tool.", "Model Context Protocol"),
        Pattern("A2A", _tutorial("four-protocols"), "The client reads an agent card, and sends a task.", "Agent2Agent"),
        Pattern(
            "ACP",
            _tutorial("four-protocols"),
            "An agent that speaks only ACP handles a task.",
            "Agent Communication Protocol",
        ),
        Pattern(
            "ANP",
            _tutorial("tampering"),
            "The client verifies an agent's signed description.",
            "Agent Network Protocol",
        ),
    ),
}
"""The patterns of each scenario, by the scenario's name."""
