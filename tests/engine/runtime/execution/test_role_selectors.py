"""Selecting agents by title, role, state, health or attribute when a command executes."""

import pytest

from engine.base.commands.completion import complete
from engine.base.errors import CommandError
from engine.base.viewdata.panes import AgentRow
from engine.declarations.agent import Agent
from engine.declarations.decorators import Title
from engine.runtime.execution.role_selectors import complete_selector, selectable_attributes
from engine.simulation import Simulation
from scenarios.launch import launch
from tests.support.engine import Puppet, PuppetParams, PuppetScenario
from tests.support.paths import ROOT


class Court(PuppetScenario):
    """Puppets of whom the most famous is the star."""

    titles = (Title("star", "the most famous", lambda sim, one: 0 < one.fame == max(a.fame for a in sim.alive())),)

    def agent_row(self, sim: Simulation, agent: Agent) -> AgentRow:
        assert isinstance(agent, Puppet)
        state = f"famous {agent.fame}" if agent.fame else "idle"
        return AgentRow(agent.id, agent.name, agent.role, sim.health(agent.id), state)


def court(agents: int = 5) -> Simulation:
    sim = Simulation(Court(PuppetParams(agents=agents, extras=2)), 1)
    sim.run(until=0.1)
    for agent, fame in ((1, 3), (2, 7)):
        vars(sim.agent(agent))["fame"] = fame
    return sim


def down(sim: Simulation) -> list[str]:
    return [sim.names[agent] for agent in sim.present() if sim.lifecycle.is_down(agent)]


@pytest.mark.parametrize(
    ("who", "names"),
    [
        ("star", ["p-3"]),
        ("role:extra", ["x-1", "x-2"]),
        ("extra", ["x-1", "x-2"]),
        ("state:idle", ["p-1", "x-1", "x-2"]),
        ("STATE:idle", None),
        ("state:IDLE", ["p-1", "x-1", "x-2"]),
        ("state:famous", ["p-2", "p-3"]),
        ('"state:famous 7"', ["p-3"]),
        ("state:fam*", ["p-2", "p-3"]),
        ("fame:7", ["p-3"]),
        ("fame:0", ["p-1", "x-1", "x-2"]),
        ("health:up", ["p-1", "p-2", "p-3", "x-1", "x-2"]),
        ("mode:honest", ["p-1", "p-2", "p-3", "x-1", "x-2"]),
        ("1 of state:famous,extra", None),
        ("star,p-1", ["p-1", "p-3"]),
        ("100% of star", ["p-3"]),
    ],
)
def test_a_role_selector_selects_the_matching_agents(who: str, names: list[str] | None) -> None:
    sim = court()
    if who == "STATE:idle":
        with pytest.raises(CommandError, match="no agent, role or title matches 'STATE:idle'"):
            sim.apply(f"crash {who}")
        return
    sim.apply(f"crash {who}")
    if names is None:
        assert len(down(sim)) == 3
    else:
        assert down(sim) == names
    assert sim.commands[-1].endswith(f"crash {who}")  # as it was given


def test_a_role_selector_is_resolved_when_the_command_executes() -> None:
    sim = court()
    sim.schedule("at 1s crash star")
    sim.schedule("at 2s crash star")
    sim.schedule("at 3s thaw health:frozen")
    sim.schedule("at 2.5s freeze 1 of health:up")
    sim.run(until=4.0)
    assert down(sim) == ["p-2", "p-3"]
    sim.apply("restart health:crashed")
    assert down(sim) == []
    with pytest.raises(CommandError, match=r"no agent's health is 'crashed' at this moment; there is up"):
        sim.apply("restart health:crashed")


def test_agents_can_be_selected_by_mode_and_health() -> None:
    sim = court()
    sim.apply("byzantine p-1,x-1 liar")
    sim.apply("crash mode:liar")
    assert down(sim) == ["p-1", "x-1"]
    sim.apply("slow p-2 3x")
    sim.apply("crash health:slow")
    assert down(sim) == ["p-1", "p-2", "x-1"]


