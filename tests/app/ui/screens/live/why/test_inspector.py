"""The inspector: an agent's state in the protocol's terms, the changes of an event, and comparisons."""

import re
from collections import namedtuple
from collections.abc import Iterator
from enum import Enum
from pathlib import Path
from typing import Any

import pytest

from app.ui.bindings.actions import INSPECT, INSPECT_FAULTS
from app.ui.screens.live.why.inspector import InspectScreen
from engine.base.viewdata.panes import Item
from engine.runtime.trace.ring import CAPACITY
from engine.simulation import Simulation
from engine.views.causal_chains import last_event_of_agent
from engine.views.framing import Framer
from engine.views.state import MAX_ENTRIES, MAX_NESTED_ENTRIES
from scenarios.launch import launch, launch_sides
from scenarios.registry import find, names
from tests.app.ui.screens.live.support import click_network
from tests.support.app import forward, live, open_live_screen, press, screen_text, settle
from tests.support.engine import Parcel, puppet_run
from tests.support.examples import BULLY
from tests.support.paths import ROOT
from widgets.inspector.pane import Inspector
from widgets.inspector.value_diff import pair_items
from widgets.messages.network import NetworkPane

EXAMPLES = sorted(str(path) for path in (ROOT / "docs" / "examples").glob("*.py"))
AWHILE = {"auction": 20.0, "pow": 90.0, "finality": 90.0, "scaling": 20.0}
STRIKES = {"pbft": "crash r0\nat 1s partition r1 | r2,r3", "gossip": "partition a-0* | a-1*\nat 1s crash a-02"}
RAW = re.compile(
    r"b['\"]|\\x|object at|0x[0-9a-f]{4}|\b(dict|(?<!revocation )list|tuple|(?<!-)set|deque|NoneType)\b"
    r"|<|(?<! )>|[0-9a-f]{17}|\b(engine|scenarios|swarmscope)\.\w"
)
"""Python internals that the inspector must not show: bytes, addresses, types, modules and full hashes."""


def every(items: tuple[Item, ...]) -> Iterator[Item]:
    for item in items:
        yield item
        yield from every(item.parts)


def runs(name: str) -> tuple[Simulation, ...]:
    sims = launch_sides(find(name), {}, 7, STRIKES.get(name, ""), record=True)[1:]
    for sim in sims:
        sim.run(until=AWHILE.get(name, 5.0))
    return sims


@pytest.mark.integration
@pytest.mark.parametrize("name", [*names(), *EXAMPLES], ids=lambda name: Path(name).stem)
def test_no_agent_state_shows_python_internals(name: str) -> None:
    for sim in runs(name):
        framer = Framer(sim)
        for agent in sim.present():
            looked = framer.inspect(agent)
            assert looked.state
            for item in every(looked.state):
                assert not RAW.search(f"{item.name} {item.text}"), (sim.names[agent], item.name, item.text)
            for timer, _ in looked.timers:
                assert not RAW.search(timer), (sim.names[agent], timer)


def state(sim: Simulation, agent: int) -> dict[str, Item]:
    return {item.name: item for item in Framer(sim).inspect(agent).state}


def test_agent_ids_hashes_and_times_are_formatted() -> None:
    sim = launch("pbft", {}, 7)
    sim.run(until=1.2)
    replica = state(sim, 0)
    assert replica["log"].text == "5"
    assert re.fullmatch("[0-9a-f]{4}…[0-9a-f]{4}", replica["head"].text)
    assert [part.name for part in replica["assigned"].parts] == ["c-2", "c-1"]
    slot = {part.name: part for part in replica["log"].parts[0].parts}
    assert slot["prepares"].parts[0].text == "r1 r2 r3"
    balances = replica["bank"].parts[0].parts[0]
    assert {part.name for part in balances.parts} == {"c-1", "c-2"}
    assert state(sim, 4)["sent_at"].text.endswith(" s")


class Colour(Enum):
    LIGHT_RED = 1


class Node:
    def __init__(self, parent: Node | None) -> None:
        self.parent = parent
        self.height = 0 if parent is None else parent.height + 1


def test_nested_state_is_expanded_to_a_limited_depth() -> None:
    sim = puppet_run(2)
    agent: Any = sim.agent(0)
    agent.parcel = {"inside": [Parcel(size=1)]}
    agent.point = namedtuple("Point", "x y")(1, Node(None))
    agent.colour = Colour.LIGHT_RED
    agent._secret = 1
    agent.many = [list(range(100))] * 100
    agent.chain = None
    for _ in range(2_000):
        agent.chain = Node(agent.chain)
    found = state(sim, 0)
    inside = found["parcel"].parts[0]
    assert (inside.name, inside.text) == ("inside", "1 parcel")
    assert [(part.name, part.text) for part in inside.parts[0].parts] == [("size", "1"), ("label", "plain")]
    assert [part.text for part in found["point"].parts] == ["1", "node"]
    assert found["colour"].text == "light red"
    assert found["chain"].parts[0].parts[1].text == "1,998"
    assert (len(found["many"].parts), found["many"].left_out) == (MAX_ENTRIES, 100 - MAX_ENTRIES)
    assert len(found["many"].parts[0].parts) == MAX_NESTED_ENTRIES
    assert found.keys().isdisjoint({"_secret", "ctx", "rng"})


def test_the_last_event_of_an_agent_is_one_that_it_handled_or_a_fault() -> None:
    sim = puppet_run(3, latency=0.005)
    sim.agent(0).ctx.send(1, "fame")
    sim.run(until=0.006)
    taken = last_event_of_agent(sim.trace, 1)
    assert sim.trace.event(taken).summary == "fame"  # type: ignore[union-attr]
    sim.apply("crash p-2")
    assert last_event_of_agent(sim.trace, 1) == sim.events > taken
    assert last_event_of_agent(sim.trace, 0) < taken
    assert sim.events < CAPACITY


