"""The inspector's tree."""

import pytest

from tests.support import views as make
from tests.support.widgets import bench, screen
from widgets.inspector.pane import Inspector


@pytest.mark.integration
async def test_the_inspector_shows_state_timers_messages_and_events() -> None:
    inspector = Inspector()
    async with bench(inspector, size=(100, 44)) as (_, pilot):
        inspector.show(make.inspection())
        await pilot.pause()
        drawn = screen(inspector)
        assert "a-04" in drawn[0]
        assert "cut from a-21…a-40" in drawn[0]
        assert any("◆ facts" in line for line in drawn)
        assert any("reputation" in line and "◆" not in line for line in drawn)
        assert any("retry m41" in line for line in drawn)
        assert any("✶ will be dropped" in line for line in drawn)
        assert any("→ to a-" in line and "push fact" in line for line in drawn)


@pytest.mark.integration
async def test_the_inspector_remembers_expanded_nodes() -> None:
    inspector = Inspector()
    async with bench(inspector, size=(100, 44)) as (_, pilot):
        inspector.show(make.inspection())
        inspector.focus()
        assert any("2 entries   f2: version 1; f1: version 3 origin a-01" in line for line in screen(inspector))
        await pilot.press("down", "right", "down", "enter")
        assert any("text" in line and "“the bridge is closed”" in line for line in screen(inspector))
        inspector.show(make.inspection())
        assert any("text" in line and "“the bridge is closed”" in line for line in screen(inspector))
        await pilot.press("up", "left")
        assert not any("the bridge is closed" in line for line in screen(inspector))
