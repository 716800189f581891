"""The fault keys work with their defaults, and each fault can be undone."""

import pytest
from textual.widgets import Checkbox, Input

from app.runs.live.commands.timed_repairs import NOTHING_TO_REPAIR
from app.ui.screens.live.dialogs.byzantine import ByzantineDialog
from app.ui.screens.live.dialogs.partition import PartitionDialog
from engine.base.duration import SECOND
from engine.base.tone import Health
from engine.views.badges import active_faults
from scenarios.registry import find
from tests.app.ui.screens.live.support import commands, health
from tests.support.app import (
    NARROW,
    choose_action,
    forward,
    live,
    open_live_screen,
    play_to,
    press,
    screen_text,
    settle,
    toasts,
    write,
)
from tests.support.commentary import set_stories

pytestmark = pytest.mark.integration


async def test_heal_removes_a_partition_and_then_gives_the_links_their_configured_values():
    async with open_live_screen({"agents": 6, "loss": 0.1}) as (screen, pilot):
        for command in ("loss 80%", "latency 1s a-01 > *", "bandwidth 1kB/s", "partition a-01 | *"):
            screen.run_command(command)
        await press(pilot, "h")
        assert [fault.kind for fault in active_faults(screen.sim)] == ["loss", "latency", "bandwidth"]
        await press(pilot, "h")
        assert not active_faults(screen.sim) and screen.sim.network.default_link.loss == 100_000


async def test_heal_says_how_many_partitions_it_healed():
    async with open_live_screen({"agents": 6}) as (screen, pilot):
        for command in ("partition a-01 | *", "partition a-02 > a-03", "partition a-04 | *", "heal a-04 | *"):
            screen.run_command(command)
        await press(pilot, "h")
        assert toasts(screen.app) == ["Healed 2 partitions."] and not screen.sim.network.cuts


async def test_the_default_partition_includes_the_agents_that_only_one_side_has():
    async with open_live_screen({}, scenario="delegation") as (screen, pilot):
        await press(pilot, "p", "enter")
        for sim in screen.run.sims:
            [cut] = sim.network.cuts
            assert set().union(*cut.parts) == set(sim.present())


async def test_the_link_dialog_shows_the_current_values_and_resets_them():
    async with open_live_screen(size=NARROW) as (screen, pilot):
        screen.run_command("loss 80%")
        screen.run_command("loss 5% a-01 > *")
        await press(pilot, "l")
        dialog = screen.app.screen
        assert "5% or 80%" in screen_text(screen.app)
        dialog.query_one("#link-from", Input).value = "a1"
        dialog.query_one(Checkbox).value = False
        await settle(pilot)
        assert dialog.query_one("#link-loss", Input).placeholder == "5%"
        await pilot.click("#reset-links")
        await settle(pilot)
        assert screen.app.screen is screen and not active_faults(screen.sim)


async def test_restart_takes_the_only_crashed_agent_and_byzantine_refuses_one():
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "c", "b")
        assert "a-01 Byzantine: it is down" in toasts(screen.app)[0]
        await press(pilot, "down", "r")
        assert screen.sim.commands[-1].endswith("restart a-01")
        screen.run_command("crash a-03,a-04")
        await press(pilot, "r")
        assert "Select one of the 2 agents that are down" in toasts(screen.app)[0]


async def test_each_fault_form_schedules_its_repair_in_the_same_undo_step():
    async with open_live_screen() as (screen, pilot):
        for wish, repair in (
            ("crash a2 for 5s", "restart a-02"),
            ("lose 20% from a1 to a3 for 5s", "loss 0% a-01 > a-03"),
            ("partition for 5s", "heal a-01,a-02,a-03 | a-04,a-05,a-06"),
            ("a3 and a4 liar for 5s", "byzantine a-03,a-04 honest"),
        ):
            await choose_action(pilot, wish)
            await press(pilot, "enter")
            assert [str(timed) for timed in screen.sim.pending] == [f"at 5s {repair}"]
            assert ", 5.0 s left" in screen_text(screen.app)
            await press(pilot, "backspace")
            assert not screen.sim.pending and not screen.sim.commands


async def test_undoing_the_end_of_manual_mode_shows_that_mode():
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "space", "u", "u", "backspace")
        assert (screen.driver.paused, screen.panes.messages.view_name) == (True, "pending")
        await press(pilot, "u")
        assert not screen.driver.paused and screen.panes.messages.view_name != "pending"


async def test_a_repair_by_a_suggestion_cancels_the_scheduled_one(monkeypatch):
    set_stories(monkeypatch, find("gossip"), None)  # so that `N` offers the repair at once
    async with open_live_screen() as (screen, pilot):
        await choose_action(pilot, "crash a2 for 500s")
        await press(pilot, "enter", "N")
        assert not active_faults(screen.sim) and not screen.sim.pending


