"""The keys of the live screen act on real processes."""

import pytest

from app.runs.live.session import Session
from app.runs.real_programs.node.source import NodeProcesses
from app.runs.real_programs.realtime.launch import launch_real_time
from app.ui.application import SwarmscopeApp
from tests.support.processes import EXAMPLE_NODES, PYTHON, status_of, until


@pytest.mark.integration
async def test_keys_pause_crash_and_restart_the_process_and_show_its_standard_error():
    program = [
        "sh",
        "-c",
        r'printf "\033[32m$$\033[0m\n" >&2; exec "$@"',
        "sh",
        *PYTHON,
        str(EXAMPLE_NODES / "unique_ids.py"),
    ]
    source = NodeProcesses(program, init_timeout_s=90)
    params = {"workload": "unique-ids", "nodes": 1, "time_limit": 600}
    run = launch_real_time("node", params, 0, (), source, is_headless=False)
    app = SwarmscopeApp(Session("node", params, 0, real_time=run))
    async with app.run_test(size=(80, 24)) as pilot:
        await until(lambda: run.sim.meters.value("succeeded"))
        log = source.standard_error()["n1"]
        await pilot.press("space")
        await until(lambda: status_of(int(log[0])) == "stopped")
        await until(lambda: any("will notice" in notice.message for notice in app._notifications))
        await pilot.press("comma", "c")
        await until(lambda: any("Press end to return" in notice.message for notice in app._notifications))
        assert status_of(int(log[0])) == "stopped"
        await pilot.press("end")
        await until(lambda: app.screen.driver.is_at_present)
        await pilot.press("c")
        await until(lambda: status_of(int(log[0])) == "gone")
        await pilot.press("r", "space")
        await until(lambda: run.sim.agents[0].is_ready)
        await pilot.press("space", "S")
        assert list(app.screen.query_one("Log").lines)[:2] == list(log)
    assert not app.errors and run.error is None
    await until(lambda: status_of(int(log[1])) == "gone")
