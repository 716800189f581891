"""Paxos: safety and progress under faults, quorums, misbehaviours and views."""

from random import Random

import pytest

from engine.base.errors import CommandError, ParameterError
from engine.base.viewdata.main_view import Polls
from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.paxos.commentary.headlines import headlines
from scenarios.paxos.protocol.acceptor import Acceptor
from scenarios.paxos.protocol.learner import Learner
from scenarios.paxos.protocol.proposer import LEADING, PREPARING, Proposer
from scenarios.paxos.scenario import Paxos
from scenarios.paxos.screen import CHOSEN, agent_row, ballot_table
from swarmscope import simulate
from tests.support.invariants import violated


@pytest.mark.parametrize("variant", ["basic", "multi", "flexible", "fast"])
@pytest.mark.parametrize("seed", range(3))
def test_all_values_are_chosen_and_learned_despite_loss_and_crashes(variant: str, seed: int) -> None:
    rng = Random(seed)
    script = []
    for agent in ("p-1", "a-1", "a-2", "a-4", "l-1"):
        time = rng.uniform(0.2, 2.0)
        script += [f"at {time:.3f}s crash {agent}", f"at {time + rng.uniform(0.1, 2.0):.3f}s restart {agent}"]
    sim = launch("paxos", {"variant": variant, "loss": 0.1, "rate": 4.0}, seed, "\n".join(script))
    sim.finish()
    assert sim.over == "every value is chosen and learned"
    assert not violated(sim, "safety") and not sim.failures
    assert sim.metrics()["decided"] >= 20


def test_a_late_proposer_proposes_the_chosen_value() -> None:
    cut = "at 0s partition p-1,a-*,l-1 > p-2\nat 2s heal"
    sim = launch("paxos", {"requests": 2}, 1, cut)
    sim.finish()
    proposer = sim.agents[1]
    assert isinstance(proposer, Proposer)
    assert [proposer.chosen[slot].text for slot in (1, 2)] == ["p-1.1", "p-2.1"]
    assert [note.data.value for note in sim.trace.notes if note.kind == "proposes" and note.agent == 1] == [
        "p-1.1",
        "p-2.1",
    ]


@pytest.mark.integration
def test_backoff_ends_a_duel() -> None:
    rounds = []
    for backoff in (0.0, 0.2):
        sim = launch("paxos", {"proposers": 4, "rate": 5.0, "backoff": backoff}, 3)
        sim.finish()
        rounds.append(sim.metrics()["rounds_per_decision"])
    assert rounds[0] > 3 * rounds[1]


def test_a_proposer_takes_over_from_a_crashed_leader() -> None:
    sim = launch("paxos", {"variant": "multi", "requests": 0}, 2, "at 2s crash leader")
    sim.run(until=1.9)
    assert [proposer.name for proposer in sim.alive(Proposer) if proposer.phase == LEADING] == ["p-1"]
    before = sim.metrics()["decided"]
    sim.run(until=8.0)
    assert [proposer.name for proposer in sim.alive(Proposer) if proposer.phase == LEADING] == ["p-2"]
    assert sim.metrics()["decided"] > before
    assert not violated(sim, "safety")


def test_a_leaders_failed_proposal_leaves_no_gap() -> None:
    params = {"acceptors": 3, "proposers": 3, "requests": 9, "rate": 5.0, "variant": "multi"}
    sim = launch("paxos", params, 1, "at 500ms crash role:acceptor\nat 1s restart *")
    sim.finish()
    assert sim.over == "every value is chosen and learned"


def test_fast_paxos_recovers_from_collisions() -> None:
    sim = launch("paxos", {"variant": "fast", "proposers": 3, "rate": 5.0, "requests": 60}, 1)
    sim.finish()
    result = sim.metrics()
    assert result["collisions"] > 0 and result["decided"] == 60
    assert not violated(sim, "safety")


# --- quorums --------------------------------------------------------------------------------------


