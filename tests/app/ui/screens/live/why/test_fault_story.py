"""`W` and `w` name the faults behind the status line and behind a sentence of Events."""

import asyncio
from itertools import count

import pytest

from app.runs.cause_search.event_search import UNKNOWN_CAUSE
from app.runs.cause_search.harm_gauges import HarmGauge
from app.runs.cause_search.harm_search import HarmSearch
from app.ui.screens.live.why.cause_list import CauseList
from app.ui.screens.live.why.why import INTERNAL_ERROR, REPLAYING, StoryScreen, WhyScreen
from engine.base.duration import NEVER, SECOND
from engine.base.viewdata.story_lines import StoryHeadline
from scenarios.registry import find
from tests.support.app import NARROW, open_live_screen, press, screen_text, settle, toasts, until
from tests.support.commentary import set_stories
from tests.support.why_dialogs import answer, demo_at, dialog_text, select_sentence

pytestmark = pytest.mark.integration

HEALED_PARTITION = "at 28.002s partition miner-[1-4] | *; at 89.871s heal"
AFTER_THE_STORY_S = 10  # the verdict on a crash of PBFT's primary at 3 s has replaced the last stop


async def explain_sentence(screen, pilot, is_wanted, key="w"):
    """Select a sentence and press `key`. For one that names an item, only `enter` opens the chain."""
    line = await select_sentence(screen, pilot, is_wanted)
    await press(pilot, key)
    return line


async def test_the_story_has_the_fault_its_detection_and_the_recovery():
    async with demo_at("pbft", 1, "at 3s crash r0", AFTER_THE_STORY_S) as (screen, pilot):
        await press(pilot, "W", "down")
        text = await answer(pilot)
        assert "Active fault" not in text
        parts = ["A replica asks for a new view", "Main events since the fault"]
        parts += ["3.000s", "timed out waiting for r0", "View 1 started"]
        assert [text.index(part) for part in parts] == sorted(map(text.index, parts))
        await press(pilot, "enter")
        await until(pilot, lambda: screen.sim.now == 3 * SECOND)


async def test_the_story_says_which_faults_cost_the_quorum():
    script = "at 0.93s crash r1; at 0.93s crash r2; at 4.54s restart r2; at 8.77s crash r2; at 10.77s restart r2"
    async with demo_at("pbft", 255404, script, 14.4) as (_, pilot):
        await press(pilot, "W", "down")
        steps = pilot.app.screen.query_one(CauseList).steps
        losses = [(step.time, step.text[:10]) for step in steps if "2 of 4 replicas up, 3 needed" in step.detail]
        assert losses == [(930_000, "r2 crashed"), (8_770_000, "r2 crashed")]
        assert dialog_text(pilot).count("r2 restarted") == 2


async def test_during_a_skip_the_title_is_about_the_moment_that_the_run_has_reached():
    async with demo_at("pbft", 1, "at 3s crash r0,r1", 6) as (screen, pilot):
        drawn = screen.renderer.headline
        screen.driver.skip_ahead(lambda _: None)
        screen.driver.history.advance(12 * SECOND, NEVER)  # a seek draws few frames
        screen.action_explain_status_line()
        explained = screen.renderer.headline
        screen.draw(everything=True)
        assert drawn.texts != explained.texts == screen.renderer.headline.texts
        screen.driver.go_to_time(12 * SECOND)
        await settle(pilot)
        assert explained.texts[0][:40] in dialog_text(pilot)


async def test_a_fork_long_after_the_recovery_is_not_part_of_the_story():
    async with demo_at("pow", 169290, HEALED_PARTITION, 600) as (_, pilot):
        await press(pilot, "W", "down")
        assert isinstance(pilot.app.screen, WhyScreen)
        assert pilot.app.screen.events[-1].time > 570 * SECOND
        assert "Cause" not in await answer(pilot) and "competing with" in dialog_text(pilot)


async def test_the_summary_of_a_fault_opens_its_story():
    async with demo_at("pbft", 1, "at 1s partition r0,r1 | *; at 2s heal", 9) as (screen, pilot):
        await explain_sentence(screen, pilot, lambda line: line.is_summary)
        await press(pilot, "down")
        assert isinstance(pilot.app.screen, StoryScreen)
        assert "Network partitioned" in dialog_text(pilot) and "Partition healed" in dialog_text(pilot)


