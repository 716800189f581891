"""Whatever a class of agents names as `durable` has to survive a crash for a reason: a run without it says so.

Each story has crashes, and needs some names. `tells` says by what it shows that one of them was lost, `name=witness`:
an invariant that is broken then, `raises` for code that raises, or what is another one than with the name: a figure,
what is `told` (notes), or what is `shown` (agents, stage, and what one selects there).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from functools import lru_cache
from typing import Any

import pytest

from engine.agent import Agent
from engine.errors import CommandError, ScenarioError
from engine.scenario import Scenario
from engine.simulation import Simulation
from engine.views.framing import Framer
from scenarios.finality import NodesThatMine, NodesThatVote
from scenarios.launch import launch
from scenarios.registry import find, names
from widgets.stage.layout import compose


@dataclass(frozen=True, eq=False)
class Story:
    """A run with crashes; for each class the durable names that it needs, with what it shows without."""

    scenario: str
    params: dict[str, Any]
    script: str
    until: float
    tells: dict[str, str]
    seed: int = 1
    plays: type[Scenario] | None = None  # where the scenario is one side of a pair, and has no name


def crashes(who: str, start: float, every: float, down: float, times: int) -> str:
    """So many crashes of agents in turn, each up again after `down` seconds."""
    agents, lines = who.split(), []
    for number in range(times):
        agent, at = agents[number % len(agents)], start + number * every
        lines += [f"at {at:.3f}s crash {agent}", f"at {at + down:.3f}s restart {agent}"]
    return "\n".join(lines)


def script(*parts: str) -> str:
    return "\n".join(parts)


LETTERS = {"agents": 4, "delivery": "exactly-once", "loss": 0.2, "retries": 20, "backoff": 1.0}
REPLICAS = {"requests": 40, "rate": 2.0, "timeout": 0.5}
CHAIN = {"miners": 4, "transactions": 0.5, "interval": 4.0, "bits": 6.0}
TASKS = {"tasks": 24, "contractors": 6, "gap": 1.0, "managers": 1, "deadline": 200.0}
POOL = {"horizon": 40.0, "retries": 10, "startup": 1.0}
HALF, REST = "c-01,c-02,c-03", "c-04,c-05,c-06"

STORIES = (
    # Letters
    Story(
        "messaging", {**LETTERS, "timeout": 2.0}, crashes("a-01 a-02 a-03 a-04", 2, 1.3, 0.8, 12), 60,
        {"Courier": "count=delivered taken=nothing-twice"},
    ),
    Story(
        "messaging", {**LETTERS, "pattern": "request"}, crashes("a-01 a-02 a-03 a-04", 2, 1.3, 0.8, 12), 110,
        {"Courier": "unconfirmed=nothing-forgotten", "Endpoint": "answers=delivered"},
    ),
    Story(
        "messaging", {**LETTERS, "pattern": "pubsub"},
        script(
            "at 1s subscribe a-01 prices/*", "at 1.2s subscribe a-01 news/*", "at 8s unsubscribe a-01 news/*",
            crashes("a-01 a-02 a-03 a-04 b-1", 2, 1.3, 0.8, 15),
        ), 60,
        {"Endpoint": "wanted=delivered changes=delivered", "Broker": "subscribers=delivered"},
    ),
    Story(
        "messaging", {**LETTERS, "pattern": "queue", "rate": 0.4},
        crashes("a-01 a-02 a-03 a-04 b-1", 2, 1.3, 0.8, 40), 150,
        {"Broker": "queue=nothing-forgotten given_out=nothing-forgotten"},
    ),
    Story(
        "messaging", {**LETTERS, "steps": True, "rate": 0.5}, crashes("aggregator", 2, 1.3, 0.5, 30), 60,
        {"Aggregator": "lines=delivered"},
    ),
    # Rumours
    Story(
        "gossip", {"agents": 8, "rumours": 3, "loss": 0.2}, crashes("a-01 a-02 a-03 a-04 a-05 a-06", 1, 0.4, 1.5, 18),
        30, {"Gossiper": "facts=coverage learned=raises"},
    ),
    Story(
        "gossip", {"agents": 8, "rumours": 2},
        script(
            "at 2s byzantine a-08 liar", "at 2s byzantine a-07 silent", "at 20s update a-02 f1 new",
            crashes("a-01 a-02 a-03 a-04 a-05 a-06", 25, 2, 1, 40),
        ), 110,
        {"Member": "view=shown reputation=shown parole=messages_per_agent turns=messages_per_agent"},
    ),
    # Votes: replicas crash one after another; all at once; while nobody hears that they want another view; after one
    # began that others have not heard of; while view after view fails
    Story(
        "pbft", {**REPLICAS, "requests": 60, "rate": 3.0, "checkpoint_interval": 5},
        crashes("r0 r1 r2 r3", 1, 1.1, 0.9, 20), 40,
        {"Replica": "sequence=every-request-is-answered snapshots=every-request-is-answered head=total-order "
                    "bank=true-answers stable=commit_latency_p95 highest_seen=resent_messages"},
    ),
    Story(
        "pbft", {**REPLICAS, "requests": 60, "rate": 3.0, "checkpoint_interval": 5, "loss": 0.1},
        crashes("*", 1, 1.3, 0.3, 12), 40,
        {"Replica": "log=every-request-is-answered executed=total-order checkpoints=state_transfers "
                    "chain=resent_messages",
         "Client": "timestamp=true-answers made=requests pending=requests backlog=requests"}, seed=2,
    ),
    Story(
        "pbft", {**REPLICAS, "requests": 12},
        script("at 0.5s crash r0", "at 0.5s partition r1 | r2 | r3 | c-1,c-2", "at 4s crash r1,r2,r3",
               "at 4.1s restart r1,r2,r3", "at 5s heal"), 40,
        {"Replica": "own_change=every-request-is-answered changes=every-request-is-answered changing=view"},
    ),
    Story(
        "pbft", REPLICAS,
        script(
            "at 0.5s crash r0", "at 0.5s partition r3 | r1,r2,c-1,c-2", "at 1s heal", "at 1s restart r0",
            "at 1.01s crash r0", "at 1.01s partition r3 | r0,r1,r2", "at 1.05s restart r0", "at 4s crash r0,r1,r2",
            "at 4.1s restart r0,r1,r2", "at 5s heal", "at 6s crash r1",
        ), 40,
        {"Replica": "view=every-request-is-answered new_view=resent_messages"},
    ),
    Story(
        "pbft", {**REPLICAS, "f": 3, "requests": 12},
        script("at 0.5s crash r0,r1,r2", crashes("r3,r4,r5,r6,r7,r8,r9", 2, 1, 0.001, 1)), 40,
        {"Replica": "attempts=commit_latency_p50"},
    ),
    Story(
        "pbft", REPLICAS, script("at 0.5s crash r0", crashes("c-1,c-2", 3, 0.9, 0.02, 15)), 40,
        {"Client": "nonce=shown answered=shown since=commit_latency_p95 view=commit_latency_p50"},
    ),
    # Blocks: honest miners; a selfish one; a cheated merchant; an eclipse; false payments; a payment that a fork has
    # left without cover
    Story(
        "pow", {**CHAIN, "loss": 0.1}, crashes("miner-1 miner-2 miner-3 miner-4", 5, 7, 3, 24), 190,
        {"HeadersFirst": "tree=height", "Relay": "arrivals=shown reorgs=shown",
         "Mining": "hashes=hashes made=revenue_share"},
    ),
    Story(
        "pow", {**CHAIN, "interval": 1.0, "transactions": 1.0},
        script(crashes("*", 5.3, 5, 0.1, 12), "at 60.25s pay miner-1 miner-2 5"), 60.5,
        {"Wallet": "outbox=paid since_height=paid"},
    ),
    Story(
        "pow", CHAIN,
        script("at 5s byzantine miner-4 selfish", "at 5s hashpower miner-4 0.45", crashes("miner-4", 10, 5, 0.5, 20)),
        120,
        {"HeadersFirst": "hidden=stale_rate public=stale_rate", "Mining": "power=height",
         "Miner": "strategy=stale_rate acting=raises"},
    ),
    Story(
        "pow", CHAIN,
        script(
            "at 5s hashpower miner-4 0.6",
            *[f"at {10 + 40 * turn}s double-spend miner-4 miner-1 2" for turn in range(4)],
            crashes("miner-1", 10.2, 2, 0.1, 80),
        ), 190,
        {"Merchant": "waits_for=double_spends_won orders=double_spends_won sales=double_spends_won "
                     "shipped=double_spends_won losses=told"},
    ),
    Story(
        "pow", CHAIN, script("at 5s eclipse miner-1 miner-4", crashes("miner-1 miner-4", 12, 4, 0.5, 20)), 100,
        {"Peer": "only=stale_rate shuns=stale_rate"},
    ),
    Story(
        "pow", {**CHAIN, "transactions": 0.0},
        script("at 5s byzantine miner-4 invalid-transactions", crashes("miner-4", 12, 4, 0.5, 10)), 60,
        {"Wallet": "pays_every=refused_transfers"},
    ),
    Story(
        "pow", {**CHAIN, "transactions": 0.0},
        script(
            "at 1s partition miner-1 | miner-2,miner-3,miner-4", "at 40s pay miner-1 miner-2 1000041", "at 40.5s heal",
            crashes("miner-1", 48, 1, 0.1, 1), *[f"at {48.2 + turn / 2}s pay miner-1 miner-3 2" for turn in range(200)],
        ), 150,
        {"Wallet": "signed=tx_confirmed"}, seed=2,
    ),
    # Tasks
    Story(
        "auction", {**TASKS, "loss": 0.1}, crashes("m-1 c-01 s-1 w-1 c-02 m-1 c-03", 2, 2.1, 1, 28), 100,
        {"Worker": "delivered=paid-for-results profit=profit worked=utilisation",
         "Manager": "tasks=every-task-ends trust=tasks_reawarded barred=tasks_reawarded finished=efficiency "
                    "uncopied=tasks_reawarded",
         "Contractor": "owed=tasks_reawarded chiefs=raises"},
    ),
    Story(
        "auction", {**TASKS, "gap": 0.6},
        script("at 0.5s crash s-1", crashes("c-*", 14, 1, 0.1, 1), "at 14.2s crash m-1", "at 14.3s restart s-1"), 100,
        {"Contractor": "paid=tasks_reawarded"},
    ),
    Story(
        "auction", {**TASKS, "gap": 0.6},
        script(
            f"at 2s partition m-1,{HALF} | s-1,w-1,{REST}", "at 6s heal",
            f"at 6s partition m-1,w-1,{HALF} | s-1,{REST}",
            crashes("w-1", 6.001, 1, 0.001, 1), "at 20s heal",
        ), 100,
        {"Witness": "promised=one-award"},
    ),
    Story(
        "auction", {**TASKS, "bids": "adaptive"},
        script("at 1s bidding c-01,c-02 shaded", "at 1s deviate c-0* 1.3", crashes("c-*", 3, 4, 0.2, 5)), 60,
        {"Contractor": "bandit=revenue_mean policy=revenue_mean factor=revenue_mean"},
    ),
    Story(
        "auction", {**TASKS, "mode": "neighbours", "loss": 0.1, "skills": 2},
        crashes("c-01 c-02 c-03 c-04 c-05 c-06", 2, 1.5, 1, 24), 100,
        {"Trader": "held=tasks_done closed=tasks_done tasks=every-task-ends answered=one-award finished=efficiency"},
    ),
    Story(
        "auction", {**TASKS, "mode": "neighbours", "skills": 2, "deadline": 60.0},
        script("at 0s byzantine c-02 silent", crashes("c-01,c-03,c-04,c-05,c-06", 2.1, 1.5, 0.1, 50)), 120,
        {"Trader": "faults=messages_per_task"},
    ),
    # A pool of workers
    Story(
        "scaling", {**POOL, "policy": "fixed", "workers": 4, "loss": 0.1},
        crashes("coordinator clients w-1", 2, 2.1, 1, 30), 300,
        {"Client": "load=raises sizes=raises arrived=none-lost pending=none-lost closed=told",
         "Dispatcher": "open=none-lost queues=all-tasks-end records=all-tasks-end paid=cost "
                       "occupancy=idle_probability",
         "Worker": "session=wait_mean finished=executions",
         "Coordinator": "accepted=none-lost"},
    ),
    Story(
        "scaling",
        {**POOL, "arrival_rate": 5.0, "max_workers": 4, "policy": "predictive", "interval": 1.0,
         "routing": "round-robin"},
        crashes("coordinator", 2, 3.1, 1, 14), 300,
        {"Dispatcher": "turn=wait_mean",
         "Manager": "wanted=scalings degraded=shed shed=none-lost came_work=cost counted=cost"},
    ),
    Story(
        "scaling", {**POOL, "horizon": 60.0, "arrival_rate": 5.0, "policy": "predictive", "interval": 1.0},
        crashes("coordinator", 6, 9, 0.1, 6), 200,
        {"Manager": "forecast=cost forecasts=shown came=cost"},
    ),
    Story(
        "scaling",
        {**POOL, "loop": "closed", "kinds": 2, "spread": 3.0, "policy": "fixed", "workers": 4, "users": 3,
         "service_rate": 0.3},
        crashes("coordinator clients w-*", 2.5, 1.3, 0.1, 30), 120,
        {"Coordinator": "client=raises"},
    ),
    Story(
        "scaling", {**POOL, "arrival_rate": 4.0},
        script("at 5s policy queue-length", crashes("coordinator", 6.5, 3, 0.5, 12)), 200,
        {"Manager": "policy=wait_mean scaler=wait_mean held=told"},
    ),
    Story(
        "scaling", {**POOL, "policy": "fixed", "workers": 8, "arrival_rate": 6.0, "routing": "random"},
        script("at 3s routing two-choices", "at 3s detector timeout", crashes("coordinator w-1", 6, 9, 0.5, 6)), 200,
        {"Dispatcher": "routing=wait_mean detector=told"},
    ),
    Story(
        "scaling", {**POOL, "arrival_rate": 5.0, "kinds": 2, "teams": 2}, crashes("w-*", 5, 7, 0.5, 6), 200,
        {"Worker": "boss=wait_mean kind=wait_mean"},
    ),
    Story(
        "scaling", {**POOL, "policy": "fixed", "workers": 4, "teams": 2, "loss": 0.3},
        crashes("lead-1,lead-2", 3, 1, 0.1, 36), 200,
        {"Lead": "delivered=executions"},
    ),
    # Replicated logs: servers crash one after another, then all at once; clients do; clients that are told what to ask
    Story(
        "raft", {"requests": 60, "rate": 4.0}, crashes("s1 s2 s3 s4 s5", 0.6, 0.5, 0.3, 24), 40,
        {"Server": "snapshot=every-request-is-answered"},
    ),
    Story(
        "raft", {"requests": 60, "rate": 4.0, "snapshot_every": 10}, crashes("s1,s2,s3,s4,s5", 1, 1.1, 0.2, 12), 40,
        {"Server": "term=election-safety log=leader-completeness"},
    ),
    Story(
        "raft", {"requests": 60, "rate": 4.0, "loss": 0.3, "check_quorum": False},
        crashes("s1,s2,s3,s4,s5", 0.35, 0.21, 0.02, 60), 60,
        {"Server": "voted_for=elections"},
    ),
    Story(
        "stores", {"requests": 60, "rate": 4.0}, crashes("c-1,c-2", 0.6, 0.7, 0.2, 20), 40,
        {"Client": "command=committed made=committed serial=linearizable seen=told since=told"}, plays=find("raft"),
    ),
    Story(
        "stores", {"requests": 60, "rate": 4.0},
        script(*(f"at 1s put c-1 k{number} {number}" for number in range(6)), crashes("c-1", 1.05, 0.7, 0.2, 10)), 40,
        {"Client": "todo=committed"}, plays=find("raft"),
    ),
    # Votes: all voters crash before they are asked, while they think, and after the result; the chair in between
    Story(
        "voting", {"delegation": 0.3}, script(crashes("role:voter", 0, 3, 0.01, 4), crashes("chair", 2, 1, 0.1, 1)), 30,
        {"Chair": "poll=raises",
         "Voter": "preference=told delegate=told proposal=told ballot=told sincere=sincere_winner informed=messages"},
    ),
    # A lieutenant is down for a moment
    Story("generals", {}, crashes("g1", 0.1, 1, 0.1, 1), 2, {"General": "campaign=all-decide"}),
    # Ballots: acceptors crash; proposers; all of them in turn; with a leader, whose mail comes twice
    Story(
        "paxos", {}, crashes("a-1,a-2,a-3,a-4,a-5", 0.5, 0.7, 0.1, 14), 60,
        {"Acceptor": "accepted=shown promised=preempted"},
    ),
    Story(
        "paxos", {}, crashes("p-1 p-2", 0.5, 0.7, 0.1, 14), 60,
        {"Learner": "chosen=told upto=all-chosen",
         "Proposer": "begun=delays_per_decision made=validity round=preempted since=raises waiting=decided"},
    ),
    Story(
        "paxos", {"variant": "fast"}, crashes("p-1 a-1,a-2 l-1 p-2 a-3,a-4", 0.3, 0.4, 0.1, 20), 60,
        {"Learner": "top=all-chosen", "Proposer": "proposed=collisions"},
    ),
    Story(
        "paxos", {"variant": "multi", "loss": 0.2}, crashes("a-1,a-2,a-3,a-4,a-5", 0.3, 0.31, 0.05, 40), 60,
        {"Acceptor": "onwards=preempted"},
    ),
    Story(
        "paxos", {"variant": "multi", "proposers": 3, "loss": 0.3},
        script("at 0s duplicate 100%", "at 0s reorder 50%", crashes("p-1 p-2 p-3", 0.5, 0.46, 0.01, 60)), 60,
        {"Learner": "places=validity"}, seed=3,
    ),
    # Hybrid consensus
    Story(
        "hybrid", {**CHAIN, "transactions": 0.0},
        script("at 0s byzantine v4 votes-twice", "at 50s byzantine v4 honest", crashes("*", 60, 20, 1, 3)), 102,
        {"Node": "statements=shown justified=shown final=shown guilty=slashable", "GadgetNode": "tally=told"},
    ),
    Story(
        "hybrid", {**CHAIN, "transactions": 0.0},
        script("at 0s byzantine v4 surrounds", crashes("*", 1, 2, 0.01, 50)), 102, {"GadgetNode": "slasher=slashable"},
    ),
    Story(
        "hybrid", {**CHAIN, "transactions": 0.0, "latency": 3.0, "relay": "direct"},
        script("at 0s crash v3,v4", crashes("v1,v2", 1, 1, 0.01, 150)), 152,
        {"GadgetNode": "voted=honest-never-slashed"}, seed=3,
    ),
    Story(
        "hybrid", {**CHAIN, "mode": "committee", "loss": 0.2}, crashes("miner-1 miner-2 miner-3", 5, 2, 0.5, 30), 90,
        {"CommitteeNode": "committee=told signers=told ledger=tx_confirmed unpaid=tx_confirmed"},
    ),
    # The payments that all sides of finality have
    Story(
        "payments", CHAIN, crashes("node-1 node-2 node-3 node-4", 5, 4, 1, 12), 90,
        {"PayingMiner": "signed_as=shown"}, plays=NodesThatMine,
    ),
    Story(
        "payments", {"requests": 0, "rate": 1.0}, crashes("c-1", 3, 4, 1, 8), 50,
        {"Client": "planned=requests asked_as=shown"}, plays=NodesThatVote,
    ),
)  # fmt: skip

UNTOLD = {
    "auction Contractor.terms": "a fence against a manager whose clock is wrong",
    "auction Manager.copies": "a receipt would have to come a whole crash late",
    "auction Worker.earned": "only for who looks into the agent",
    "stores Client.operation": "its outcome would be unknown to the judge, who allows more then",
    "scaling Dispatcher.refused": "a hello would have to come after its sender was sent away, and a crash later",
}
"""Names that no story here needs, and what they are for."""

QUICK = {
    "Courier.taken",
    "Gossiper.facts",
    "Replica.own_change",
    "Wallet.pays_every",
    "Witness.promised",
    "Coordinator.client",
}


def durable() -> dict[str, type[Agent]]:
    """All durable names of the built-in scenarios, each with the class that first names it."""
    for scenario in names():
        find(scenario)
    found = {}
    for kind in family(Agent):
        room, package, *_ = (*kind.__module__.split("."), "")
        inherited = {name for base in kind.__mro__[1:] for name in getattr(base, "durable", ())}
        if room == "scenarios" and "durable" in vars(kind):
            found |= {f"{package} {kind.__name__}.{name}": kind for name in kind.durable if name not in inherited}
    return found


def family(kind: type[Agent]) -> Iterator[type[Agent]]:
    """A class and all that are derived from it."""
    yield kind
    for derived in kind.__subclasses__():
        yield from family(derived)


DURABLE = durable()
NEEDED = {
    f"{story.scenario} {kind}.{name}": (story, witness)
    for story in STORIES
    for kind, told in story.tells.items()
    for name, witness in [one.split("=") for one in told.split()]
}


def play(story: Story) -> dict[str, Any]:
    """What comes of a story. Whatever it asks of those who have failed is refused."""
    sim = launch(story.plays or story.scenario, story.params, story.seed, story.script)
    while sim.seconds < story.until:
        try:
            sim.run(until=story.until)
        except CommandError:
            continue
    return {**{one["name"]: one["holds"] for one in sim.invariants()}, **figures(sim)}


def figures(sim: Simulation) -> dict[str, Any]:
    """What is measured, told and shown; or that code raises."""
    if sim.failures:
        return {"raises": True}
    try:
        stage = Framer(sim).stage()
        seen = [sim.scenario.detail(sim, item.key) for item in compose(stage.parts, 118, 30).items]
        rows = [sim.scenario.agent_row(sim, agent) for agent in sim.agents]
        told = [(note.agent, note.kind, note.data) for note in sim.trace.notes]
        return {"raises": False, **sim.metrics(), "told": told, "shown": (rows, stage, seen)}
    except (KeyError, ScenarioError):
        return {"raises": True}


with_all = lru_cache(maxsize=None)(play)


def without(name: str, story: Story, patch: pytest.MonkeyPatch) -> dict[str, Any]:
    """What comes of a story in which a crash loses one more attribute."""
    for kind in family(DURABLE[name]):
        patch.setattr(kind, "durable", tuple([one for one in kind.durable if one != name.rpartition(".")[2]]))
    return play(story)


def test_each_durable_name_has_a_story_that_needs_it() -> None:
    assert {*NEEDED, *UNTOLD} == {*DURABLE}
    assert not NEEDED.keys() & UNTOLD


@pytest.mark.parametrize(
    "name",
    [pytest.param(name, marks=() if name.partition(" ")[2] in QUICK else pytest.mark.slow) for name in NEEDED],
)
def test_without_a_durable_name_a_crash_shows(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    story, witness = NEEDED[name]
    usual = with_all(story)
    assert not usual["raises"]
    lost = without(name, story, monkeypatch)
    if witness == "raises":
        assert lost["raises"]
    elif isinstance(usual[witness], bool):
        assert usual[witness] and not lost[witness]
    else:
        assert lost[witness] != usual[witness]


@pytest.mark.slow
@pytest.mark.parametrize("name", UNTOLD)
def test_no_story_needs_what_is_said_to_be_untold(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    stories = [story for story in STORIES if story.scenario == name.partition(" ")[0]]
    for story in stories:
        assert without(name, story, monkeypatch) == with_all(story)
