"""The one list of the built-in scenarios. The registry, the menu and the course read it, without importing any."""

from __future__ import annotations

from typing import NamedTuple


class CatalogChapter(NamedTuple):
    """A sequence of a scenario's tutorials in the course."""

    position: int
    """The course is sorted by this number. The gaps leave room for new chapters."""
    title: str
    tutorials: tuple[str, ...]


class CatalogItem(NamedTuple):
    """The declaration of a built-in scenario. `name`, `title` and `family` equal those of the scenario's class."""

    name: str
    class_name: str
    """The scenario's class in `scenarios/<name>/scenario.py`."""
    title: str
    family: str
    citation: str
    """The scenario's first source, as author and year."""
    summary: str
    """At most 76 characters, which is one line at 80 columns."""
    tags: tuple[str, ...]
    """Words that the menu's search finds, besides the scenario's entries in `scenarios.patterns`."""
    menu_position: int
    """The menu is sorted by this number, and then grouped by family.

    At 80×24, each of the three columns holds two consecutive sections, so this order also decides the list's height.
    """
    chapters: tuple[CatalogChapter, ...]


FEATURED = ("gossip", "auction", "pow", "pbft", "scaling")
"""The scenarios on keys 1 to 5. The menu lists the others by family."""

CATALOG = (
    CatalogItem(
        name="messaging",
        class_name="Messaging",
        title="Messaging",
        family="Messaging",
        citation="Hohpe and Woolf 2003",
        summary="Acks, retries and deduplication deliver messages over a lossy network.",
        tags=("at-least-once", "exactly-once", "broker", "work queue"),
        menu_position=180,
        chapters=(CatalogChapter(10, "Message delivery", ("two-generals", "at-least-once", "broker-crash")),),
    ),
    CatalogItem(
        name="gossip",
        class_name="Gossip",
        title="Gossip",
        family="Messaging",
        citation="Demers et al. 1987",
        summary="Agents exchange updates with random peers until every agent has them.",
        tags=("epidemic", "rumour", "rumor", "broadcast", "eventual consistency"),
        menu_position=190,
        chapters=(
            CatalogChapter(5, "First steps", ("first",)),
            CatalogChapter(20, "Partitions and joins", ("partition", "newcomers")),
            CatalogChapter(30, "Gossip protocols", ("last", "cold", "two-truths")),
        ),
    ),
    CatalogItem(
        name="auction",
        class_name="Auction",
        title="Auction",
        family="Scheduling",
        citation="Smith 1980",
        summary="A manager announces tasks, contractors bid, and the best bid wins a lease.",
        tags=("task allocation", "Vickrey", "market", "failover"),
        menu_position=90,
        chapters=(CatalogChapter(100, "Auctions and leases", ("honesty", "winners-crash", "two-managers")),),
    ),
    CatalogItem(
        name="voting",
        class_name="Voting",
        title="Voting",
        family="Consensus",
        citation="Zwicker 2016",
        summary="The same ballots elect different winners under different voting rules.",
        tags=("social choice", "election", "quorum", "Condorcet", "Borda", "delegation"),
        menu_position=50,
        chapters=(CatalogChapter(200, "Voting rules", ("quorum", "rules", "paradox", "strategy", "clones", "liquid")),),
    ),
    CatalogItem(
        name="paxos",
        class_name="Paxos",
        title="Paxos",
        family="Consensus",
        citation="Lamport 1998",
        summary="Proposers and acceptors choose one value in two phases, despite crashes.",
        tags=("quorum", "ballots", "crash fault tolerance"),
        menu_position=20,
        chapters=(CatalogChapter(220, "Paxos", ("two-phases", "late", "duel", "leader", "unsafe")),),
    ),
    CatalogItem(
        name="generals",
        class_name="Generals",
        title="Byzantine generals",
        family="Consensus",
        citation="Lamport et al. 1982",
        summary="Loyal generals agree to attack or retreat while traitors send false orders.",
        tags=("Byzantine fault tolerance", "BFT", "oral messages", "signatures"),
        menu_position=40,
        chapters=(CatalogChapter(230, "Byzantine generals", ("four", "three", "by-hand", "seven", "signed")),),
    ),
    CatalogItem(
        name="pow",
        class_name="ProofOfWork",
        title="Proof of work",
        family="Blockchain",
        citation="Nakamoto 2008",
        summary="Miners extend the chain with the most work. Delays and partitions fork it.",
        tags=("Bitcoin", "consensus", "mining", "forks", "double spend"),
        menu_position=60,
        chapters=(CatalogChapter(250, "Proof of work", ("fork", "confirmations", "majority")),),
    ),
    CatalogItem(
        name="pbft",
        class_name="Pbft",
        title="PBFT",
        family="Consensus",
        citation="Castro and Liskov 1999",
        summary="3f + 1 replicas agree on the order of requests, despite f Byzantine faults.",
        tags=("state machine replication", "view change", "quorum"),
        menu_position=30,
        chapters=(CatalogChapter(240, "PBFT", ("crash", "one-liar", "one-too-many")),),
    ),
    CatalogItem(
        name="raft",
        class_name="Raft",
        title="Raft",
        family="Consensus",
        citation="Ongaro and Ousterhout 2014",
        summary="Servers elect a leader, which replicates a log to a majority.",
        tags=("log replication", "quorum", "crash fault tolerance"),
        menu_position=10,
        chapters=(CatalogChapter(210, "Raft", ("leader", "split", "minority", "figure-8")),),
    ),
    CatalogItem(
        name="hybrid",
        class_name="Hybrid",
        title="Hybrid consensus",
        family="Blockchain",
        citation="Buterin and Griffith 2017",
        summary="Miners produce blocks, and validators vote to finalize checkpoints.",
        tags=("Casper FFG", "Ethereum", "proof of stake", "finality", "slashing", "committee"),
        menu_position=70,
        chapters=(CatalogChapter(260, "Hybrid consensus", ("silent", "majority", "accountable", "committee")),),
    ),
    CatalogItem(
        name="finality",
        class_name="Finality",
        title="Finality",
        family="Blockchain",
        citation="",
        summary="Proof of work, PBFT and hybrid consensus face the same faults, side by side.",
        tags=("CAP theorem", "availability", "consistency", "partition", "comparison"),
        menu_position=80,
        chapters=(CatalogChapter(270, "Finality", ("cut", "minority")),),
    ),
    CatalogItem(
        name="scaling",
        class_name="Scaling",
        title="Dynamic scaling",
        family="Scheduling",
        citation="Kubernetes HPA",
        summary="An autoscaler adds and removes workers to follow a changing load.",
        tags=("queue", "failure detector"),
        menu_position=100,
        chapters=(CatalogChapter(40, "Failures and scaling", ("suspicion", "killed", "startup")),),
    ),
    CatalogItem(
        name="scheduling",
        class_name="Scheduling",
        title="Task scheduling",
        family="Scheduling",
        citation="Liu and Layland 1973",
        summary="A scheduler assigns tasks by capability, priority and deadline.",
        tags=("Gantt chart", "EDF", "rate-monotonic", "HEFT", "work stealing", "real-time", "assignment problem"),
        menu_position=110,
        chapters=(CatalogChapter(110, "Task scheduling", ("deadlines", "straggler", "stealing")),),
    ),
    CatalogItem(
        name="hierarchy",
        class_name="Hierarchy",
        title="Hierarchy",
        family="Scheduling",
        citation="Amdahl 1967",
        summary="A root splits a job, leads delegate it, and results are combined upwards.",
        tags=("tree", "delegation", "teams", "speedup", "span of control", "failover"),
        menu_position=120,
        chapters=(CatalogChapter(120, "Hierarchies", ("amdahl", "failover", "slow-lead")),),
    ),
    CatalogItem(
        name="delegation",
        class_name="Delegation",
        title="Central or delegated",
        family="Scheduling",
        citation="",
        summary="A central scheduler and a hierarchy run the same tasks, side by side.",
        tags=("comparison", "scheduler", "hierarchy", "single point of failure"),
        menu_position=130,
        chapters=(CatalogChapter(130, "Central or delegated", ("crash", "outage", "latency")),),
    ),
    CatalogItem(
        name="negotiation",
        class_name="Negotiation",
        title="Resource negotiation",
        family="Scheduling",
        citation="Dijkstra 1965",
        summary="Processes lease resources from their owners, and avoid or break deadlocks.",
        tags=("deadlock", "dining philosophers", "banker's algorithm", "max-min fairness", "bargaining", "leases"),
        menu_position=140,
        chapters=(CatalogChapter(140, "Deadlocks", ("deadlock", "edge-chasing", "banker")),),
    ),
    CatalogItem(
        name="market",
        class_name="Market",
        title="Market",
        family="Scheduling",
        citation="Gode and Sunder 1993",
        summary="Traders publish bids and asks, and a market maker matches them.",
        tags=("double auction", "zero-intelligence", "spoofing", "pub/sub", "jury theorem"),
        menu_position=150,
        chapters=(CatalogChapter(150, "Markets", ("priority", "zero-intelligence", "spoofing")),),
    ),
    CatalogItem(
        name="blackboard",
        class_name="BlackboardSystem",
        title="Blackboard",
        family="Scheduling",
        citation="Erman et al. 1980",
        summary="Knowledge sources solve a problem together through a shared board.",
        tags=("Hearsay-II", "Sudoku", "truth maintenance", "backtracking", "sensor fusion", "pub/sub"),
        menu_position=160,
        chapters=(CatalogChapter(160, "Blackboards", ("specialists", "retraction", "evidence")),),
    ),
    CatalogItem(
        name="membership",
        class_name="Membership",
        title="Membership",
        family="Shared state",
        citation="Das et al. 2002",
        summary="Members detect failures, and clients route only to healthy services.",
        tags=("SWIM", "Lifeguard", "failure detector", "heartbeats", "phi accrual", "draining"),
        menu_position=250,
        chapters=(CatalogChapter(50, "Failure detection", ("crash", "refutation", "overloaded", "lifeguard")),),
    ),
    CatalogItem(
        name="workflow",
        class_name="Workflow",
        title="Workflow orchestration",
        family="Scheduling",
        citation="Amazon States Language",
        summary="An orchestrator runs state machines on workers, and recovers by replay.",
        tags=("Step Functions", "ASL", "saga", "durable execution", "idempotency", "approval"),
        menu_position=170,
        chapters=(CatalogChapter(170, "Workflows", ("worker-crash", "replay", "saga")),),
    ),
    CatalogItem(
        name="streams",
        class_name="Streams",
        title="Partitioned streams",
        family="Messaging",
        citation="Kreps et al. 2011",
        summary="A consumer group shares the partitions of a replicated log, as in Kafka.",
        tags=("Kafka", "consumer group", "rebalance", "schema registry", "Avro", "dead letter"),
        menu_position=200,
        chapters=(CatalogChapter(90, "Partitioned streams", ("rebalance", "cooperative", "unclean-election")),),
    ),
    CatalogItem(
        name="knowledge",
        class_name="Knowledge",
        title="Knowledge graph",
        family="Shared state",
        citation="W3C 2012",
        summary="Agents gossip facts, infer new ones, and resolve contradictions by trust.",
        tags=("RDF", "OWL", "Turtle", "ontology", "forward chaining", "dependencies"),
        menu_position=260,
        chapters=(CatalogChapter(80, "Knowledge graphs", ("inference", "trust", "discovery")),),
    ),
    CatalogItem(
        name="crdt",
        class_name="Crdt",
        title="CRDTs",
        family="Shared state",
        citation="Shapiro et al. 2011",
        summary="Replicas accept updates without coordination, and merge them to one value.",
        tags=("eventual consistency", "OR-Set", "RGA", "last writer wins", "causal broadcast"),
        menu_position=230,
        chapters=(CatalogChapter(60, "CRDTs", ("add-wins", "remove-wins", "lost-update", "multi-value", "text")),),
    ),
    CatalogItem(
        name="quorum",
        class_name="QuorumStore",
        title="Quorum replication",
        family="Shared state",
        citation="DeCandia et al. 2007",
        summary="A Dynamo-style store trades consistency for availability with n, r and w.",
        tags=("Dynamo", "consistent hashing", "hinted handoff", "read repair", "tombstones"),
        menu_position=240,
        chapters=(CatalogChapter(70, "Quorum replication", ("overlap", "stale-read", "sloppy", "resurrection")),),
    ),
    CatalogItem(
        name="security",
        class_name="Security",
        title="Security",
        family="Messaging",
        citation="Perrin 2018",
        summary="An adversary reads, replays and forges tasks, and four defences stop it.",
        tags=("Noise", "signatures", "macaroons", "Merkle", "Shamir", "compliance"),
        menu_position=220,
        chapters=(
            CatalogChapter(190, "Security", ("eavesdrop", "man-in-the-middle", "replay", "stolen-key", "audit")),
        ),
    ),
    CatalogItem(
        name="interop",
        class_name="Interop",
        title="Agent protocols",
        family="Messaging",
        citation="",
        summary="Agents from different frameworks cooperate over A2A, MCP, ANP and ACP.",
        tags=("agent card", "tool call", "idempotency key", "JSON-RPC"),
        menu_position=210,
        chapters=(CatalogChapter(180, "Agent protocols", ("four-protocols", "runs-twice", "idempotency-key")),),
    ),
)
"""The built-in scenarios, in the order of `swarmscope list`."""


def title_of(name: str) -> str:
    """Return the title of the built-in scenario `name`."""
    return next(item.title for item in CATALOG if item.name == name)
