"""Fault chains aim at title holders, keep to the fault model, and replay as ordinary schedules."""

from itertools import islice

import pytest

from engine.base.duration import NEVER
from engine.tools.hunt.hunter import Hunter
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.strategies import CHAIN_STRATEGIES, LOCAL, STRATEGIES, TITLE_STRATEGIES, TrialPlan, run_plan
from engine.tools.hunt.trial import TrialResult
from scenarios.raft.protocol.server import Server
from scenarios.registry import find
from tests.scenarios.raft.planted import TruncatesOnlyInMemory
from tests.scenarios.raft.reported import ChangesBeforeNoOp, KeepsLeaseDuringTransfer
from tests.support.planted import Planted, with_fault

pytestmark = pytest.mark.integration


def chains(space: SearchSpace, count: int) -> list[TrialResult]:
    return [run_plan(space, TrialPlan("chain", number))[0] for number in range(count)]


def commands(results: list[TrialResult]) -> list[str]:
    return [fault.text for result in results for fault in result.schedule.faults]


def test_a_chain_replays_from_its_schedule() -> None:
    space = SearchSpace(find("raft"), {})
    for result in chains(space, 6):
        replayed = space.setup(result.schedule.params).run(result.schedule)
        assert replayed.repairs == result.repairs
        assert result.coverage.items() <= replayed.coverage.items()  # the replay runs longer after the repairs


def test_successive_leaders_are_isolated_with_some_clients() -> None:
    results = chains(SearchSpace(find("raft"), {}, faults=("partition",)), 10)
    assert any(text.startswith("partition leader,c-") for text in commands(results))
    assert any(sum(text.startswith("partition leader") for text in commands([result])) > 2 for result in results)
    assert {text.split()[0] for text in commands(results)} == {"partition", "heal"}


def test_a_command_gets_agents_of_the_role_in_its_example() -> None:
    results = chains(SearchSpace(find("raft"), {}, faults=("reconfigure",)), 6)
    voters = [text.removeprefix("reconfigure ").split(",") for text in commands(results)]
    assert all(name.startswith("s") for names in voters for name in names)
    assert len({len(names) for names in voters}) > 1


def test_a_command_under_successive_leaders_exposes_a_premature_membership_change() -> None:
    params = {"servers": 4, "membership": "single"}
    space = SearchSpace(with_fault(Planted("raft", ChangesBeforeNoOp)), params, faults=("partition", "remove-server"))
    *_, last = islice(Hunter(space, ("chain",)).results(), 100)
    assert last.violation is not None
    assert last.violation.invariant == "quorums-intersect"
    assert SearchSpace(find("raft"), params).setup(last.schedule.params).run(last.schedule).violation is None


def test_a_restart_right_after_an_unusual_note_exposes_a_change_that_is_not_on_disk() -> None:
    params = {"servers": 3, "batch": 1, "reads": "log"}
    space = SearchSpace(with_fault(Planted("raft", TruncatesOnlyInMemory)), params, faults=("partition", "crash"))
    *_, last = islice(Hunter(space, ("chain",)).results(), 200)
    assert last.violation is not None
    assert last.violation.invariant == "log-matching"
    assert SearchSpace(find("raft"), params).setup(last.schedule.params).run(last.schedule).violation is None


def test_chains_do_not_change_the_schedules_of_the_other_strategies() -> None:
    def upfront_schedules(strategies: tuple[str, ...]) -> list[object]:
        results = Hunter(SearchSpace(find("gossip"), {}), strategies).results()
        return list(islice((one.schedule for one in results if one.strategy not in (*CHAIN_STRATEGIES, LOCAL)), 75))

    others = tuple(name for name in STRATEGIES if name not in CHAIN_STRATEGIES)
    assert upfront_schedules(STRATEGIES) == upfront_schedules(others)


def test_title_strategies_do_not_change_the_schedules_of_the_other_strategies() -> None:
    def schedules(strategies: tuple[str, ...]) -> list[object]:
        results = Hunter(SearchSpace(find("paxos"), {}), strategies).results()
        return list(islice((one.schedule for one in results if one.strategy not in TITLE_STRATEGIES), 25))

    assert schedules(CHAIN_STRATEGIES) == schedules(("chain",))


def test_a_handover_exposes_lease_reads_during_a_transfer() -> None:
    scenario = with_fault(Planted("raft", KeepsLeaseDuringTransfer))
    space = SearchSpace(scenario, {"reads": "lease", "servers": 3}, faults=("partition", "transfer", "get"))
    hunter = Hunter(space, ("handover",))
    *_, last = islice(hunter.results(), 60)
    assert last.violation is not None
    assert last.violation.invariant == "responses-are-current"
    assert space.setup(last.schedule.params).run(last.schedule).violation == last.violation


class ForgetsLeaseOnRestart(Server):
    """a restarted follower votes although the leader's lease may depend on it"""

    def on_restart(self) -> None:
        super().on_restart()
        self.last_leader_contact = -NEVER


def test_a_handover_exposes_a_follower_that_forgets_the_lease_when_it_restarts() -> None:
    scenario = with_fault(Planted("raft", ForgetsLeaseOnRestart))
    params = {"reads": "lease", "servers": 3, "prevote": False}
    space = SearchSpace(scenario, params, faults=("partition", "crash"))
    *_, last = islice(Hunter(space, ("handover",)).results(), 100)
    assert last.violation is not None
    assert last.violation.invariant == "responses-are-current"
    assert SearchSpace(find("raft"), params).setup(last.schedule.params).run(last.schedule).violation is None