async def test_the_advice_names_agents_if_only_some_of_a_role_can_be_byzantine(monkeypatch):
    async with open_live_screen({"agents": 3}) as (screen, pilot):
        for mode in screen.run.scenario.misbehaviours:
            monkeypatch.setattr(type(mode), "suits", lambda _, agent: agent.name != "a-01")
        await press(pilot, "b")
        assert toasts(screen.app) == ["a-01 has no Byzantine faults. Select a-02 or a-03."]


async def test_key_crash() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "2", "down", "c")
        assert health(screen, "a-02") == Health.CRASHED
        assert commands(screen) == ["crash a-02"]
        assert "a-02 ✕ crashed" in screen_text(screen.app)


async def test_key_crash_refuses_an_agent_that_is_down() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "c", "c")
        [sentence] = toasts(screen.app)
        assert sentence == "Cannot crash a-01: already down."
        assert commands(screen) == ["crash a-01"]


async def test_key_restart() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "c", "r")
        assert health(screen, "a-01") == Health.UP
        assert commands(screen) == ["crash a-01", "restart a-01"]


async def test_key_partition() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "p")
        assert isinstance(screen.app.screen, PartitionDialog)
        await press(pilot, "enter")
        assert live(screen.app) is screen
        assert commands(screen) == ["partition a-01,a-02,a-03 | a-04,a-05,a-06"]
        assert "PARTITIONED 3|3" in screen_text(screen.app)


async def test_key_heal() -> None:
    async with open_live_screen() as (screen, pilot):
        screen.run_command("partition a-01 | a-02")
        await press(pilot, "h")
        assert not screen.sim.network.cuts
        assert commands(screen)[-1] == "heal"


async def test_key_heal_is_refused_without_a_partition() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "h")
        assert toasts(screen.app) == ["Nothing to heal: the network is not partitioned."]
        assert screen.sim.commands == []


async def test_key_links() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "l", *"20ms", "tab", *"12.5", "enter")
        assert live(screen.app) is screen
        assert commands(screen) == ["latency 20ms", "loss 12.5%"]


async def test_key_misbehave() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "b")
        assert isinstance(screen.app.screen, ByzantineDialog)
        await press(pilot, "down", "enter")
        mode = screen.sim.scenario.misbehaviours[1].name
        assert commands(screen) == [f"byzantine a-01 {mode}"]
        assert health(screen, "a-01") == Health.BYZANTINE


async def test_key_misbehave_offers_the_faults_of_the_agents_role() -> None:
    async with open_live_screen({"clients": 1}, scenario="pbft") as (screen, pilot):
        await press(pilot, "2", *["down"] * 4, "b", "enter")
        assert commands(screen) == ["byzantine c-1 two-faced"]


async def test_fault_keys_never_target_an_agent_that_the_filter_hides() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "2")
        await write(pilot, "/a-03")
        await press(pilot, "enter", "c")
        assert screen.sim.commands[-1].endswith("crash a-03")


async def test_fault_keys_are_refused_if_the_filter_hides_all_agents() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "2")
        await write(pilot, "/nobody")
        await press(pilot, "enter", "c")
        assert not screen.sim.commands
        assert toasts(screen.app)[-1] == 'The filter "nobody" hides the selected agent, a-01. Press esc to clear it.'


async def test_fault_keys_target_the_agent_selected_in_the_main_view() -> None:
    async with open_live_screen({}, scenario="scaling") as (screen, pilot):
        screen.sim.run(until=5)
        screen.draw(everything=True)
        await press(pilot, "1", "right", "right")
        chosen = screen.panes.main_view.selected
        assert chosen in screen.sim.ids
        await press(pilot, "c")
        assert screen.sim.commands[-1].endswith(f"crash {chosen}")


async def test_a_timed_link_fault_ends_when_the_protocol_removes_its_worker_and_its_repair_only_warns():
    async with open_live_screen({}, scenario="scaling", seed=15400) as (screen, pilot):
        await play_to(screen, pilot, 4, everything=True)
        await choose_action(pilot, "latency 2s w-1 for 30s")
        await press(pilot, "enter")
        assert "latency 2s on 8 links" in screen_text(screen.app)
        await play_to(screen, pilot, 25, everything=True)
        assert screen.sim.ids["w-1"] in screen.sim.lifecycle.left
        assert "latency 2s on" not in screen_text(screen.app)
        assert screen.sim.fault_log.periods[0].repaired < 25 * SECOND
        await play_to(screen, pilot, 34.5, everything=True)
        assert "Warning: w-1 has left the run" in screen_text(screen.app)
        assert not active_faults(screen.sim) and not screen.sim.pending


@pytest.mark.parametrize("earlier", [(), ("partition a-02 | *",)])
async def test_a_timed_partition_of_an_agent_that_has_left_schedules_no_heal(earlier):
    async with open_live_screen() as (screen, pilot):
        for command in (*earlier, "leave a-01"):
            screen.run_command(command)
        screen.commands.run("partition a-01 | *", duration=5 * SECOND)
        await settle(pilot)
        assert not screen.sim.pending and NOTHING_TO_REPAIR in toasts(screen.app)