async def test_a_reason_that_names_the_cause_replaces_the_other_faults():
    script = "at 2s freeze w-2; at 2.5s thaw w-2; at 8s crash w-1; at 9s duplicate 5%"
    async with demo_at("scaling", 3, script, 15, NARROW) as (screen, pilot):
        line = await explain_sentence(screen, pilot, lambda line: "declares w-1 dead" in line.text, "enter")
        text = await answer(pilot)
        assert f"Why: {line.text.removesuffix('.')} After 6s without a heartbeat" in text
        assert "because of its crash." in text and "Cause" not in text
        assert "duplicate" not in text and "w-2" not in text


async def test_an_unknown_cause_stands_above_the_faults_of_the_events_time():
    script = "at 1s freeze b-2; at 1.5s thaw b-2; at 3s crash b-1; at 3s loss 100% b-1 > *; at 7.8s duplicate 5%"
    async with demo_at("streams", 3, script, 8, NARROW) as (screen, pilot):
        await explain_sentence(screen, pilot, lambda line: "fences b-1" in line.text, "enter")
        active = "Active fault: b-1 crashed, since t=3s. Active fault: loss 100% b-1 > *, since t=3s."
        assert f"{UNKNOWN_CAUSE} {active} Earlier fault: b-2 frozen, from t=1s to t=1.5s. ─" in await answer(pilot)


async def test_a_reason_has_no_sentence_about_an_unknown_cause(monkeypatch):
    set_stories(monkeypatch, find("scaling"), None)  # a stop would replace the line
    async with demo_at("scaling", 3, "at 8s crash w-1; at 8s loss 100% w-1 > *", 15, NARROW) as (screen, pilot):
        await explain_sentence(screen, pilot, lambda line: "declares w-1 dead" in line.text, "enter")
        text = await answer(pilot)
        assert "After 6s without a heartbeat" in text and "unknown" not in text and "Active fault" not in text


async def test_a_routine_event_keeps_its_chain_and_gets_no_verdict():
    async with demo_at("pbft", 1, "at 1s crash r3", 3) as (screen, pilot):
        await explain_sentence(screen, pilot, lambda line: line.tone == "good" and not line.is_summary, "enter")
        text = dialog_text(pilot)
        assert len(pilot.app.screen.events) > 1
        assert "Cause" not in text and REPLAYING not in text and "unknown" not in text


async def test_the_dialog_opens_before_the_answer_and_escape_ends_the_search(monkeypatch):
    steps = []
    monkeypatch.setattr(HarmSearch, "steps", lambda _: map(steps.append, count()))
    async with demo_at("pbft", 1, "at 3s crash r0", AFTER_THE_STORY_S) as (screen, pilot):
        await press(pilot, "W")
        await until(pilot, lambda: len(steps) > 1)
        assert REPLAYING in dialog_text(pilot)
        await press(pilot, "escape")
        assert pilot.app.screen is screen
        taken = len(steps)
        await asyncio.sleep(0.05)
        assert len(steps) == taken


async def test_w_in_the_list_explains_that_line_and_escape_returns_to_the_list():
    async with demo_at("auction", 23, "at 4s latency 600ms", 10, NARROW) as (screen, pilot):
        await press(pilot, "W", "down", "down")
        story = pilot.app.screen
        step = story.query_one(CauseList).steps[1]
        await press(pilot, "w")
        text = await answer(pilot)
        assert f"Why: {step.text.removesuffix('.')} A manager" in text and "600ms" in text
        assert "Main events since the fault" not in screen_text(pilot.app)
        await press(pilot, "escape")
        assert pilot.app.screen is story and "Main events since the fault" in screen_text(pilot.app)
        await press(pilot, "w", "down", "enter")
        await until(pilot, lambda: pilot.app.screen is screen and screen.sim.events == step.event)


