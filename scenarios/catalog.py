"""The one list of the built-in scenarios. The registry, the menu, the course and `list` read it, and import none."""

from typing import NamedTuple


class CatalogChapter(NamedTuple):
    """A sequence of a scenario's tutorials in the course."""

    position: int
    """The course is sorted by this number. The gaps leave room for new chapters."""
    title: str
    tutorials: tuple[str, ...]


class CatalogItem(NamedTuple):
    """The declaration of a built-in scenario."""

    name: str
    class_name: str
    """The scenario's class in `scenarios/<name>/scenario.py`."""
    title: str
    family: str
    citation: str
    """The scenario's first source, as author and year."""
    summary: str
    """At most 76 characters, which is one line at 80 columns."""
    question: str
    description: str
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
        question="How can a sender be sure that a message has arrived?",
        description=(
            "Delivery guarantees over an unreliable network: what retries cost, why they cause duplicates, and why a "
            "sender can never be sure that its message arrived. Choose direct messages, request/response, "
            "publish/subscribe, broadcast or a work queue. Then drop messages and crash agents to test each guarantee."
        ),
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
        question="Why does an update reach all agents so quickly?",
        description=(
            "Epidemic dissemination without a coordinator. Each agent exchanges updates with a few random peers, so "
            "coverage grows exponentially despite crashes and message loss. Compare push with pull and anti-entropy "
            "with rumour mongering, or partition the network and watch it converge after the heal."
        ),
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
        question="How do tasks reach the cheapest contractors when costs are private?",
        description=(
            "Task allocation when only contractors know their own costs. A manager announces tasks, contractors bid, "
            "and the best bid wins a lease. See why second-price auctions reward truthful bids, crash a winner or the "
            "manager, make a contractor default, or let neighbours trade tasks without a manager."
        ),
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
        question="Who decides an election: the voters, or the rule?",
        description=(
            "Group decisions by voting. A chair collects ballots until a deadline, and counts them if they reach a "
            "quorum. The main view counts the same ballots under several rules. The winner depends on the rule, on the "
            "other candidates and on strategic voters. Ties are broken alphabetically, and a tie between yes and no "
            "rejects the motion."
        ),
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
        question="How can a majority agree on a value when any agent may fail?",
        description=(
            "Acceptors choose one value per slot and never another, although messages are delayed and any agent may "
            "crash. A proposer first collects promises, which reveal any value that may already be chosen, and only "
            "then proposes. Watch proposers duel, give them a leader, change the quorums, or skip phase 1 with Fast "
            "Paxos."
        ),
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
        question="How many generals does it take to agree when some of them lie?",
        description=(
            "A commander orders attack or retreat, and the loyal lieutenants must agree although any general may be a "
            "traitor. The lieutenants relay the orders that they receive. With oral messages, 3m + 1 generals tolerate "
            "m traitors; with signed messages, any number of generals does. Traitors can violate an invariant only "
            "beyond these bounds."
        ),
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
        question="How do nodes that do not trust each other agree on one ledger?",
        description=(
            "Nakamoto consensus, as in Bitcoin: blocks are expensive to mine and cheap to verify, and every node "
            "follows the branch with the most work. Watch forks resolve, partition the network to cause a deep reorg, "
            "try a double spend, or let a selfish miner earn more than its share."
        ),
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
        question="How do replicas agree on an order when some of them are Byzantine?",
        description=(
            "State machine replication that tolerates f Byzantine replicas out of 3f+1. Each request passes through "
            "the pre-prepare, prepare and commit phases, and any two quorums share a correct replica. Crash the "
            "primary to see a view change, make it equivocate, or exceed f faults to break agreement."
        ),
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
        question="How do servers agree on one log when any of them may crash?",
        description=(
            "Servers keep identical copies of a log, although any of them may crash. They elect a leader by majority "
            "vote, and only a server that has every committed entry can win. The leader commits an entry once a "
            "majority has stored it. Crash or partition the leader to see a new term begin."
        ),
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
        question="Can a chain stay available and still offer finality?",
        description=(
            "Proof of work with finality: validators vote on checkpoints (Casper FFG), or recent miners form a PBFT "
            "committee. Stall finality while the chain grows, watch a 51% miner fail to revert finalized blocks, or "
            "finalize conflicting checkpoints and see which validators are slashable."
        ),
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
        question="During a partition, is it better to continue or to wait?",
        description=(
            "Availability versus consistency, with the same nodes, payments and faults under three protocols. During a "
            "partition, proof of work keeps mining on both sides and later reverts one branch. PBFT stalls without a "
            "quorum but never reverts. The hybrid keeps mining, and settles only what two thirds of the stake "
            "finalize."
        ),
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
        question="Why do new workers arrive only after the spike is over?",
        description=(
            "An autoscaler sizes a worker pool for a load that it cannot know in advance. See how far the queue grows "
            "while new workers start, why a pool at 95% utilization responds slowly, and why sampling two queues "
            "instead of one keeps them short. Crash workers to see their tasks retried, or slow one down, which is "
            "much harder to detect."
        ),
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
        question="Which task should run next, and on which worker?",
        description=(
            "A scheduler assigns tasks to workers by capability, priority and deadline. Compare seven policies on the "
            "same tasks, from rate-monotonic scheduling of periodic jobs to HEFT on a task graph. Crash a worker or "
            "slow it down, and the scheduler moves its tasks to the others."
        ),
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
        question="How much faster is a job when a tree of teams divides it?",
        description=(
            "A root splits a job into tasks, leads pass them down to their teams, and the results are combined on the "
            "way up. Wide trees wait for their leads and deep trees for the network, and the serial part limits them "
            "all. Crash a lead, and its team replaces it without losing any work."
        ),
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
        question="Should one scheduler decide everything, or delegate to teams?",
        description=(
            "Nine workers run the same tasks twice: under one scheduler that assigns each task when a worker is free, "
            "and under a hierarchy that hands out whole batches. The scheduler balances the load better. The hierarchy "
            "needs fewer messages at the top, and keeps working through network delays and an outage of its root."
        ),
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
        question="How do agents share scarce resources without waiting for each other forever?",
        description=(
            "Processes request resources from their owners, which grant, deny or make a counter-offer. A process that "
            "holds one resource while it waits for another can deadlock: the banker's algorithm avoids that, and edge "
            "chasing detects it and aborts a victim. Leases free what a dead holder had."
        ),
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
        question="How well does a market allocate goods if its traders quote at random?",
        description=(
            "Traders publish orders to a bids topic and an asks topic. A market maker matches them by price-time "
            "priority and publishes the trades. No trader knows another's value or cost, yet most of the possible "
            "surplus is realized. In solvers mode, agents answer questions instead, and an aggregator takes their "
            "majority."
        ),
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
        question="How do specialists solve a problem together without talking to each other?",
        description=(
            "Knowledge sources cooperate only through a shared board. Each entry names its author and the entries that "
            "support it. A controller picks the source with the best offer, and retracting an entry retracts all that "
            "rests on it. The sources solve a Sudoku, or identify a hypothesis from noisy evidence."
        ),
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
        question="How does a group know which of its members are alive?",
        description=(
            "Members detect each other's failures by probes or heartbeats, and spread suspicions and refutations by "
            "gossip. They advertise services, and clients route only to instances that are healthy. A member whose "
            "replies slow down drains before it fails."
        ),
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
        question="How does a workflow survive the crash of every machine that runs it?",
        description=(
            "An orchestrator runs workflows in the Amazon States Language on a pool of workers, and writes every event "
            "to a history. Crash a worker to see its task retried without a second effect, crash the orchestrator to "
            "see it recover by replay, and let a step fail to see a saga undo the earlier ones."
        ),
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
        question="How do workers share a replicated log without losing or repeating work?",
        description=(
            "An orchestrator writes keyed commands to a partitioned log, which brokers replicate. Workers form a "
            "consumer group that divides the partitions, processes the commands and writes results to a second topic. "
            "Add or crash a consumer to see a rebalance, or partition a broker to see what an acknowledgement "
            "guarantees."
        ),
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
        question="What do agents know together that none of them knew alone?",
        description=(
            "Agents gossip facts, each with its source and confidence, into a shared knowledge graph. Every agent "
            "infers new facts by forward chaining, withdraws them when a premise is retracted, and resolves "
            "contradictions by its trust in the sources. The graph tells who can do a task, and what would fail with "
            "an agent."
        ),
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
        question="How do replicas agree on a value without coordinating their updates?",
        description=(
            "Replicas of a counter, a set, a register or a text accept updates without coordination, even while "
            "partitioned. The data type merges concurrent updates by a fixed rule, so replicas that have the same "
            "updates have the same value. They exchange whole states, deltas or operations."
        ),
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
        question="What does a replicated store give up to stay available?",
        description=(
            "A Dynamo-style store keeps each key on n nodes of a hash ring. A read waits for r of them and a write for "
            "w. Overlapping quorums give strong consistency. Smaller or sloppy ones stay available under more faults, "
            "and rely on read repair, hinted handoff and anti-entropy to converge."
        ),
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
        question="Which defence stops which attack, when the network cannot be trusted?",
        description=(
            "Clients send tasks to workers through a broker that a simulated adversary controls. Encryption, "
            "signatures, replay protection and access control each stop an attack, and a Merkle log records every "
            "decision. With mode=mpc, parties compute a sum and a vote without revealing their inputs."
        ),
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
        question="How do agents from different frameworks work together, and what does a retry do to their tools?",
        description=(
            "Agents from different frameworks cooperate. A client discovers them by A2A agent cards and signed ANP "
            "descriptions, and delegates tasks over A2A. They call tools over MCP, and an adapter reaches a legacy ACP "
            "agent. When a reply is lost, only deduplication keeps the retry from running a tool twice."
        ),
        tags=("agent card", "tool call", "idempotency key", "JSON-RPC"),
        menu_position=210,
        chapters=(CatalogChapter(180, "Agent protocols", ("four-protocols", "runs-twice", "idempotency-key")),),
    ),
)
"""The built-in scenarios, in the order of `swarmscope list`."""


def title_of(name: str) -> str:
    """Return the title of the built-in scenario `name`."""
    return _item(name).title


def introduction_of(name: str) -> tuple[str, str, str, str, str]:
    """Return the name, title, family, question and description that the class of a built-in scenario declares."""
    item = _item(name)
    return item.name, item.title, item.family, item.question, item.description


def _item(name: str) -> CatalogItem:
    return next(item for item in CATALOG if item.name == name)
