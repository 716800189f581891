"""Experiments and tutorials for the CRDT scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

DELIVERED = "eventual-delivery holds"

_REMOVE_AND_ADD = """\
at 0s add r1 milk
at 1s partition r1 | r2,r3
at 2s remove r1 milk
at 2s add r2 milk
at 4s heal"""
_IS_MILK_KEPT = Question("Is milk in the merged set?", {"yes": 'value = "{milk}"', "no": 'value = "{}"'})

_SHARE_MILK = Step(
    goal="add an element",
    text="Add milk to the shopping list at r1.",
    command="add r1 milk",
    when=DELIVERED,
    seen="r1 applied the update at once and sent its state later. Every replica now has milk.",
)
_ISOLATE_R1 = Step(
    goal="partition the replicas",
    text="Cut r1 off from the others. Both sides will still accept updates.",
    command="partition r1 | r2,r3",
    when="partition",
    seen="Updates on different sides are now concurrent: neither can observe the other.",
)
_REMOVE_MILK = Step(
    goal="remove the element",
    text="Remove milk at r1.",
    command="remove r1 milk",
    when="updated",
    seen="r1 has an empty set. The others still have milk, and are marked ≠.",
)
_ADD_MILK_AGAIN = Step(
    goal="add it again",
    text="Add milk again at r2, which has not seen the remove.",
    command="add r2 milk",
    when="r3 merged",
    seen="r1 and r2 have each made an update that the other lacks. These two updates conflict.",
)

_TWO_WRITES = """\
at 0s partition r1 | r2,r3
at 1s set r1 red
at 2s set r2 blue
at 4s heal"""
_WRITE_RED = Step(
    goal="write on one side",
    text="Set the register to red at r1.",
    command="set r1 red",
    when="updated",
    seen="Only r1 has the value red.",
)
_WRITE_BLUE = Step(
    goal="write on the other side",
    text="Set the register to blue at r2.",
    command="set r2 blue",
    when="r3 merged",
    seen="Both writes have succeeded, and neither has observed the other.",
)


def _heal(ask: Question, seen: str) -> Step:
    return Step(
        goal="merge",
        text="Heal the network, so that the replicas merge.",
        command="heal",
        ask=ask,
        when=DELIVERED,
        seen=seen,
    )


ADD_WINS = Experiment(
    name="add-wins",
    title="Add and remove in an OR-Set",
    watch=(
        "All replicas have milk. During a partition, r1 removes it while r2 adds it again. The remove deletes only the "
        "tag that r1 has observed, so milk stays in the set."
    ),
    params={"rate": 0},
    script=_REMOVE_AND_ADD,
    strict=True,
    steps=(
        _SHARE_MILK,
        _ISOLATE_R1,
        _REMOVE_MILK,
        _ADD_MILK_AGAIN,
        _heal(_IS_MILK_KEPT, "Each add has a unique tag. r1 removed the first tag, but had not observed the second."),
    ),
    then="The tutorial remove-wins makes the same updates to a 2p-set.",
)

REMOVE_WINS = Experiment(
    name="remove-wins",
    title="Add and remove in a 2P-Set",
    watch=(
        "All replicas have milk. During a partition, r1 removes it while r2 adds it again. The remove leaves a "
        "permanent tombstone, so the add is lost."
    ),
    params={"type": "2p-set", "rate": 0},
    script=_REMOVE_AND_ADD,
    strict=True,
    steps=(
        _SHARE_MILK,
        _ISOLATE_R1,
        _REMOVE_MILK,
        _ADD_MILK_AGAIN,
        _heal(
            _IS_MILK_KEPT, "The tombstone of milk cancels every add of it. The replicas agree, but r2's add is lost."
        ),
    ),
    then="Add milk once more. It does not come back.",
)

LOST_UPDATE = Experiment(
    name="lost-update",
    title="Two writes to an LWW register",
    watch=(
        "During a partition, r1 and r2 write different values to a last-writer-wins register. The replicas converge "
        "on the write with the greater timestamp, and the other write is lost."
    ),
    params={"type": "lww-register", "rate": 0},
    script=_TWO_WRITES,
    strict=True,
    steps=(
        _ISOLATE_R1,
        _WRITE_RED,
        _WRITE_BLUE,
        _heal(
            Question(
                "Which value remains?", {"red": "value = red", "blue": "value = blue", "both": "lost_updates = 0"}
            ),
            "The greater timestamp wins, and the replica id breaks a tie. The write of red is lost without an error.",
        ),
    ),
    then="The tutorial multi-value keeps both writes.",
)

MULTI_VALUE = Experiment(
    name="multi-value",
    title="Two writes to an MV register",
    watch=(
        "During a partition, r1 and r2 write different values to a multi-value register. It keeps both, until a write "
        "that has observed them replaces them."
    ),
    params={"type": "mv-register", "rate": 0},
    script=f"{_TWO_WRITES}\nat 6s set r3 purple",
    strict=True,
    steps=(
        _ISOLATE_R1,
        _WRITE_RED,
        _WRITE_BLUE,
        _heal(
            Question(
                "Which value remains?", {"red": "value = red", "blue": "value = blue", "both": 'value = "{blue, red}"'}
            ),
            "A read returns both values, and the application must choose.",
        ),
        Step(
            goal="write once more",
            text="Set the register to purple at r3, which has both values.",
            command="set r3 purple",
            when=DELIVERED,
            seen="This write has observed both values, so it replaces both. No update is lost.",
        ),
    ),
    then="Select the conflict in the main view to see the vector clocks of its two updates.",
)

TEXT = Experiment(
    name="text",
    title="Two replicas edit one text",
    watch=(
        "During a partition, r1 types ab and r2 types xy at the start of an empty text. Each character follows its "
        "predecessor, and the greater id goes first, so all replicas get xyab."
    ),
    params={"type": "rga", "sync": "op", "rate": 0},
    script="at 0s partition r1 | r2,r3\nat 1s insert r1 0 ab\nat 2s insert r2 0 xy\nat 4s heal\nat 6s delete r3 1 2",
    strict=True,
    steps=(
        _ISOLATE_R1,
        Step(
            goal="type on one side",
            text="Insert ab at the start of r1's text.",
            command="insert r1 0 ab",
            when="updated",
            seen="Each character has an id, made of a Lamport timestamp and its replica, and names its predecessor.",
        ),
        Step(
            goal="type on the other side",
            text="Insert xy at the start of r2's text.",
            command="insert r2 0 xy",
            when="r3 merged",
            seen="Both a and x follow the start of the text, and both have the timestamp 1.",
        ),
        _heal(
            Question(
                "What is the merged text?", {"xyab": "value = xyab", "abxy": "value = abxy", "axby": "value = axby"}
            ),
            "The id of x is greater, because r2 follows r1. y stays with its predecessor x, so the words do not mix.",
        ),
        Step(
            goal="delete characters",
            text="Delete the two characters in the middle at r3.",
            command="delete r3 1 2",
            when=DELIVERED,
            seen="The text is {value}. Both characters stay as tombstones, which a concurrent insert may follow.",
            figure="metadata_bytes",
        ),
    ),
    then="The experiment causal-order shows operations that wait for their predecessors.",
)

CAUSAL_ORDER = Experiment(
    name="causal-order",
    title="Operations wait for their predecessors",
    watch=(
        "Messages from r1 to r3 are slow. r2 removes the element that r1 has added, and the remove reaches r3 first. "
        "r3 holds it back until it has the add."
    ),
    params={"sync": "op", "rate": 0, "interval": 30.0},
    script="at 0s latency 3s r1 > r3\nat 1s add r1 milk\nat 2s remove r2 milk",
)

PARTITION = Experiment(
    name="partition",
    title="Updates during a partition",
    watch=(
        "Four replicas of a shopping list are partitioned from 3 s to 9 s. Both sides keep accepting updates and "
        "diverge. After the network heals, they merge their deltas and converge."
    ),
    params={"sync": "delta", "replicas": 4, "rate": 3.0},
    script="at 3s partition r1,r2 | r3,r4\nat 9s heal",
)

EXPERIMENTS = (ADD_WINS, REMOVE_WINS, LOST_UPDATE, MULTI_VALUE, TEXT, CAUSAL_ORDER, PARTITION)
