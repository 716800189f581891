"""The control run on the live screen: its column, its charts, its verdict and its comparison."""

import asyncio
import math
import re

import pytest
from msgspec.structs import replace

from app.entry.commandline.cli import main
from app.runs.control_run.frames import without_compared_delays
from app.runs.control_run.lines import closing_lines
from app.runs.links.reader import read_link
from app.runs.links.writer import write_link
from app.runs.live.replays import ensure_checked, open_replay_session
from app.ui.application import SwarmscopeApp
from app.ui.screens.live.several_runs.compare import CompareScreen
from app.ui.settings.settings import Settings
from engine.base.commands.grammar import parse_script
from engine.base.duration import SECOND
from engine.declarations.recent import Percentile
from engine.declarations.work import work_of
from scenarios.launch import read_script
from scenarios.registry import find
from swarmscope import MetricSpec, MetricView, simulate
from tests.support.app import (
    NARROW,
    WIDE,
    Clock,
    forward,
    live,
    open_application,
    open_live_screen,
    press,
    screen_text,
    toasts,
    until,
    within,
)
from tests.support.random_faults import demo_screen, play_until, read, rewind

pytestmark = pytest.mark.integration

OUTAGE = "at 2s crash r0,r1,c-1\nat 5s restart r0,r1,c-1"  # PBFT's window is 3 s, so the period ends at about 8 s

COUNTER = '''
from swarmscope import Agent, Scenario, metric

class Ticker(Agent):
    durable = ("ticks",)

    def __init__(self):
        self.ticks = 0

    def on_start(self):
        self.ctx.set_timer("tick", 100_000)

    def on_timer(self, name):
        self.ticks += 1
        HANDLER
        self.on_start()

class Counter(Scenario):
    name = "counter"
    title = "Counter"

    def population(self):
        return [("t", "ticker"), ("u", "ticker")]

    def create(self, name, role):
        return Ticker()

    @metric
    def ticks(self, sim):
        """ticks so far"""
        METRIC
        return sim.agents[0].ticks
'''


def script(text):
    return tuple(parse_script(text, {}))


def counter(tmp_path, handler="pass", metric="pass"):
    path = tmp_path / "counter.py"
    path.write_text(COUNTER.replace("HANDLER", handler).replace("METRIC", metric))
    return open_live_screen(scenario=str(path), script=script("at 1.05s crash t"))


def committed(seconds, commands=""):
    return simulate("pbft", preset="demo", seed=1, until=seconds, script=commands).metrics()["committed"]


def metric(screen, name):
    return next(row for row in screen.panes.metrics._metrics if row.name == name)


async def frame_at(screen, pilot, seconds):
    return await rewind(screen, pilot, round(seconds * SECOND))


async def test_a_fault_that_touches_nothing_changes_no_metric():
    async with demo_screen("auction", 2, WIDE, script=script("at 10s loss 1%\nat 10s loss 0%")) as (
        screen,
        pilot,
    ):
        assert "no fault" not in "".join((await frame_at(screen, pilot, 9)).metrics)
        frame = await frame_at(screen, pilot, 20)
        assert {row.control for row in frame.rows.values()} == {"same"}


async def test_a_second_fault_is_not_blamed_for_the_first():
    commands = script("at 2s crash r0\nat 5s restart r0\nat 7s crash r3")
    async with demo_screen("pbft", 1, WIDE, script=commands) as (screen, pilot):
        for seconds, control in ((8, "1"), (4.9, "0")):
            await frame_at(screen, pilot, seconds)
            assert (metric(screen, "view").value, metric(screen, "view").control) == ("1", control)
            assert ("last crash: with │  without" if seconds == 8 else "with fault │ no fault") in screen_text(
                pilot.app
            )


async def test_while_work_has_stopped_the_table_compares_a_delay_that_includes_the_waiting_work():
    async with demo_screen("scaling", 911, WIDE, script=script("at 8s crash coordinator")) as (screen, pilot):
        lines = (await frame_at(screen, pilot, 12.5)).metrics
        assert "no fault" in "".join(lines)
        own, control = re.findall(r"([\d.]+)s\b", next(line for line in lines if "latency p95" in line))
        assert float(own) > 12.5 - 8 > float(control)