def test_named_values_are_compared_by_name_and_others_by_value() -> None:
    one, two, other = Item("a", "1"), Item("a", "2"), Item("b", "3")
    assert list(pair_items([one, one], [two, other])) == [(one, two), (one, None), (None, other)]
    first, second, third = (Item("", text) for text in ("w-1", "w-2", "w-3"))
    assert list(pair_items([second, third], [first, second])) == [(second, second), (third, None), (None, first)]


# --- on the screen ----------------------------------------------------------------------------------


def rows(screen: Any) -> list[str]:
    return [line.strip("│ ▐") for line in screen_text(screen.app).splitlines()]


def changes(screen: Any) -> list[str]:
    return [line for line in screen.app.screen.query_one(Inspector).full_text.splitlines() if "→" in line]


@pytest.mark.integration
async def test_the_changes_of_the_last_event_are_shown_after_a_step_or_a_seek() -> None:
    async with open_live_screen(scenario="pbft") as (screen, pilot):
        sim = forward(screen, 130)
        while state(sim, 0)["lastExecuted"].text != "5":
            sim.step()
        await press(pilot, "enter")
        there = rows(screen)
        assert any(re.search(r"Last change +\d+ +COMMIT from r2 at", row) for row in there)
        assert any(re.search(r"lastExecuted +4 → 5", row) for row in there)
        assert any(re.search(r"→ +◆ lastExecuted +5", row) for row in there)
        before = changes(screen)
        await press(pilot, "full_stop", "comma")
        assert changes(screen) == before


@pytest.mark.integration
async def test_the_declared_state_is_aligned_and_the_rest_is_collapsed() -> None:
    async with open_live_screen(scenario="raft") as (screen, pilot):
        forward(screen, 40)
        await press(pilot, "enter")
        lines = screen_text(screen.app).splitlines()
        term, vote = (next(line for line in lines if name in line) for name in ("currentTerm", "votedFor"))
        assert term.index("the latest term") == vote.index("the candidate it voted for")
        assert "▸ Other state" in screen_text(screen.app) and "snapshot" not in screen_text(screen.app)
        position = next(at for at, line in enumerate(lines) if "Other state" in line) - lines.index(term) + 2
        await press(pilot, *["down"] * position, "right")
        assert "▾ Other state" in screen_text(screen.app)


@pytest.mark.integration
async def test_state_lost_in_a_crash_is_marked() -> None:
    async with open_live_screen(scenario="pbft") as (screen, pilot):
        forward(screen, 130)
        await press(pilot, "c", "enter")
        there = rows(screen)
        assert any("◆ survived the crash, ✕ lost" in row for row in there)
        assert any(re.search(r"◆ lastExecuted", row) for row in there)
        assert any(re.search(r"✕ pendingRequests", row) for row in there)


@pytest.mark.integration
async def test_nothing_is_said_to_survive_the_crash_of_an_agent_without_durable_state() -> None:
    async with open_live_screen(scenario=str(BULLY)) as (screen, pilot):
        await press(pilot, "c", "enter")
        text = "\n".join(rows(screen))
        assert "✕ lost" in text and "survived" not in text


@pytest.mark.integration
async def test_two_agents_or_two_states_of_one_agent_are_compared() -> None:
    async with open_live_screen(scenario="pbft") as (screen, pilot):
        forward(screen, 83)
        await press(pilot, "enter", "d")
        looking = screen.app.screen
        assert isinstance(looking, InspectScreen)
        assert any(re.search(r"\br0\b.*\br1\b", row) for row in rows(screen)[:4])
        assert any(re.search(r"≠ +◆ seqno +4 +0", row) for row in rows(screen))
        await press(pilot, "right_square_bracket")
        assert any(re.search(r"\br0\b.*\br2\b", row) for row in rows(screen)[:4])
        await press(pilot, "d", "h")
        assert not any(row.startswith("≠") for row in rows(screen))
        forward(screen, 60)
        await press(pilot, "full_stop")
        assert any(re.search(r"≠ +◆ lastExecuted +2 +\d", row) for row in rows(screen))
        await press(pilot, "h", "escape")
        assert live(screen.app) is screen


@pytest.mark.integration
async def test_the_inspector_lists_its_keys_at_the_bottom() -> None:
    async with open_live_screen(size=(140, 40)) as (screen, pilot):
        await press(pilot, "enter")
        assert all(action.label in screen_text(screen.app) for action in (*INSPECT, *INSPECT_FAULTS))


async def test_key_inspect() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 10)
        await press(pilot, "2", "down")
        for pane in "1235":  # in Metrics, enter enlarges the view
            await press(pilot, pane, "enter")
            assert isinstance(screen.app.screen, InspectScreen), pane
            assert screen.app.screen.query_one(Inspector).agent == 1
            await press(pilot, "right_square_bracket")
            assert screen.app.screen.query_one(Inspector).agent == 2
            await press(pilot, "escape")
            assert live(screen.app) is screen


@pytest.mark.integration
async def test_the_inspector_closes_when_its_agent_is_gone() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "enter")
        screen.run_command("leave a-01")
        inspecting = screen.app.screen
        assert isinstance(inspecting, InspectScreen)
        inspecting._show()
        await settle(pilot)
        assert live(screen.app) is screen


@pytest.mark.integration
async def test_a_double_click_on_an_agent_inspects_it() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "3", "z")  # the zoomed pane has the map
        network = screen.query_one(NetworkPane)
        await click_network(pilot, network.positions[3], times=2)
        assert isinstance(screen.app.screen, InspectScreen)
