"""Tutorials for the quorum scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

THREE_REPLICAS = {"nodes": 3, "clients": 2, "rate": 0.0}

OVERLAP = (
    Step(
        goal="crash a replica",
        text="Three nodes hold every key. A read needs 2 replies, and a write needs 2 acks. Crash n3.",
        command="crash n3",
        when="n3 crashed",
        seen="n1 and n2 are still a quorum.",
    ),
    Step(
        goal="write a value",
        text="Make c1 put milk in the cart.",
        command="put c1 cart milk",
        when="wrote or timed-out",
        ask=Question("Does the put succeed?", {"yes": "writes = 1", "no": "writes = 0"}),
        seen="n1 and n2 acknowledged the write. n3 has missed it.",
    ),
    Step(
        goal="swap the crashed node",
        text="Restart n3 and crash n1, so that only one running node has the value.",
        command="restart n3\ncrash n1",
        when="n1 crashed",
        seen="The only possible read quorum is now n2 and the stale n3.",
    ),
    Step(
        goal="read the value",
        text="Make c2 get the cart.",
        command="get c2 cart",
        when="got",
        ask=Question("What does c2 get?", {"milk": "stale_reads = 0", "not found": "stale_reads > 0"}),
        seen="With r + w > n, the two quorums share a node: n2. Read repair has also copied the value to n3.",
    ),
    Step(
        goal="crash a second node",
        text="Crash n2 too, and get the cart again.",
        command="crash n2\nget c2 cart",
        when="got or timed-out",
        ask=Question("Does the get succeed?", {"yes": "unavailable = 0", "no": "unavailable > 0"}),
        seen="n3 has the value, but one reply is not a quorum. The store gives up availability to stay consistent.",
    ),
)
STALE_READ = (
    Step(
        goal="split the store",
        text="Here r = w = 1, so one replica is enough for any operation. Cut off c1 and n1.",
        command="partition c1,n1 | *",
        when="partition",
        seen="Each client can still reach at least one replica.",
    ),
    Step(
        goal="write on one side",
        text="Make c1 put milk in the cart.",
        command="put c1 cart milk",
        when="wrote or timed-out",
        ask=Question("Does the put succeed?", {"yes": "writes = 1", "no": "writes = 0"}),
        seen="The ack of n1 was enough. n2 and n3 are stale.",
    ),
    Step(
        goal="read on the other side",
        text="Make c2 get the cart.",
        command="get c2 cart",
        when="got",
        ask=Question("What does c2 get?", {"milk": "stale_reads = 0", "not found": "stale_reads > 0"}),
        seen="The get missed an acknowledged write, so the checker reports that the history is not linearizable.",
    ),
    Step(
        goal="heal the network",
        text="Heal the partition, and wait for anti-entropy.",
        command="heal",
        when="divergent = 0",
        seen="The nodes compared Merkle trees and copied the key. After {took} they agree: eventual consistency.",
    ),
)
SLOPPY = (
    Step(
        goal="split the ring",
        text="The cart has 3 replicas among 5 nodes, and quorums are sloppy. Cut off c1 with n1 and n2.",
        command="partition c1,n1,n2 | *",
        when="partition",
        seen="Only one side can have 2 of the 3 replicas.",
    ),
    Step(
        goal="write milk and eggs",
        text="Make c1 put milk in the cart, and c2 eggs. Each put needs 2 acks.",
        command="put c1 cart milk\nput c2 cart eggs",
        when="time > 8s",
        ask=Question("How many puts succeed?", {"one": "writes = 1", "both": "writes = 2"}),
        seen="Other nodes stood in for the unreachable replicas. Each keeps its copy with a hint.",
    ),
    Step(
        goal="heal the partition",
        text="Heal the partition.",
        command="heal",
        when="handoffs > 0 and divergent = 0",
        ask=Question("Which values do the replicas keep?", {"both": "siblings > 0", "the later one": "siblings = 0"}),
        seen="Neither vector clock descends from the other, so the replicas keep both values as siblings.",
    ),
    Step(
        goal="write once more",
        text="Only the application knows how to merge carts. Make c1 put both items.",
        command="put c1 cart milk+eggs",
        when="wrote and divergent = 0",
        seen="The put read both siblings first, so its vector clock descends from both and replaces them.",
    ),
)
RESURRECTION = (
    Step(
        goal="store a value",
        text="Make c1 put milk in the cart.",
        command="put c1 cart milk",
        when="wrote and divergent = 0",
        seen="All three replicas have the value.",
    ),
    Step(
        goal="delete it without n3",
        text="Crash n3, and then make c1 delete the cart.",
        command="crash n3\ndelete c1 cart",
        when="wrote",
        seen="n1 and n2 replaced the value by a tombstone, shown as “deleted”. n3 still has milk on its disk.",
    ),
    Step(
        goal="the grace period ends",
        text="A tombstone takes space, so a node keeps it only for the grace period, here 4s.",
        when="purged 2 times",
        seen="n1 and n2 have purged the tombstone. No node has a record of the delete now.",
    ),
    Step(
        goal="restart n3",
        text="Restart n3. Anti-entropy will compare it with the other replicas.",
        command="restart n3",
        when="divergent = 0 and repaired > 0",
        ask=Question("What is in the cart afterwards?", {"nothing": "resurrected = 0", "milk": "resurrected > 0"}),
        figure="resurrected",
        seen="The old value looked like a missed write, so it was copied back. Repair must finish within grace.",
    ),
)

EXPERIMENTS = (
    Experiment(
        name="overlap",
        title="Quorums that overlap",
        watch="With r + w > n, a read finds the last write although a replica missed it. Without a quorum, it fails.",
        params={**THREE_REPLICAS, "anti_entropy": 0.0},
        script="at 0.5s crash n3\nat 1s put c1 cart milk\nat 2s restart n3\nat 2s crash n1\nat 3s get c2 cart\n"
        "at 4s crash n2\nat 4s get c2 cart",
        strict=True,
        steps=OVERLAP,
        then="The tutorial “stale-read” makes the opposite choice.",
    ),
    Experiment(
        name="stale-read",
        title="Eventual consistency",
        watch="With r = w = 1, both sides of a partition stay available. A read is stale until the replicas converge.",
        params={**THREE_REPLICAS, "r": 1, "w": 1},
        script="at 0.5s partition c1,n1 | *\nat 1s put c1 cart milk\nat 2s get c2 cart\nat 4s heal",
        strict=True,
        steps=STALE_READ,
        then="Run the preset “staleness” to compare the share of stale reads with its formula.",
    ),
    Experiment(
        name="sloppy",
        title="A sloppy quorum",
        watch="Sloppy quorums accept writes on both sides of a partition. After the handoff, the values are siblings.",
        params={"sloppy": True, "clients": 2, "rate": 0.0},
        script="at 0.5s partition c1,n1,n2 | *\nat 1s put c1 cart milk\nat 1s put c2 cart eggs\nat 8s heal\n"
        "at 14s put c1 cart milk+eggs",
        strict=True,
        steps=SLOPPY,
        then="With sloppy=no, one of the two puts fails, and there are no siblings.",
    ),
    Experiment(
        name="resurrection",
        title="A delete and its tombstone",
        watch="A replica misses a delete and returns after the tombstone is purged. Repair spreads its old value.",
        params={**THREE_REPLICAS, "grace": 4.0},
        script="at 0.5s put c1 cart milk\nat 2s crash n3\nat 2s delete c1 cart\nat 9s restart n3",
        strict=True,
        steps=RESURRECTION,
        then="With grace=60, the tombstone outlasts the outage, and n3 learns of the delete.",
    ),
)