def test_while_work_has_stopped_the_table_compares_no_delay_that_omits_the_waiting_work():
    row = MetricView("delay", "delay", "0.2", unit="s", window=3_000_000, control="0.3")
    [shown] = without_compared_delays((row,), [MetricSpec("delay", "", recent=Percentile(0.5, "delay"))])
    assert (shown.value, shown.control) == ("0.2", "")


def answered(frame):
    """Return the requests that the summary gives for this run and for the control, or () if it compares none."""
    found = re.search(r"answered +(\d+) +(\d+)", "\n".join(frame.metrics))
    return tuple(map(int, found.groups())) if found and "this run" in "".join(frame.metrics) else ()


@pytest.mark.parametrize("size", [NARROW, WIDE, (200, 55)])
async def test_the_summary_gives_the_gap_between_the_two_runs(size):
    outage = "at 2s crash r1,r2\nat 6s restart *"
    async with demo_screen("pbft", 1, size, script=script(outage)) as (screen, pilot):
        for seconds in (4, 7.5, 4):
            frame = await rewind(screen, pilot, round(seconds * SECOND), with_chart=True)
            own, normal = (committed(seconds, commands) - committed(2) for commands in (outage, ""))
            assert re.search(rf"answered +{own} +{normal}\b", "\n".join(frame.metrics))
            assert "▒ " in "".join(frame.metrics) or size == NARROW


async def test_messages_has_no_mark_once_the_run_has_recovered_from_a_fault_that_stays():
    async with demo_screen("pbft", 1, (200, 55), script=script("at 3s crash r0")) as (screen, pilot):
        for seconds, has_recovered in ((5.4, False), (8, True)):
            await rewind(screen, pilot, round(seconds * SECOND), with_chart=True)
            assert screen.control.verdict.has_recovered == has_recovered
            assert ("none from r0" in screen_text(pilot.app)) != has_recovered


async def test_the_summary_stays_with_the_focus_and_v_reaches_the_other_views():
    async with demo_screen("pbft", 1, WIDE, script=script(OUTAGE)) as (screen, pilot):
        await rewind(screen, pilot, 4 * SECOND, with_chart=True)
        seen = []
        for key in ("4", "v", "v", "v"):
            await press(pilot, key)
            frame = await read(screen, pilot, with_chart=True)
            seen.append((screen.panes.metrics.shown_view, bool(answered(frame)), screen.panes.metrics.has_focus_within))
        assert seen == [
            ("summary", True, True),
            ("table", False, True),
            ("charts", False, True),
            ("summary", True, True),
        ]


async def test_the_verdict_outlasts_the_recovery_and_returns_on_a_rewind():
    async with demo_screen("pbft", 1, WIDE, script=script("at 2s crash r0\nat 6s restart r0")) as (screen, pilot):
        for seconds, has_verdict in ((1, False), (10, True), (40, False), (10, True)):
            frame = await rewind(screen, pilot, seconds * SECOND, with_chart=True)
            assert ("▒ " in "".join(frame.metrics)) == has_verdict
            assert "up (need 3)" in "".join(frame.metrics) and "0┤" in "".join(frame.metrics)
            status_line = screen_text(pilot.app).splitlines()[1]
            assert ("Recovered after an outage of 2.3 s" in status_line) == has_verdict


async def test_a_zoomed_summary_lists_the_harms_the_waiting_work_and_the_delay():
    async with demo_screen("auction", 1, WIDE, script=script("at 5s loss 70%")) as (screen, pilot):
        await rewind(screen, pilot, 50 * SECOND, with_chart=True)
        await press(pilot, "4", "z")
        text = screen_text(pilot.app)
        own, normal = work_of(screen.sim), work_of(screen.control.controls.current.history.sim)
        assert re.search(r"at t=5s +this run +no fault", text)
        assert re.search(f"tasks unfinished: {own.waiting} now +▒ more than without the fault", text)
        assert re.search(r"tasks expired +\d+ +\d+", text)
        assert "wait to start" in text and screen.control.scoreboard(()).chart.normal[-1][1] == normal.waiting