async def test_a_fork_in_the_status_line_is_explained_instead_of_an_earlier_attack():
    script = "at 30s hashpower miner-1 0.51; at 30s double-spend miner-1 miner-2 2"
    async with demo_at("pow", 31, script, 120) as (screen, pilot):
        assert screen.renderer.headline.texts[0].startswith("Fork: one branch has 2 blocks, the other 1")
        await press(pilot, "W", "down")
        assert "mines block #24" in dialog_text(pilot) and "competing with" in dialog_text(pilot)
        assert pilot.app.screen.events[-1].time > 110 * SECOND


async def test_a_violation_opens_on_the_fault_that_was_needed():
    script = "at 5.5s freeze a-09; at 11s thaw a-09; at 17s byzantine a-09 liar"
    async with demo_at("gossip", 11, script, 23, NARROW) as (_, pilot):
        await press(pilot, "W")
        await until(pilot, lambda: "“Needed” means" in dialog_text(pilot))
        causes = pilot.app.screen.query_one(CauseList)
        assert causes.steps[causes.position].text == "Fault: byzantine a-09 liar (needed)"
        await until(pilot, lambda: "Fault: byzantine a-09 liar (needed)" in dialog_text(pilot))  # it scrolls later


async def test_each_step_of_a_chain_has_its_sentence():
    async with demo_at("pbft", 1, "at 3s crash r0", 5.2) as (screen, pilot):
        await explain_sentence(screen, pilot, lambda line: "View 1 started" in line.text)
        await press(pilot, "w", "w")
        *earlier, last = pilot.app.screen.query_one(CauseList).steps
        assert any("timed out" in step.text for step in earlier) and "View 1 started" in last.text


async def test_a_retry_follows_the_failure_that_set_its_timer():
    async with demo_at("auction", 32885, "at 12.1s crash m-1", 26.9) as (screen, pilot):
        await explain_sentence(screen, pilot, lambda line: "re-announces t-25" in line.text)
        assert "No award for t-25" in dialog_text(pilot)


async def test_the_story_is_that_of_the_side_that_the_status_line_names():
    async with demo_at("finality", 1, "at 10s crash node-1,node-2", 60) as (_, pilot):
        await press(pilot, "W")
        text = dialog_text(pilot)
        assert "Main events since the fault · PBFT: No quorum" in text and REPLAYING not in text
        assert "timed out" in text and "mines" not in text


async def test_a_comparison_explains_its_divergence():
    async with demo_at("pbft", 1, "at 1s crash r3", 2) as (_, pilot):
        await press(pilot, "d", "W")
        assert toasts(pilot.app)[-1].startswith("Diverged at 1s") and "crash r3" in toasts(pilot.app)[-1]


async def test_the_status_line_has_an_answer_once_something_has_happened():
    async with open_live_screen({"rumours": 0}) as (screen, pilot):
        await press(pilot, "W")
        assert toasts(pilot.app) == ["Nothing has happened yet."]
    async with demo_at("gossip", 1, "", 1) as (screen, pilot):
        await press(pilot, "W")
        assert screen.renderer.headline.texts[0].startswith("Update f1 v1 is spreading")
        assert "it has yet to reach 14 agents" in dialog_text(pilot)


async def test_a_worker_that_leaves_after_its_last_task_is_explained_by_its_scale_down():
    async with demo_at("scaling", 14304, "at 12.3s crash w-2", 32) as (screen, pilot):
        await explain_sentence(screen, pilot, lambda line: "w-7 left the run" in line.text)
        steps = pilot.app.screen.query_one(CauseList).steps
        assert "removes w-7 rather than" in steps[0].text and steps[0].time == 30 * SECOND
        assert "w-7 left the run" in steps[-1].text


async def test_the_dialog_shows_the_control_runs_result_and_the_progress_until_the_answer(monkeypatch):
    def endless_replay(search):
        search.replays.count = 3
        return (None for _ in count())

    monkeypatch.setattr(HarmSearch, "steps", endless_replay)
    async with demo_at("streams", 3, "at 3s crash b-1", 12, NARROW) as (_, pilot):
        await press(pilot, "W")
        await until(pilot, lambda: "(replay 3)" in dialog_text(pilot))
        assert "Catching up: 11 commands unfinished" in dialog_text(pilot)


