"""Deletion and death certificates (Demers et al. 1987, §2)."""

from typing import Any

import pytest

from engine.base.streams import Stream
from engine.views.framing import Framer
from scenarios.gossip.protocol.messages import DeathCertificate, Entry
from scenarios.gossip.queries import cluster
from scenarios.gossip.queries.tally import tally_of
from scenarios.launch import launch
from swarmscope import CommandError, Simulation, simulate
from tests.support.compliance import breaches
from tests.support.engine import try_command

MODES = [
    {"mode": mode, "timing": timing} for mode in ("push", "pull", "push-pull") for timing in ("periodic", "rounds")
]
DELETE = "at 10s delete a-01 f1"
LATE_RESTART = f"at 9s crash a-05\n{DELETE}\nat 40s restart a-05"


def run(script: str, until: float | None = None, **params: Any) -> Simulation:
    return simulate("gossip", params={"agents": 5, "trust": False, **params}, seed=1, script=script, until=until)


def stored(sim: Simulation) -> set[type]:
    return {type((agent.facts | agent.deferred).get("f1")) for agent in sim.agents}


def resurrections(sim: Simulation) -> int:
    return sum(note.kind == "resurrected" for note in sim.trace.notes)


@pytest.mark.parametrize("mode", MODES, ids=str)
def test_without_certificates_a_deleted_update_comes_back(mode: dict[str, str]) -> None:
    sim = run(DELETE, **mode)
    assert (stored(sim), resurrections(sim)) == ({Entry}, 1)


@pytest.mark.parametrize("mode", MODES, ids=str)
def test_a_certificate_also_deletes_the_copy_of_an_agent_that_was_down(mode: dict[str, str]) -> None:
    sim = run(LATE_RESTART, death_certificates=True, **mode)
    assert (stored(sim), resurrections(sim), sim.over) == ({DeathCertificate}, 0, "all live agents agree")


@pytest.mark.parametrize("mode", MODES, ids=str)
def test_an_agent_that_is_down_for_longer_than_the_ttl_resurrects_the_update(mode: dict[str, str]) -> None:
    sim = run(LATE_RESTART, death_certificates=True, certificate_ttl=20, **mode)
    assert (stored(sim), resurrections(sim)) == ({Entry}, 4)


def test_expired_certificates_leave_nothing_behind() -> None:
    script = f"{DELETE}\nat 25s crash a-02\nat 35s restart a-02"
    sim = run(script, 50, death_certificates=True, certificate_ttl=20)
    assert (stored(sim), resurrections(sim), sim.over) == ({type(None)}, 0, "all live agents agree")
    assert all(one["holds"] for one in sim.invariants())


def test_a_certificate_spreads_as_a_rumour() -> None:
    assert stored(run(DELETE, protocol="rumour", k=10, death_certificates=True)) == {DeathCertificate}


def test_a_later_update_supersedes_a_certificate() -> None:
    sim = run(f"{DELETE}\nat 20s update a-03 f1 again", death_certificates=True)
    assert {agent.facts["f1"] for agent in sim.agents} == {Entry("f1", 2, 2, "again")}
    assert resurrections(sim) == 0


def test_the_views_show_who_holds_the_certificate() -> None:
    sim = run(DELETE, 10.001, death_certificates=True)
    assert [row.state for row in Framer(sim).agents().rows] == ["deleted", *["informed"] * 4]
    matrix = sim.scenario.stage(sim).parts[0]
    assert [matrix.legend[cells[0]].glyph for cells in matrix.cells] == ["∅", *"◪◪◪◪"]
    assert matrix.legend[0].glyph == "∅"  # so that a narrow pane explains it


@pytest.mark.parametrize(
    ("before", "error"),
    [("crash a-01", "is down"), ("delete a-01 f1", "already holds the death certificate"), ("", "has no update 'f2'")],
)
@pytest.mark.filterwarnings("ignore:death_certificates=yes has no effect")
def test_an_impossible_deletion_is_refused(before: str, error: str) -> None:
    with pytest.raises(CommandError, match=error):
        run(before, 0.001, death_certificates=True).apply("delete a-01 f1" if before else "delete a-01 f2")


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(24))
@pytest.mark.filterwarnings("ignore:.* it applies only when you run delete")
def test_counters_and_views_stay_right_under_random_commands(seed: int) -> None:
    rng = Stream(seed, "test")
    params = {
        **rng.choice(MODES),
        "protocol": rng.choice(["anti-entropy", "rumour"]),
        "death_certificates": seed % 3 > 0,
        "certificate_ttl": 2 * (seed % 3 == 1),
        "update_interval": rng.choice([0, 3]),
    }
    sim = simulate("gossip", params={"agents": 4, "rumours": 2, **params}, seed=seed, until=0)
    for step in range(1, 50):
        assert breaches(sim, step * 0.4) == []
        agent, key = rng.choice(sim.names), rng.choice(["f1", "f2"])
        commands = [*[f"delete {agent} {key}"] * 3, f"update {agent} {key} t{step}", f"crash {agent}", "restart *"]
        try_command(sim, rng.choice(commands))
        live = list(cluster.live_agents(sim))
        assert tally_of(sim).updates[key].holders == sum(key in one.learned for one in live)
        if params["protocol"] == "rumour":
            assert tally_of(sim).updates[key].spreaders == sum(key in one.hot or key in one.deferred for one in live)
        assert sim.metrics() and sim.scenario.stage(sim) and Framer(sim).agents()
    assert not sim.failures and not sim.invariant_checker.broken


def test_the_events_pane_reports_only_the_first_resurrection() -> None:
    params = {"agents": 3, "update_interval": 1000}
    sim = launch("gossip", params, 1, "at 4s delete a-01 f1\nat 8s delete a-02 f1", record=True)
    sim.run(until=12)
    text = "\n".join([line.text for line in Framer(sim).event_lines()])
    assert "a-01 deletes its copy of update f1, without a death certificate." in text
    assert text.count("Update f1 is resurrected") == 1
    marks = [noted.data.mark("a-01", sim.name_of) for noted in sim.trace.notes if noted.kind == "resurrected"]
    assert marks == [("!", "f1 resurrected"), ("", "")]