async def test_enter_enlarges_the_chart_of_a_metric():
    async with demo_screen("pbft", 1, WIDE) as (screen, pilot):
        screen.metric_detail._other_runs = None
        await rewind(screen, pilot, 3 * SECOND, with_chart=True)
        await press(pilot, "4", "v", "down", "enter")
        assert pilot.app.screen is screen and screen.panes.metrics.detail_metric == "view_changes"


async def test_events_gives_the_recovery_from_a_period_that_max_speed_has_skipped():
    async with demo_screen("pbft", 1, WIDE, script=script(OUTAGE)) as (screen, pilot):
        play_until(screen, 40 * SECOND)  # as at max speed, the control has not even started
        screen.draw(everything=True)
        await until(pilot, lambda: not screen.control.controls.has_work)
        assert "no fault" not in screen_text(pilot.app)
        await press(pilot, "d")
        assert "rewind into the fault period" in toasts(screen.app)[-1]
        assert any(line.text.startswith("Recovered after an outage") for line in closing_lines(screen.control.controls))


@pytest.mark.parametrize("name", ["gossip", "auction", "pow", "pbft", "scaling"])
async def test_a_narrow_pane_has_straight_columns(name):
    async with demo_screen(name, 1, NARROW, script=script("at 3s loss 60%")) as (screen, pilot):
        title, *lines = [line[1:] for line in (await frame_at(screen, pilot, 40)).metrics]
        assert len({line.index("│") for line in lines if "│" in line}) == 1
        text = "\n".join(lines)
        assert "no fault" in text
        assert re.search(r"rate \d+s" if name == "gossip" else r"\+\d+ ?· ?\d+s", title)  # all of gossip's rows fit
        assert ("mining luck" in text) == (name == "pow")


async def test_a_large_pane_has_charts_with_the_values_of_the_control():
    async with demo_screen("pbft", 1, (200, 55), script=script("at 2s crash r0,r1")) as (screen, pilot):
        lines = (await frame_at(screen, pilot, 10)).metrics
        assert f"{metric(screen, 'committed').value} │ {committed(10)}" in lines[2]
        assert "with fault │ no fault" in "".join(lines)
        assert "d Compare" in lines[0]
        assert sum(not line[1:].strip() for line in lines) <= 2


@pytest.mark.parametrize(("repair", "is_offered"), [("", True), ("at 30s duplicate 0%", False)])
async def test_d_is_offered_after_the_chart_has_stopped_if_the_fault_is_active(repair, is_offered):
    async with demo_screen("scaling", 5, WIDE, script=script(f"at 10s duplicate 10%\n{repair}")) as (screen, pilot):
        title = (await frame_at(screen, pilot, 70)).metrics[0]
        controls = screen.control.controls
        assert controls.verdict().chart.is_final
        assert ("d Compare" in title) == is_offered
        await press(pilot, "d")
        assert isinstance(pilot.app.screen, CompareScreen) == is_offered


async def test_a_control_that_is_too_large_comes_to_rest_and_metrics_says_so(monkeypatch):
    monkeypatch.setattr("app.runs.control_run.run.EVENT_ALLOWANCE", 200)
    async with demo_screen("pbft", 1, WIDE, script=script("at 1s crash *")) as (screen, pilot):
        assert "too large to compare" in "".join((await frame_at(screen, pilot, 20)).metrics)
        assert not screen.control.controls.has_work
        await press(pilot, "d")
        assert "too large to compare" in toasts(screen.app)[-1]


