"""The export dialog, exports in the background, and the removal of unfinished files."""

import asyncio
import re
import signal
from pathlib import Path
from typing import Any

import pytest
from PIL import Image
from textual.pilot import Pilot
from textual.widgets import Input, Select

from app.base.storage.files import unused_file_name
from app.runs.export.background import ExportJob, run_export
from app.runs.export.request import ExportError
from app.ui.screens import export_progress
from app.ui.screens.export_progress import QuitDialog
from app.ui.screens.live.dialogs.export import ExportDialog
from app.ui.screens.live.screen import LiveScreen
from engine.base.duration import SECOND, format_duration
from tests.support.app import (
    choose_action,
    forward,
    live,
    open_live_screen,
    press,
    screen_text,
    settle,
    toasts,
    until,
    write,
)


@pytest.fixture(autouse=True)
def _in_a_folder_of_its_own(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def field(pilot: Pilot[Any], name: str) -> Input:
    return pilot.app.screen.query_one(f"#export-{name}", Input)


async def open_export_dialog(screen: LiveScreen, pilot: Pilot[Any], format_name: str = "gif") -> None:
    """Run for 14 seconds, then open the export dialog and select a format."""
    screen.sim.run_to(14 * SECOND)
    await press(pilot, "e")
    pilot.app.screen.query_one("#export-format", Select).value = format_name
    await settle(pilot)


async def wait_for_exports(pilot: Pilot[Any]) -> list[str]:
    """Wait for all exports, and return the texts of the notifications."""
    export_workers = [one for one in pilot.app.workers if one.group == "export"]
    if export_workers:  # given an empty list, Textual waits for all workers, including the run's driver
        await pilot.app.workers.wait_for_complete(export_workers)
    return toasts(pilot.app)


@pytest.mark.integration
async def test_the_default_is_an_animation_of_the_last_ten_seconds() -> None:
    async with open_live_screen() as (screen, pilot):
        await open_export_dialog(screen, pilot)
        assert isinstance(pilot.app.screen, ExportDialog)
        defaults = {name: field(pilot, name).value for name in ("from", "until", "file")}
        assert defaults == {"from": "4s", "until": "14s", "file": "gossip-7.gif"}


@pytest.mark.integration
async def test_each_format_has_its_own_defaults() -> None:
    async with open_live_screen() as (screen, pilot):
        await open_export_dialog(screen, pilot, "shiviz")
        assert field(pilot, "from").value == "0s"
        assert field(pilot, "file").value == "gossip-7.log"
        assert pilot.app.screen.query_one("#export-pane").disabled


@pytest.fixture
def jobs(monkeypatch):
    """Collect the jobs that the dialogs start, without running them."""
    started = []

    def start(self, job, recording, folder):
        started.append(job)
        folder.cleanup()

    monkeypatch.setattr(export_progress.Exports, "start", start)
    return started


@pytest.mark.integration
async def test_the_suffix_and_the_format_follow_each_other(jobs):
    async with open_live_screen() as (screen, pilot):
        await open_export_dialog(screen, pilot)
        await press(pilot, "up")
        await write(pilot, "shot.PNG")
        assert "PNG: picture" in screen_text(pilot.app) and field(pilot, "from").disabled
        await press(pilot, "down", "right")
        assert field(pilot, "file").value == "shot.svg"
        await press(pilot, "up")
        await write(pilot, "metrics.csv")
        await press(pilot, "enter")
    assert [(job.format, job.out, job.options[:4]) for job in jobs] == [
        ("csv", "metrics.csv", ("--until", "14000000us", "--from", "0us"))
    ]


@pytest.mark.integration
@pytest.mark.parametrize(("typed", "end"), [("", "10427121us"), ("10.43", "10427121us"), ("10.42s", "10420000us")])
async def test_times_are_shown_rounded_and_stay_exact(typed, end, jobs):
    async with open_live_screen() as (screen, pilot):
        screen.sim.run_to(10_427_121)
        await press(pilot, "e")
        assert (field(pilot, "from").value, field(pilot, "until").value) == ("0.43s", "10.43s")
        field(pilot, "until").value = typed or "10.43s"
        await press(pilot, "enter")
    assert jobs[0].options[:4] == ("--until", end, "--from", "427121us")


@pytest.mark.integration
async def test_the_list_saves_a_picture_of_any_pane_in_any_theme():
    async with open_live_screen() as (screen, pilot):
        screen.sim.run_to(3 * SECOND)
        theme = pilot.app.theme
        await choose_action(pilot, "a light picture")
        assert field(pilot, "file").value == "gossip-7.png"
        themes = pilot.app.screen.query_one("#export-theme")
        assert themes.value == theme
        themes.value = "swarmscope-light"
        await press(pilot, "down", "left", "enter")
        assert pilot.app.theme == theme
        assert "gossip-7.png: Events at 3 s" in await wait_for_exports(pilot)
    with Image.open("gossip-7.png") as image:
        assert (image.format, max(image.getcolors(100_000))[1]) == ("PNG", (0xF7, 0xF8, 0xFA))


@pytest.mark.integration
async def test_a_picture_of_a_small_screen_has_the_pane_that_it_shows():
    async with open_live_screen(size=(60, 18)) as (screen, pilot):
        screen.sim.run_to(3 * SECOND)
        await press(pilot, "2", "down")
        assert "▸a-02" in screen_text(pilot.app)
        await choose_action(pilot, "picture")
        await press(pilot, "right", "enter")
        await wait_for_exports(pilot)
    text = re.sub(r"<[^>]*>", "", Path("gossip-7.svg").read_text(encoding="utf-8"))
    assert "▸a-02" in text


@pytest.mark.integration
async def test_in_the_browser_a_picture_is_an_svg(jobs, monkeypatch):
    monkeypatch.setattr("app.ui.screens.live.dialogs.export_picture.AVAILABLE_FORMATS", ("svg", "csv"))
    async with open_live_screen() as (_, pilot):
        await choose_action(pilot, "screenshot")
        await press(pilot, "enter")
    assert [(job.format, job.out) for job in jobs] == [("svg", "gossip-7.svg")]


@pytest.mark.integration
@pytest.mark.parametrize("overlay", ["notice", "progress bar"])
async def test_a_picture_has_nothing_that_covers_the_panes(overlay):
    async with open_live_screen(notifications=True) as (screen, pilot):
        if overlay == "notice":
            screen.inform("Covered", timeout=3600)
        else:
            screen.mount(export_progress.ExportBar("Covered"))
        await until(pilot, lambda: "Covered" in screen_text(pilot.app))
        await open_export_dialog(screen, pilot, "svg")
        await press(pilot, "enter")
        await wait_for_exports(pilot)
        await until(pilot, lambda: ("Exported" if overlay == "notice" else "Covered") in screen_text(pilot.app))
    text = re.sub(r"<[^>]*>", "", Path("gossip-7.svg").read_text(encoding="utf-8"))
    assert "Agents" in text and "Covered" not in text


def test_a_name_that_is_taken_gets_a_number() -> None:
    Path("a.gif").touch()
    assert unused_file_name("a", ".gif") == "a-2.gif"
    assert unused_file_name("a", ".svg") == "a.svg"


@pytest.mark.integration
@pytest.mark.parametrize("format_name", ["svg", "csv"])
async def test_an_export_runs_while_the_run_continues(format_name: str) -> None:
    async with open_live_screen() as (screen, pilot):
        await open_export_dialog(screen, pilot, format_name)
        await press(pilot, "enter")
        assert pilot.app.screen is screen
        forward(screen, 10)
        messages = await wait_for_exports(pilot)
        assert any(one.startswith(f"gossip-7.{format_name}: ") for one in messages)
        assert Path(f"gossip-7.{format_name}").stat().st_size > 1000
        if format_name == "csv":
            assert Path("gossip-7.csv").read_text(encoding="utf-8").splitlines()[-1].startswith("14.0,")


@pytest.mark.integration
async def test_a_failed_export_shows_its_error() -> None:
    async with open_live_screen() as (screen, pilot):
        await open_export_dialog(screen, pilot, "csv")
        field(pilot, "file").value = "no/such/folder.csv"
        await press(pilot, "enter")
        messages = await wait_for_exports(pilot)
        assert "no/such/folder.csv cannot be written: No such file or directory" in messages


INVALID_VALUES = [
    ({"from": "9s", "until": "5s"}, '"from" cannot be later than "until"'),
    ({"until": "20s"}, '"until" cannot be later than the current time, 14s'),
    ({"from": "soon"}, "soon"),
    ({"file": "shot.jpg"}, "Cannot save a picture as .jpg"),
    ({"file": "mine"}, "mine.gif already exists"),
    ({"file": ""}, "an export needs a file name"),
    ({"file": "mine.gif"}, "mine.gif already exists"),
]


@pytest.mark.integration
async def test_invalid_values_are_refused_in_the_dialog() -> None:
    Path("mine.gif").write_bytes(b"mine")
    async with open_live_screen() as (screen, pilot):
        await open_export_dialog(screen, pilot)
        defaults = {name: field(pilot, name).value for name in ("from", "until", "file")}
        for values, error in INVALID_VALUES:
            for name, value in (defaults | values).items():
                field(pilot, name).value = value
            await press(pilot, "enter")
            assert isinstance(pilot.app.screen, ExportDialog)
            assert error in " ".join(screen_text(pilot.app).split())
    assert Path("mine.gif").read_bytes() == b"mine"


@pytest.mark.integration
async def test_quitting_deletes_an_unfinished_file() -> None:
    processes = []
    begin = asyncio.create_subprocess_exec

    async def watched(*command: Any, **options: Any) -> Any:
        processes.append(await begin(*command, **options))
        return processes[-1]

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(asyncio, "create_subprocess_exec", watched)
        async with open_live_screen() as (screen, pilot):
            await open_export_dialog(screen, pilot)
            field(pilot, "from").value = "0"
            await press(pilot, "enter")
            async with asyncio.timeout(60):
                while not any(pilot.app.exports.progress.values()):
                    await asyncio.sleep(0.01)
            assert processes[0].returncode is None
    async with asyncio.timeout(60):
        while processes[0].returncode is None:
            await asyncio.sleep(0.01)
    assert processes[0].returncode == -signal.SIGKILL
    assert not [path for path in Path.cwd().iterdir() if "gossip-7.gif" in path.name]


class HeldExport:
    """Stands in for the child process: it reports 40% and then waits until the test releases it."""

    def __init__(self):
        self.released = asyncio.Event()
        self.error = ""

    async def __call__(self, job, recording, on_progress, start):
        on_progress(0.4)
        await self.released.wait()
        if self.error:
            raise ExportError(self.error)
        return await run_export(job, recording, on_progress, start)


@pytest.fixture
def held(monkeypatch):
    export = HeldExport()
    monkeypatch.setattr(export_progress, "run_export", export)
    monkeypatch.setattr(export_progress, "REFRESH_INTERVAL_S", 0.01)
    return export


async def start_export(screen, pilot):
    await open_export_dialog(screen, pilot, "csv")
    await press(pilot, "enter")
    await until(pilot, lambda: "Exporting gossip-7.csv ████░░░░░░  40%" in screen_text(pilot.app))


@pytest.mark.integration
async def test_the_child_process_reports_its_progress():
    async with open_live_screen() as (screen, _):
        screen.sim.run_to(14 * SECOND)
        screen.lifecycle.recording.open_recorder("run.swarm").finish()
    shares = []
    summary = await run_export(ExportJob("cast", "run.cast", ("--until", "500ms")), "run.swarm", shares.append)
    assert summary.startswith("run.cast: ")
    assert shares == sorted(shares) and shares[0] < 0.2 and 0.8 < shares[-1] <= 1


@pytest.mark.integration
async def test_progress_stays_visible_in_the_menu_until_the_export_ends(held):
    async with open_live_screen() as (screen, pilot):
        await start_export(screen, pilot)
        await press(pilot, "m")
        assert pilot.app.screen is not screen
        await until(pilot, lambda: "Exporting gossip-7.csv" in screen_text(pilot.app))
        held.released.set()
        await wait_for_exports(pilot)
        await settle(pilot)
        assert "Exporting" not in screen_text(pilot.app)
        assert Path("gossip-7.csv").stat().st_size > 1000


@pytest.mark.integration
@pytest.mark.parametrize("keys", [("q",), ("ctrl+q",), ("m", "q"), ("q", "ctrl+q")])
async def test_quitting_during_an_export_asks_first_and_can_wait_for_it(held, keys):
    async with open_live_screen() as (screen, pilot):
        await start_export(screen, pilot)
        await press(pilot, *keys)
        assert isinstance(pilot.app.screen, QuitDialog)
        await press(pilot, "enter")
        assert not pilot.app._exit
        held.released.set()
        await until(pilot, lambda: pilot.app._exit)
    assert Path("gossip-7.csv").read_text(encoding="utf-8").splitlines()[-1].startswith("14.0,")


@pytest.mark.integration
async def test_the_quit_dialog_can_be_cancelled_or_quit_at_once(held):
    async with open_live_screen() as (screen, pilot):
        await start_export(screen, pilot)
        await press(pilot, "q", "escape")
        assert pilot.app.screen is screen and not pilot.app._exit
        await press(pilot, "q", "x")
        assert pilot.app._exit


@pytest.mark.integration
async def test_an_export_that_fails_while_the_user_waits_is_reported_instead_of_quitting(held):
    async with open_live_screen() as (screen, pilot):
        await start_export(screen, pilot)
        await press(pilot, "q", "enter")
        held.error = "No space left on device"
        held.released.set()
        await until(pilot, lambda: pilot.app.screen is screen)
        assert "No space left on device" in toasts(pilot.app)
        assert not pilot.app._exit


@pytest.mark.integration
async def test_a_second_export_to_the_same_file_is_refused(held):
    async with open_live_screen() as (screen, pilot):
        await start_export(screen, pilot)
        await open_export_dialog(screen, pilot, "csv")
        await press(pilot, "enter")
        assert "An export to gossip-7.csv is already running" in screen_text(pilot.app)


@pytest.mark.integration
async def test_a_log_of_side_by_side_runs_is_of_the_selected_side() -> None:
    async with open_live_screen({"f": 1}, scenario="finality") as (screen, pilot):
        screen.driver.go_to_time(2 * SECOND)
        screen.show_side(1)
        await press(pilot, "e")
        pilot.app.screen.query_one("#export-format", Select).value = "shiviz"
        await settle(pilot)
        await press(pilot, "enter")
        await wait_for_exports(pilot)
        assert "pre-prepare" in Path("finality-7.log").read_text(encoding="utf-8")


@pytest.mark.integration
async def test_an_export_needs_no_temporary_folder(monkeypatch):
    monkeypatch.setattr("tempfile.tempdir", "/no/such/folder")
    async with open_live_screen() as (screen, pilot):
        await open_export_dialog(screen, pilot, "csv")
        field(pilot, "file").value = "no/such/folder.csv"
        await press(pilot, "enter")
        assert "set TMPDIR to a writable folder" in screen_text(pilot.app)
        field(pilot, "file").value = "run.csv"
        await press(pilot, "enter")
        await wait_for_exports(pilot)
    assert [path.name for path in Path().iterdir()] == ["run.csv"]


@pytest.mark.integration
async def test_a_causal_trace_is_exported_as_it_is_shown() -> None:
    async with open_live_screen() as (screen, pilot):
        screen.sim.run_to(5 * SECOND)
        screen.causes.explain(screen.sim.events)
        await settle(pilot)
        await press(pilot, "w")
        events = pilot.app.screen.events
        await press(pilot, "e", "enter")
        await wait_for_exports(pilot)
    lines = Path(f"gossip-7-why-{events[-1].index}.mmd").read_text(encoding="utf-8").splitlines()
    times = [line.split(": ")[1].split()[0] for line in lines if ": " in line]
    assert len(events) > 1 and times == [format_duration(event.time) for event in events]


@pytest.mark.integration
async def test_all_branches_are_exported_to_shiviz() -> None:
    async with open_live_screen() as (screen, pilot):
        await open_export_dialog(screen, pilot, "shiviz")
        pilot.app.screen.query_one("#export-branches", Select).value = "all"
        await press(pilot, "enter")
        await wait_for_exports(pilot)
    assert Path("gossip-7.log").read_text(encoding="utf-8").splitlines()[2] == "=== branch 1 ==="


@pytest.mark.integration
async def test_key_export() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 60)
        await press(pilot, "e")
        assert isinstance(screen.app.screen, ExportDialog)
        await press(pilot, "escape")
        assert live(screen.app) is screen
