"""The guide to the quorum scenario."""

from collections.abc import Iterator

from engine.base.plural import plural
from engine.base.viewdata.chart_guides import VIOLATION
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import names_of, nth_name
from scenarios.quorum.commentary.stories import StaleReplica, has_keys, has_values, is_get_on_its_way, tolerates_a_crash
from scenarios.quorum.queries.run import QuorumRun

LEAD_IN_TIMEOUT_S = 60
FIRST_WRITES_TIMEOUT_S = 15


def faults_to_try(sim: QuorumRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    params, nodes = sim.params, names_of(sim, "node")
    quorum = max(params.r, params.w)
    if len(nodes) < max(2, params.n):
        return
    if tolerates_a_crash(params):
        usual = nth_name(sim, "node", 3)
        node = next((name for name in (usual, *nodes) if has_keys(sim, sim.ids[name])), usual)
        yield StoryStep(
            title="Crash a node",
            command=f"crash {node}",
            effect=f"Each key keeps {params.n - 1} of {params.n} replicas, so operations still succeed.",
            causes=f"{node} crashed and wrote 5 times and unavailable = {{start.unavailable}}",
            story=StaleReplica,
            lead_in=LeadIn(has_values, FIRST_WRITES_TIMEOUT_S, "the first writes"),
            then=StoryStep(
                title=f"Restart {node}",
                command=f"restart {node}",
                effect=f"{node} receives newer versions of its keys.",
                causes=f"{node} repaired",
                lead_in=LeadIn(is_get_on_its_way, LEAD_IN_TIMEOUT_S, "a get of the stale key"),
            ),
        )
    # With `quorum` survivors, some keys lack a quorum, unless every node can serve every key.
    survivors = quorum - 1 if params.sloppy or len(nodes) == params.n else quorum
    if crashed := nodes[: len(nodes) - survivors]:
        yield FaultToTry(
            title=f"Crash {plural(len(crashed), 'node')}",
            command=f"crash {','.join(crashed)}",
            effect="Keys with too few replicas have no quorum, so operations time out.",
            causes="timed-out",
            then=FaultToTry(
                title="Restart the nodes",
                command=f"restart {','.join(crashed)}",
                effect="Every key has a quorum again.",
                stops="timed-out",
            ),
        )
    yield FaultToTry(
        title="Drop acknowledged writes",
        command=f"byzantine {','.join(nodes[:-1])} drop-writes",
        effect="A quorum loses an acknowledged write, and a get returns a stale value.",
        causes="stale-read and linearizable broken",
    )


GUIDE = Guide(
    summary=(
        "A key-value store after Amazon's Dynamo (DeCandia et al. 2007). Consistent hashing assigns each key to "
        "`n` nodes. A get waits for `r` of them, and a put or delete for `w`. The parameters move the store "
        "between strong and eventual consistency, and the history checkers report which guarantees held in the "
        "run."
    ),
    main_view=(
        "Each client has a row with its latest call, the result and its time, and the replicas that it asked. "
        "A put reads first, and then writes. Below, each key has a row with the value at each replica. A value is "
        "`stale` if a newer write replaces it. Each client numbers its own values, so `B7` is from call 7 of c2. "
        "`a, lacks b` means that the replica has `a`, but not the concurrent write `b`. "
        "A `hint` is a copy that a node keeps for another node. Select a key or a node for details.\n\n"
        "Press {stage}, {zoom} and {face} for the ring, each node's share of it, and the vector clocks, which have an "
        "entry for each client. A key's replicas are the next `n` nodes clockwise. Labels that would overlap are "
        "moved apart in the same order, and tokens have no labels if there are too many."
    ),
    symbols={
        "✓ ✗": "the call has reached its quorum, or has timed out",
        "◀": "the key that the status line follows",
        "⠤⠤ ■ ◆": "in the other view: the ring, a node's token on it, and a key",
        "● ○ ◇": "in the other view: an up-to-date version, a stale one, and a hint",
    },
    charts=(VIOLATION,),
    faults_for=faults_to_try,
)