@pytest.mark.parametrize(
    ("name", "fault", "axis"), [("gossip", "at 17s loss 70%", r"time +\d.*"), ("scaling", "at 14s kill 2", r"\d+┤")]
)
async def test_d_gives_both_sides_the_same_axes(name, fault, axis):
    commands = tuple(read_script(fault, find(name)))
    async with demo_screen(name, 1, WIDE, script=commands) as (screen, pilot):
        await frame_at(screen, pilot, 22)
        await press(pilot, "d")
        lines = screen_text(pilot.app).split("\n")
        left, right = (re.findall(axis, "\n".join(within(view, lines))) for view in pilot.app.screen.panes.main_views)
        assert left == right != []


async def test_d_keeps_the_stall_and_the_columns_of_the_live_screen():
    async with demo_screen("pbft", 1, WIDE, script=script("at 3s crash r1,r2")) as (screen, pilot):
        live_values = [row[:2] for row in (await frame_at(screen, pilot, 9)).rows.values()]
        await press(pilot, "d")
        for side in ("fault", "no fault"):
            frame = await read(pilot.app.screen, pilot)
            assert [row[:2] for row in frame.rows.values()][:6] == live_values  # the live screen has a plot below them
            assert f"Agents: {side}" in frame.agents[0]
            assert "no request answered" in frame.status_line[0]
            await press(pilot, "x")


async def test_a_frozen_agent_is_not_up_and_keeps_its_state_for_selectors():
    async with demo_screen("pbft", 1, WIDE, script=script("at 1s freeze r2,r3")) as (screen, pilot):
        await frame_at(screen, pilot, 1.1)
        assert "4/6 up" in screen_text(pilot.app)
        assert re.search("r2 +◐ frozen", screen_text(pilot.app))
        screen.sim.apply("crash state:backup")
        assert screen.sim.lifecycle.is_down(2)


async def test_events_says_that_a_filter_hides_everything():
    async with demo_screen("pbft", 1, WIDE, script=script(OUTAGE)) as (screen, pilot):
        await frame_at(screen, pilot, 3)
        await press(pilot, "5", "slash", "x", "x", "enter")
        assert "No events match the filter." in screen_text(pilot.app)


async def test_the_control_waits_at_max_speed_and_catches_up_in_a_pause():
    async with demo_screen("pbft", 1, WIDE, script=script(OUTAGE)) as (screen, pilot):
        await frame_at(screen, pilot, 3)
        driver = screen.driver
        driver.speed, driver._paused = None, False  # the run appears to play, but only the test advances it
        play_until(screen, 4 * SECOND)
        screen.draw(everything=True)
        assert {(row.control, row.control_series) for row in screen.panes.metrics._metrics} == {("", ())}
        driver.paused = True
        driver.wake()
        await until(pilot, lambda: metric(screen, "committed").control == str(committed(4)))