@pytest.mark.parametrize(("q1", "q2"), [(q1, q2) for q2 in range(1, 6) for q1 in range(1, 6) if q1 + q2 in (4, 5, 6)])
def test_quorums_are_safe_if_and_only_if_they_intersect(q1: int, q2: int) -> None:
    """The network heals when q2 acceptors have chosen the leader's value, and its rival lacks one promise."""
    overrides = {"variant": "flexible", "q1": q1, "q2": q2, "unsafe": True, "requests": 0, "rate": 0.001}
    sim = launch("paxos", {**overrides, "latency_model": "constant"}, 1)
    sim.run(until=1.0)
    side = ",".join(["p-1", "l-1", *[f"a-{number}" for number in range(1, q2 + 1)]])
    sim.apply(f"partition {side} | *" if q2 < 5 else f"partition {side} | p-2")
    sim.apply("propose p-1 tea")
    sim.apply("propose p-2 milk")
    rival = sim.agents[1]
    assert isinstance(rival, Proposer)
    while not (rival.phase == PREPARING and len(rival.promises) == q1 - 1) and sim.seconds < 20:
        sim.step()
    sim.apply("heal")
    sim.run(until=30.0)
    assert violated(sim, "safety") == ([] if q1 + q2 > 5 else ["agreement"])


@pytest.mark.parametrize(
    ("params", "words"),
    [
        ({"q1": 2, "q2": 3}, "q1=2 and q2=3 of 5 acceptors need not intersect"),
        ({"variant": "fast", "qf": 3}, "q1=3 and qf=3 of 5 acceptors are too few for fast ballots"),
        ({"q2": 9}, "q2 is 9, but there are only 5 acceptors"),
    ],
)
def test_unsafe_quorums_are_rejected_by_default(params: dict[str, object], words: str) -> None:
    with pytest.raises(ParameterError, match=words):
        launch("paxos", params, 1)


# --- misbehaviour ---------------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize(
    ("agent", "mode"), [("a-1", "forgetful"), ("a-1", "lax"), ("a-1", "secretive"), ("p-1", "stubborn")]
)
def test_each_misbehaviour_violates_its_declared_invariant(agent: str, mode: str) -> None:
    params = {"acceptors": 3, "proposers": 3, "requests": 12, "rate": 5.0, "loss": 0.2}
    declared = next(fault for fault in Paxos.misbehaviours if fault.name == mode).breaks
    result = set()
    for seed in range(60):
        sim = launch("paxos", params, seed, f"at 0s byzantine {agent} {mode}")
        sim.finish()
        result.update(violated(sim, "safety"))
        if result:
            break
    assert result == set(declared or ())


# --- views ----------------------------------------------------------------------------------------


def test_events_name_the_proposer_of_a_ballot_so_that_equal_rounds_differ() -> None:
    sim = launch("paxos", {"latency_model": "constant"}, 1, "propose p-1 tea\npropose p-2 milk", record=True)
    sim.run(until=1.0)
    text = "\n".join(line.text for line in Framer(sim).event_lines())
    assert "p-2 sends prepare with ballot 1:p-2 for slot 1" in text
    assert "p-1 is preempted by p-2 and abandons ballot 1:p-1" in text


def test_the_main_view_has_a_row_and_an_outcome_for_each_ballot() -> None:
    sim = launch("paxos", {"proposers": 1, "latency_model": "constant", "requests": 2}, 1)
    sim.run(until=5.0)
    view = next(part for part in Framer(sim).main_view().parts if isinstance(part, Polls))
    assert view.voters == tuple([agent.name for agent in sim.agents if isinstance(agent, Acceptor)])
    assert [(poll.group, poll.name, poll.votes, poll.words) for poll in view.polls] == [
        ("slot 1", "1:p-1", bytes([4] * 5), "“p-1.1” chosen"),
        ("slot 2", "2:p-1", bytes([4] * 5), "“p-1.2” chosen"),
    ]


def test_the_main_view_marks_a_second_chosen_value() -> None:
    params = {"acceptors": 3, "proposers": 3, "requests": 12, "rate": 5.0, "loss": 0.2}
    sim = launch("paxos", params, 0, "at 0s byzantine p-1 stubborn")
    sim.run(until=1.75)
    view = next(part for part in Framer(sim).main_view().parts if isinstance(part, Polls))
    chosen = [(poll.words, poll.tone) for poll in view.polls if CHOSEN in poll.votes]
    assert chosen[-2:] == [("“p-2.1” chosen", "good"), ("! “p-1.1” too", "bad")]
    assert [note.data.value for note in sim.trace.notes if note.kind == "proposes"][-1] == "p-1.1"