def test_titles_work_in_links_partition_sides_and_agent_arguments() -> None:
    sim = court()
    sim.apply("partition star | *")
    (cut,) = sim.network.cuts
    assert cut.groups == (frozenset({2}), frozenset({0, 1, 3, 4}))
    sim.apply("heal")
    sim.apply("latency 5ms star - *")
    assert sorted(sim.network.links) == sorted([(2, n) for n in (0, 1, 3, 4)] + [(n, 2) for n in (0, 1, 3, 4)])
    sim.apply("tell star bow")
    assert "bow" in [entry[3] for entry in puppet_log(sim, 2)]
    with pytest.raises(
        CommandError, match="2 agents are 'state:famous', but the command needs exactly one; give its name"
    ):
        sim.apply("tell state:famous bow")


def puppet_log(sim: Simulation, agent: int) -> list[tuple[object, ...]]:
    found = sim.agent(agent)
    assert isinstance(found, Puppet)
    return [entry for entry in found.log if entry[1] == "message"]


@pytest.mark.parametrize(
    ("command", "why"),
    [
        ("crash stra", "no agent, role or title matches 'stra'; did you mean 'star'?"),
        (
            "crash zzz",
            "no agent, role or title matches 'zzz'; the agents are p-1 to p-3, x-1 to x-2, "
            "the roles are puppet, extra, the title is star",
        ),
        ("crash state:idel", "no agent's state is 'idel' at this moment; did you mean 'idle'?"),
        ("crash fame:999", "no agent's fame is '999' at this moment; there are 0, 3, 7"),
        ("crash role:king", "no agent's role is 'king' at this moment; there are puppet, extra"),
        ("crash log:1", "no agent, role or title matches 'log:1'"),  # no plain attribute
        ("crash ctx:1", "no agent, role or title matches 'ctx:1'"),
    ],
)
def test_a_selector_without_a_match_gives_an_error(command: str, why: str) -> None:
    sim = court()
    with pytest.raises(CommandError) as caught:
        sim.apply(command)
    assert caught.value.message.startswith(why)


def test_the_error_for_an_unheld_title_includes_its_help() -> None:
    sim = Simulation(Court(), 1)
    sim.run(until=0.1)
    with pytest.raises(CommandError) as caught:
        sim.apply("crash star")
    assert caught.value.message == "no agent is star at this moment (the most famous)"


def test_completion_offers_titles_attributes_and_their_values() -> None:
    sim = court()
    roles = ["puppet", "extra"]

    def offered(text: str) -> list[str]:
        word = text.split(" ")[-1]
        return complete(text, {}, sim.names, roles, (), complete_selector(sim, word))

    assert {"star", "state:", "health:", "role:", "mode:"} <= set(offered("crash "))
    assert offered("crash st") == ["star", "state:"]
    assert offered("crash state:i") == ["state:idle"]
    assert offered("crash fame:") == ["fame:0", "fame:3", "fame:7"]
    assert "log" not in selectable_attributes(sim)


@pytest.mark.integration
def test_primary_selects_the_current_primary_each_time() -> None:
    sim = launch("pbft", {}, 0, "at 3s crash primary\nat 9s restart r0\nat 10s crash primary")
    sim.run(until=15.0)
    assert [sim.names[note.agent] for note in sim.trace.notes if note.kind == "crash"] == ["r0", "r1"]
    again = launch("pbft", {}, 0, "\n".join(sim.commands))
    again.run(until=15.0)
    assert again.digest == sim.digest


def test_leader_selects_the_acting_auction_manager() -> None:
    sim = launch("auction", {}, 0, "at 2s crash leader\nat 12s crash leader")
    sim.run(until=13.0)
    assert [sim.names[note.agent] for note in sim.trace.notes if note.kind == "crash"] == ["m-1", "s-1"]


def test_leader_selects_the_winner_of_the_example_election() -> None:
    file = str(ROOT / "docs" / "examples" / "election.py")
    sim = launch(file, {"topology": "ring"}, 1, "at 5s crash leader")
    sim.run(until=6.0)
    (crash,) = [note for note in sim.trace.notes if note.kind == "crash"]
    numbers = [agent.number for agent in sim.agents]  # type: ignore[attr-defined]
    assert numbers[crash.agent] == max(numbers)