async def test_charts_draw_the_control_from_the_fault_on():
    async with demo_screen("pbft", 1, WIDE, script=script("at 2s crash r0,r1")) as (screen, pilot):
        screen.metric_detail._other_runs = None
        await frame_at(screen, pilot, 10)
        row = metric(screen, "committed")
        assert 0.15 < sum(map(math.isnan, row.control_series)) / len(row.series) <= 0.2
        await press(pilot, "4", "v", "z")
        lines = screen_text(pilot.app).split("\n")
        assert f"no fault {committed(10)}" in "".join(lines)
        chart = [line for line in lines if re.match(r".[ \d]+[┤│]", line)]
        assert re.search("[▁─▔]{5}", "".join(chart[: len(chart) // 3]))  # far above the stalled run


async def test_d_plays_the_control_beside_the_run_and_leaves_the_run_alone():
    async with demo_screen("pbft", 1, WIDE, script=script(OUTAGE)) as (screen, pilot):
        before = await frame_at(screen, pilot, 4)
        await press(pilot, "d")
        both = pilot.app.screen
        assert isinstance(both, CompareScreen)
        assert "fault and no fault" in screen_text(pilot.app)
        for seconds in (4, 9, 3):
            both.driver.go_to_time(seconds * SECOND)
            values = [side.sim.metrics()["committed"] for side in both.branches.sides]
            assert values == [committed(seconds, OUTAGE), committed(seconds)]
        both.driver.go_to(0)
        assert len({side.sim.digest for side in both.branches.sides}) == 1
        await press(pilot, "escape")
        assert (await read(screen, pilot)).metrics == before.metrics
        assert (screen.driver.history.branch.now, len(screen.driver.history.tree.branches)) == (4 * SECOND, 1)


async def test_d_offers_the_control_among_the_branches():
    async with open_live_screen() as (_, pilot):
        await press(pilot, ".", ".", ",", "c", "d")
        assert re.search(r"no fault +this run without “crash a-01”.*\n.*branch 1", screen_text(pilot.app))
        await press(pilot, "up", "enter")
        assert pilot.app.screen.branches.labels == ("fault", "no fault")


async def test_a_users_scenario_needs_no_declaration(tmp_path):
    async with counter(tmp_path) as (screen, pilot):
        assert (await frame_at(screen, pilot, 3)).rows["ticks"][:2] == ("10", "30")
        await frame_at(screen, pilot, 30)
        assert screen.sim.fault_log.periods and screen.control.verdict is None
        assert "Cost" not in screen.panes.events._list.full_text + screen_text(screen.app)  # it measures no work


@pytest.mark.parametrize("where", ["handler", "metric"])
async def test_an_error_in_the_control_does_not_affect_the_run(tmp_path, where):
    code = {
        "handler": "assert self.id or self.ticks < 20, 'overflow'",
        "metric": "assert sim.agents[0].ticks < 20, 'overflow'",
    }
    async with counter(tmp_path, **{where: code[where]}) as (screen, pilot):
        assert (await frame_at(screen, pilot, 3)).rows["ticks"][:2] == ("10", "?")
        assert "overflow" in metric(screen, "ticks").help
        assert (screen.sim.failures, screen.sim.sample_error, toasts(pilot.app)) == ((), None, [])
        assert (await frame_at(screen, pilot, 1.5)).rows["ticks"][:2] == ("10", "15")


async def test_side_by_side_runs_have_no_control():
    async with demo_screen("delegation", 1, WIDE, script=script("at 1s crash w-2")) as (screen, pilot):
        await frame_at(screen, pilot, 2)
        assert "no fault" not in screen_text(pilot.app)


async def test_a_recording_a_link_and_exports_show_the_values_of_the_live_screen(tmp_path):
    file = str(tmp_path / "run.swarm")
    async with demo_screen("pbft", 1, WIDE, script=script("at 1s latency 200ms")) as (screen, pilot):
        for command in ("pay c-1 c-2 5", "latency default", "crash r0", "pay c-2 c-1 5"):
            forward(screen, 100)
            screen.run_command(command)
        forward(screen, 100)
        frame = await read(screen, pilot)
        costs, chart = closing_lines(screen.control.controls), screen.control.scoreboard(()).chart
        work = screen.control.scoreboard(()).rows[0]
        screen.lifecycle.recording.open_recorder(file).finish()
        link = write_link("https://example.org/", "pbft", screen.session.params, screen.driver.runs)
    assert {row.control for row in frame.rows.values()} - {"same", "", "…"}

    for session in (open_replay_session(file), read_link(link, {})):
        app = SwarmscopeApp(replace(ensure_checked(session), paused=True), clock=Clock(), settings=Settings())
        async with open_application(app) as pilot:
            live(app).driver.go_to_end()
            assert (await read(live(app), pilot)).rows == frame.rows
            assert closing_lines(live(app).control.controls) == costs
            assert live(app).control.scoreboard(()).chart == chart

    for form, options in (("svg", ()), ("cast", ("--from", f"{frame.now}us"))):
        path = tmp_path / f"run.{form}"
        await asyncio.to_thread(main, ["export", file, "--to", form, "--size", "120x40", *options])
        text = re.sub(r"<[^>]*>|\\u001b\[[\d;]*\w|&#160;|\s", "", path.read_text())
        assert f"answered{work.own}{work.other}" in text