def test_only_proposers_can_be_given_values() -> None:
    sim = launch("paxos", {}, 1)
    with pytest.raises(CommandError, match="a-1 does not have the role proposer; name one, such as p-1"):
        sim.apply("propose a-1 tea")


def test_split_votes_of_a_fast_ballot_are_not_shown_as_a_choice() -> None:
    sim = launch("paxos", {"variant": "fast", "rate": 5.0, "requests": 0}, 1)
    while not sim.metrics()["collisions"]:
        sim.step()
    view = next(part for part in Framer(sim).main_view().parts if isinstance(part, Polls))
    (split,) = [poll for poll in view.polls if "collide" in poll.words]
    assert CHOSEN not in split.votes and len(set(split.votes) - {0}) == 2


# --- under load -----------------------------------------------------------------------------------


def test_a_dead_leader_is_noticed_though_new_values_keep_coming() -> None:
    sim = launch("paxos", {"variant": "multi", "requests": 0, "rate": 30.0}, 2, "at 1s crash leader")
    sim.run(until=2.5)
    assert [proposer.name for proposer in sim.alive(Proposer) if proposer.phase == LEADING] == ["p-2"]


def test_collisions_are_counted_and_recovered_without_the_first_proposer() -> None:
    sim = launch("paxos", {"variant": "fast", "proposers": 3, "rate": 5.0, "requests": 60}, 1, "crash p-1")
    sim.finish()
    assert sim.metrics()["collisions"] > 0 and sim.metrics()["decided"] == 40


@pytest.mark.integration
def test_a_value_chosen_in_two_slots_is_counted_once() -> None:
    twice = 0
    for seed in (1, 10):
        sim = launch("paxos", {"variant": "multi", "proposers": 5, "rate": 10.0, "loss": 0.3}, seed)
        sim.finish()
        assert sim.metrics()["decided"] == 20
        twice += sum([value.number > 0 for value in sim.alive(Learner)[-1].chosen.values()]) - 20
    assert twice


@pytest.mark.integration
def test_a_lagging_learner_catches_up_without_inflating_decided() -> None:
    params = {"variant": "multi", "acceptors": 1, "proposers": 1, "rate": 200.0, "requests": 1100}
    sim = launch("paxos", params, 1, "at 0s partition l-1 | *\nat 7s heal")
    sim.finish()
    assert sim.metrics()["decided"] == 1100
    assert sim.over and sim.seconds < 15


@pytest.mark.parametrize(("overrides", "sizes"), [({"q1": 2}, (2, 4)), ({"q2": 1}, (5, 1)), ({}, (4, 2))])
def test_the_default_flexible_quorum_fits_the_other(overrides: dict[str, int], sizes: tuple[int, int]) -> None:
    params = launch("paxos", {"variant": "flexible", **overrides}, 1).params
    assert (params.phase1_quorum, params.phase2_quorum) == sizes


@pytest.mark.parametrize("lie", ["more:accept.value.number", "empty:accept.value.text"])
def test_a_forged_value_violates_validity(lie: str) -> None:
    sim = launch("paxos", {"proposers": 1, "requests": 1}, 1, f"byzantine p-1 {lie}")
    sim.run(until=2.0)
    assert violated(sim, "safety") == ["validity"]


def test_a_partitioned_proposer_is_not_reported_as_duelling() -> None:
    sim = launch("paxos", {}, 1, "partition p-1,a-1 | *")
    sim.run(until=20)
    *earlier, last = [poll.words for poll in ballot_table(sim).polls if poll.agent == 0]
    assert (set(earlier), last) == ({"abandoned"}, "1 of 3 promises")
    assert ": too few acceptors respond · p-1 starts a ballot in " in next(headlines(sim)).texts[0]
    rows = [agent_row(sim, agent) for agent in sim.agents[:4]]
    assert [row.state for row in rows] == ["waiting", "idle", "promised", "accepted"]


def test_a_preempted_proposer_keeps_waiting_for_the_values_that_it_has_forwarded() -> None:
    params = {"variant": "multi", "acceptors": 3, "proposers": 3, "requests": 9, "rate": 5}
    script = "at 200ms partition leader | p-2,p-3\nat 23.1s heal"
    sim = simulate("paxos", params=params, seed=908, script=script, until=60)
    assert [agent.name for agent in sim.agents if agent.role == "proposer" and agent.waiting] == []
