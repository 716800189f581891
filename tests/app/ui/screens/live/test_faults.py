"""The fault keys work with their defaults, and each fault can be undone."""

from __future__ import annotations

import pytest
from textual.widgets import Input, Select

from engine.views.faults import active_faults
from tests.support.app import NARROW, open_live_screen, press, screen_text, settle, toasts

pytestmark = pytest.mark.integration


async def test_heal_removes_a_partition_and_then_gives_the_links_their_configured_values():
    async with open_live_screen({"agents": 6, "loss": 0.1}) as (screen, pilot):
        for command in ("loss 80%", "latency 1s a-01 > *", "bandwidth 1kB/s", "partition a-01 | *"):
            screen.run_command(command)
        await press(pilot, "h")
        assert [fault.kind for fault in active_faults(screen.sim)] == ["loss", "latency", "bandwidth"]
        await press(pilot, "h")
        assert not active_faults(screen.sim) and screen.sim.network.default_link.loss == 100_000


async def test_the_link_dialog_shows_the_current_values_and_resets_them():
    async with open_live_screen(size=NARROW) as (screen, pilot):
        screen.run_command("loss 80%")
        screen.run_command("loss 5% a-01 > *")
        await press(pilot, "l")
        dialog = screen.app.screen
        assert "5% or 80%" in screen_text(screen.app)
        dialog.query_one(Select).value = "outgoing"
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