async def test_just_after_a_repair_the_answer_is_about_the_repaired_agent_and_needs_no_cause(monkeypatch):
    set_stories(monkeypatch, find("pbft"), None)
    async with demo_at("pbft", 1, "at 3s crash r0; at 5s restart r0", 5, NARROW) as (screen, pilot):
        assert screen.sim.trace.is_command(screen.renderer.headline.index)
        await press(pilot, "W")
        text = dialog_text(pilot)
        assert "r0 restarted" in text and pilot.app.screen.reason.points
        assert REPLAYING not in text and "Cause" not in text


def planted_bug(*_):
    raise AttributeError("planted")


async def test_a_bug_in_a_search_is_reported_as_an_internal_error(monkeypatch):
    monkeypatch.setattr(HarmGauge, "_longest_pause", planted_bug)
    async with demo_at("pbft", 1, "at 3s crash r0", AFTER_THE_STORY_S) as (screen, pilot):
        screen.app.fails_tests_on_error = False
        await press(pilot, "W")
        text = await answer(pilot)
        assert INTERNAL_ERROR in text and "Cause" not in text and "unknown" not in text
        assert [report.message for report in screen.app.errors.reports] == ["AttributeError: planted"]


async def test_a_failed_replay_is_named_below_the_reason(monkeypatch):
    monkeypatch.setattr("app.runs.cause_search.replays.run_safely", planted_bug)
    async with demo_at("pbft", 1, "at 3s crash r0", AFTER_THE_STORY_S) as (screen, pilot):
        await press(pilot, "W")
        text = await answer(pilot)
        assert text.index("A replica asks for a new view") < text.index("a replay failed: AttributeError: planted")
        assert not screen.app.errors.reports


async def return_to_stop(screen, pilot):
    await press(pilot, "[")
    await until(pilot, lambda: not screen.driver.is_seeking and screen.renderer.status_text.is_stop_bold)


@pytest.mark.parametrize("seconds", [3.2, 4.6, 5.15, 5.3, 5.6])
async def test_w_stays_with_the_stop_of_a_story(seconds):
    async with demo_at("pbft", 1, "at 3s crash r0", seconds) as (screen, pilot):
        await return_to_stop(screen, pilot)
        stop = screen.renderer.headline
        assert isinstance(stop, StoryHeadline)
        await press(pilot, "W")
        dialog = pilot.app.screen
        assert stop.texts[0][:30] in dialog_text(pilot) and "Latest event" not in dialog_text(pilot)
        assert dialog.events[-1].index == stop.index if stop.index else dialog.reason.points


async def test_between_two_stops_w_explains_the_obstacle_in_the_live_state():
    async with demo_at("raft", 1, "at 0.6s crash leader", 0.7) as (screen, pilot):
        text = screen.renderer.status_text
        assert text.stop is not None and text.bold.has_obstacle
        await press(pilot, "W")
        assert f"Why: {text.live.texts[0]}" in dialog_text(pilot) and "starts an election" in dialog_text(pilot)


async def test_in_the_story_of_a_repair_w_explains_the_repaired_agent_instead_of_the_earlier_outage():
    async with demo_at("pbft", 1, "at 3s crash r0; at 6s restart r0", 6) as (screen, pilot):
        assert screen.renderer.headline.texts[0].startswith("1/… r0 restarted")
        await press(pilot, "W")
        text = dialog_text(pilot)
        assert "The NEW-VIEW from r1 to r0 for view 1 was lost because r0 was down." in text
        assert "c-1 sent request 5" not in text and REPLAYING not in text


@pytest.mark.parametrize(
    ("name", "script", "seconds", "fault"),
    [
        ("pbft", "at 3s crash r0", 4, "for request 5 was lost because r0 was down."),
        ("auction", "at 6s crash m-1", 8, "m-1 has been down since t=6s."),
        ("streams", "at 4.9s crash c-01", 7.4, "Active fault: c-01 crashed, since t=4.9s."),
    ],
)
async def test_w_names_the_fault_behind_a_stop_that_reports_no_event(name, script, seconds, fault):
    async with demo_at(name, 1, script, seconds) as (screen, pilot):
        await return_to_stop(screen, pilot)
        stop = screen.renderer.headline
        assert isinstance(stop, StoryHeadline) and not stop.index
        await press(pilot, "W")
        assert fault in await answer(pilot)
