"""The Messages pane and its views."""

from typing import Any

import pytest

from engine.base.viewdata.panes import NetworkView
from tests.support import views as make
from tests.support.widgets import bench, posted, screen
from widgets.messages.pane import MessagesPane


def network_at(agents: int = 12, **options: Any) -> NetworkView:
    return make.network_view(agents, options.pop("moving", 0), **options)


@pytest.mark.integration
async def test_a_key_or_a_click_on_its_name_switches_the_view() -> None:
    pane = MessagesPane()
    async with bench(pane, size=(100, 24)) as (app, pilot):
        pane.show_network(network_at(8))
        pane.show_log(make.log_view(50))
        pane.focus()
        await pilot.pause()
        assert "2 Messages ─ network · exchanges · sequence · log · pending" in screen(pane)[0].replace("━", "─")
        await pilot.press("v")
        assert pane.view_name == "exchanges"
        await pilot.press("v")
        assert pane.view_name == "sequence"
        assert app.focused is pane.sequence
        await pilot.press("v")
        assert pane.view_name == "log"
        assert "push fact" in "".join(screen(pane.event_log))
        assert app.focused is pane.event_log
        column = screen(pane)[0].index("network")
        await pilot.click(MessagesPane, offset=(column + 2, 0))
        assert pane.view_name == "network"
        assert len(posted(app, MessagesPane.ViewChanged)) == 4
