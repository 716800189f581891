"""Moving through time on the live screen: the time keys, the timeline and branches."""

import pytest
from textual.widgets import Input, SelectionList

from app.runs.rewinding.history import History
from app.ui.screens.live.dialogs.branches import ChoiceDialog, NewBranchDialog, describe_branch
from app.ui.screens.live.dialogs.go_to import GoToDialog, parse_target
from app.ui.screens.live.screen import LiveScreen
from engine.base.duration import NEVER
from engine.base.errors import CommandError
from tests.support.app import (
    NARROW,
    Clock,
    forward,
    live,
    open_live_screen,
    press,
    resize,
    screen_text,
    toasts,
    write,
)
from widgets.timeline.timeline import Timeline

CUT = "partition a-01,a-02 | a-03,a-04"


def pass_time(screen: LiveScreen, seconds: float) -> None:
    """Advance the run's virtual time."""
    screen.driver.history.advance(screen.sim.now + round(seconds * 1_000_000), NEVER)


def partition_and_heal(screen: LiveScreen) -> None:
    """Partition the network at 1 s, heal it at 2 s, and run to 3 s."""
    pass_time(screen, 1)
    screen.run_command(CUT)
    pass_time(screen, 1)
    screen.run_command("heal")
    pass_time(screen, 1)
    screen.draw(everything=True)


async def test_key_landmark_before_and_next() -> None:
    async with open_live_screen() as (screen, pilot):
        partition_and_heal(screen)
        await press(pilot, "left_square_bracket")
        while screen.sim.now > 2_000_000:
            await press(pilot, "left_square_bracket")
        assert screen.sim.commands[-1] == "at 2s heal"
        assert "The network healed" in screen_text(screen.app).splitlines()[2]
        while screen.sim.now > 1_000_000:
            await press(pilot, "left_square_bracket")
        assert screen.sim.network.cuts
        assert "were cut off from" in screen_text(screen.app).splitlines()[2]
        while screen.sim.now < 2_000_000:
            await press(pilot, "right_square_bracket")
        assert not screen.sim.network.cuts
        assert len(screen.driver.history.tree.branches) == 1


@pytest.mark.integration
async def test_key_landmark_before_ends_at_the_start() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 10)
        for _ in range(6):
            await press(pilot, "left_square_bracket")
        assert screen.sim.events == 0
        assert "This is the start of the run" in toasts(screen.app)[-1]


@pytest.mark.integration
async def test_key_landmark_next_runs_until_the_next_key_event() -> None:
    async with open_live_screen() as (screen, pilot):
        screen.run_command("at 2s crash a-05")
        while screen.sim.now < 2_000_000:
            before = screen.sim.events
            await press(pilot, "right_square_bracket")
            assert screen.sim.events > before
            assert screen.driver.paused
        assert [one.kind for one in screen.driver.history.branch.key_events if one.index == screen.sim.events] == [
            "crash"
        ]


@pytest.mark.integration
async def test_key_landmark_next_reports_that_no_key_event_is_left(relay: str) -> None:
    async with open_live_screen({"stumble": "yes"}, scenario=relay) as (screen, pilot):
        for _ in range(60):
            await press(pilot, "right_square_bracket")
            if any("No more key events" in said for said in toasts(screen.app)):
                return
        pytest.fail("it never said so")


@pytest.mark.integration
async def test_key_go_to_a_time_and_to_an_event() -> None:
    async with open_live_screen() as (screen, pilot):
        partition_and_heal(screen)
        await press(pilot, "g")
        await write(pilot, "1.5s")
        await press(pilot, "enter")
        assert live(screen.app).sim.now == 1_500_000
        assert screen.sim.network.cuts
        await press(pilot, "g")
        await write(pilot, "#4")
        await press(pilot, "enter")
        assert screen.sim.events == 4


@pytest.mark.integration
async def test_key_go_to_the_future() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "g")
        await write(pilot, "12s")
        await press(pilot, "enter")
        assert screen.sim.now == 12_000_000
        assert screen.driver.paused


@pytest.mark.integration
@pytest.mark.parametrize("text", ["", "soon", "-3s", "#", "#x", "event"])
async def test_key_go_refuses_an_invalid_target(text: str) -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "g")
        dialog = screen.app.screen
        assert isinstance(dialog, GoToDialog)
        dialog.query_one("#go-to-target", Input).value = text
        await press(pilot, "enter")
        assert screen.app.screen is dialog
        assert "Enter a time such as 12.5s" in screen_text(screen.app)


def test_the_target_can_be_written_in_several_forms() -> None:
    assert parse_target(" 12.5s ") == (None, 12_500_000)
    assert parse_target("2m") == (None, 120_000_000)
    assert parse_target("#17") == parse_target("event 17") == (17, 0)
    with pytest.raises(CommandError, match="'later' is not a time or an event"):
        parse_target("later")


@pytest.mark.integration
async def test_key_start_and_end() -> None:
    async with open_live_screen() as (screen, pilot):
        partition_and_heal(screen)
        events, digest = screen.sim.events, screen.sim.digest
        for pane in "12345":
            await press(pilot, pane, "home")
            assert (screen.sim.events, screen.sim.commands) == (0, [])
            await press(pilot, "end")
            assert (screen.sim.events, screen.sim.now, screen.sim.digest) == (events, 3_000_000, digest)


@pytest.mark.integration
async def test_key_end_after_the_last_command_of_a_recording_cut_short() -> None:
    async with open_live_screen() as (screen, pilot):
        partition_and_heal(screen)
        branch = screen.driver.history.branch
        await press(pilot, "home")
        branch.events, branch.now = 3, 0  # as far as its digests reach
        await press(pilot, "end")
        assert screen.sim.commands[-1] == "at 2s heal"


@pytest.mark.integration
async def test_key_timeline() -> None:
    async with open_live_screen() as (screen, pilot):
        partition_and_heal(screen)
        await press(pilot, "t")
        line = screen.query_one(Timeline)
        assert line.has_focus
        await press(pilot, "left")
        assert 2_800_000 <= screen.sim.now < 3_000_000
        await press(pilot, "shift+left")
        assert screen.sim.now < 2_800_000
        await press(pilot, "shift+right", "shift+right", "right")
        assert screen.sim.now == 3_000_000
        await press(pilot, "escape")
        assert not line.has_focus
        await press(pilot, "t", "t")
        assert not line.has_focus


@pytest.mark.integration
async def test_the_timeline_is_clicked_and_dragged() -> None:
    async with open_live_screen() as (screen, pilot):
        partition_and_heal(screen)
        end = screen.sim.digest
        line = screen.query_one(Timeline)
        await pilot.mouse_down(line, offset=(8, 0))
        first = screen.sim.now
        assert 0 < first < 3_000_000
        await pilot.hover(line, offset=(16, 0))
        assert first < screen.sim.now < 3_000_000
        await pilot.hover(line, offset=(line.size.width - 1, 0))
        await pilot.mouse_up(line, offset=(line.size.width - 1, 0))
        assert (screen.sim.now, screen.sim.digest) == (3_000_000, end)


@pytest.mark.integration
async def test_another_command_in_the_past_begins_a_branch() -> None:
    async with open_live_screen() as (screen, pilot):
        partition_and_heal(screen)
        screen.driver.go_to_time(1_500_000)
        await press(pilot, "2", "c")
        assert screen.driver.history.branch.number == 2
        assert "branch 2 of 2" in screen_text(screen.app)
        assert "crash a-01" in screen_text(screen.app).splitlines()[-2]


@pytest.mark.integration
async def test_key_branch_asks_which_later_commands_to_keep() -> None:
    async with open_live_screen() as (screen, pilot):
        partition_and_heal(screen)
        screen.driver.go_to_time(500_000)
        await press(pilot, "n")
        dialog = screen.app.screen
        assert isinstance(dialog, NewBranchDialog)
        ticks = dialog.query_one(SelectionList)
        assert ticks.option_count == 2 and not ticks.selected
        await press(pilot, "space", "enter")
        assert live(screen.app).driver.history.branch.number == 2
        pass_time(screen, 3)
        assert screen.sim.network.cuts


@pytest.mark.integration
async def test_key_branch_without_later_commands_opens_no_dialog() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 40)
        await press(pilot, "comma", "n")
        assert live(screen.app).driver.history.branch.number == 2
        assert "Branch 2 starts here" in toasts(screen.app)[-1]


@pytest.mark.integration
async def test_key_branch_at_the_end_says_to_rewind_first() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 10)
        await press(pilot, "n")
        assert "rewind first" in toasts(screen.app)[-1]
        assert len(screen.driver.history.tree.branches) == 1


@pytest.mark.integration
async def test_key_switch() -> None:
    async with open_live_screen() as (screen, pilot):
        partition_and_heal(screen)
        screen.driver.go_to_time(1_500_000)
        screen.run_command("crash a-04")
        pass_time(screen, 1)
        await press(pilot, "x")
        assert (screen.driver.history.branch.number, screen.sim.now) == (1, 2_500_000)
        assert screen.sim.commands[-1] == "at 2s heal"
        await press(pilot, "x")
        assert (screen.driver.history.branch.number, screen.sim.now) == (2, 2_500_000)
        assert screen.sim.commands[-1] == "at 1.5s crash a-04"


@pytest.mark.integration
async def test_key_switch_and_compare_say_that_there_is_one_branch_only() -> None:
    async with open_live_screen() as (screen, pilot):
        for key in "xd":
            await press(pilot, key)
            assert "There is only one branch" in toasts(screen.app)[-1]


@pytest.mark.integration
async def test_key_compare() -> None:
    async with open_live_screen() as (screen, pilot):
        partition_and_heal(screen)
        screen.driver.go_to_time(1_500_000)
        screen.run_command("crash a-04")
        pass_time(screen, 1)
        await press(pilot, "d")
        assert screen.app.screen is not screen
        assert "branch 1" in screen_text(screen.app) and "branch 2" in screen_text(screen.app)
        await press(pilot, "escape")
        assert live(screen.app) is screen
        assert screen.sim.now == 2_500_000


@pytest.mark.integration
async def test_with_three_branches_a_dialog_asks_which_to_compare() -> None:
    async with open_live_screen() as (screen, pilot):
        partition_and_heal(screen)
        for command in ("crash a-04", "crash a-05"):
            screen.driver.go_to_time(1_500_000)
            screen.run_command(command)
            pass_time(screen, 1)
        await press(pilot, "d")
        assert isinstance(screen.app.screen, ChoiceDialog)
        assert "branch 2  from 1.5s of branch 1 to 2.5s: crash a-04" in screen_text(screen.app)
        await press(pilot, "enter")
        assert not isinstance(screen.app.screen, (ChoiceDialog, type(None)))
        assert screen.app.screen is not screen


@pytest.mark.integration
async def test_a_branch_is_described_in_one_line() -> None:
    async with open_live_screen() as (screen, _):
        partition_and_heal(screen)
        assert describe_branch(screen.driver.history.branch) == f"branch 1  from the start to 3s: {CUT}, heal"


@pytest.mark.integration
async def test_the_timeline_stays_visible_in_a_small_terminal() -> None:
    async with open_live_screen(size=NARROW) as (screen, pilot):
        partition_and_heal(screen)
        assert "▌┤ 3.0s" in screen_text(screen.app).splitlines()[-2]
        await press(pilot, "home")
        assert "0.0s of 3.0s" in screen_text(screen.app).splitlines()[-2]


@pytest.mark.integration
async def test_the_footer_explains_each_mark_while_the_timeline_has_the_focus() -> None:
    async with open_live_screen(size=NARROW) as (screen, pilot):
        partition_and_heal(screen)
        keys = screen_text(screen.app).splitlines()[-1]
        await press(pilot, "t")
        timeline, footer = screen_text(screen.app).splitlines()[-2:]
        drawn = set(timeline[timeline.index("├") + 1 : timeline.index("▌┤")]) - {"━"}
        names = {mark.glyph: mark.kind for mark in screen.driver.history.branch.key_events}
        assert len(drawn) > 3 and all(f"{glyph} {names[glyph]}" in footer for glyph in drawn)
        await press(pilot, "escape")
        assert screen_text(screen.app).splitlines()[-1] == keys
        await resize(pilot, 120, 40)
        keys = screen_text(screen.app).splitlines()[-1]
        await press(pilot, "t")
        footer = screen_text(screen.app).splitlines()[-1]
        assert footer != keys and footer.index(" Prev") == keys.index(" Prev")


@pytest.mark.integration
async def test_an_impossible_comparison_is_refused() -> None:
    """Side-by-side runs have no comparison, also when a dialog first asks for the branch."""
    async with open_live_screen(scenario="finality", params={}) as (screen, pilot):
        screen.driver.go_to(40)
        for steps in (20, 10):
            screen.driver.go_to(steps)
            screen.run_command("crash node-1")
            await press(pilot, "full_stop", "d")
            if isinstance(screen.app.screen, ChoiceDialog):
                await press(pilot, "enter")
            assert live(screen.app) is screen
            assert toasts(screen.app)[-1].startswith("Cannot compare branches of side-by-side runs")
        assert len(screen.driver.history.tree.branches) == 3


# --- steps ------------------------------------------------------------------------------------------


def status_line_text(screen: LiveScreen) -> str:
    """Return the text of the status line."""
    return screen_text(screen.app).splitlines()[1].strip()


@pytest.mark.integration
async def test_a_step_shows_the_event_its_changes_and_its_effects() -> None:
    async with open_live_screen({}, scenario="pbft", size=NARROW) as (screen, pilot):
        screen.driver.go_to(259)
        await press(pilot, "full_stop")
        assert status_line_text(screen) == "REQUEST from c-1 to r0: pre-prepared 9; sends PRE-PREPARE to r3, r1, r2"
        await press(pilot, "full_stop", "full_stop", "comma", "comma")
        assert status_line_text(screen) == "REQUEST from c-1 to r0: pre-prepared 9; sends PRE-PREPARE to r3, r1, r2"
        await press(pilot, "home", "full_stop", "comma")
        assert status_line_text(screen) == "Start of the run: no events yet"


@pytest.mark.integration
async def test_a_step_without_effects_says_so() -> None:
    async with open_live_screen({}, scenario="pbft") as (screen, pilot):
        screen.driver.go_to(257)
        await press(pilot, "full_stop")
        assert status_line_text(screen) == "REPLY from r2 to c-1: no change; sends nothing"


@pytest.mark.integration
async def test_key_noted_next_counts_what_it_skips() -> None:
    async with open_live_screen({}) as (screen, pilot):
        screen.driver.go_to(184)
        await press(pilot, "o")
        step = "reply from a-04 to a-09: received f1; sends nothing"
        assert status_line_text(screen) == f"{step} · 7 quiet events skipped"


@pytest.mark.integration
async def test_key_noted_before() -> None:
    async with open_live_screen({}) as (screen, pilot):
        screen.driver.go_to(195)
        await press(pilot, "O")
        assert screen.sim.events == 192
        assert len(screen.driver.history.tree.branches) == 1


@pytest.mark.integration
async def test_key_agent_next_passes_over_timers_that_did_nothing() -> None:
    async with open_live_screen({}, scenario="pbft") as (screen, pilot):
        screen.driver.go_to(260)
        screen.selection.mark_agent(screen.sim.ids["r3"])
        seen = []
        for _ in range(3):
            await press(pilot, "a")
            seen.append(screen.sim.events)
        assert seen == [261, 275, 276], "267 is a timer of r3 on which it sends and notes nothing"


@pytest.mark.integration
async def test_key_agent_before() -> None:
    async with open_live_screen({}, scenario="pbft") as (screen, pilot):
        screen.driver.go_to(276)
        screen.selection.mark_agent(screen.sim.ids["r3"])
        await press(pilot, "A", "A")
        assert screen.sim.events == 261


@pytest.mark.integration
async def test_key_phase_next() -> None:
    async with open_live_screen({}, scenario="pbft") as (screen, pilot):
        screen.driver.go_to(257)
        sends = []
        for _ in range(4):
            await press(pilot, ")")
            sends.append(status_line_text(screen).partition("sends ")[2].split()[0])
        assert sends == ["PRE-PREPARE", "PREPARE", "COMMIT", "REPLY"]


@pytest.mark.integration
async def test_key_phase_before() -> None:
    async with open_live_screen({}, scenario="pbft") as (screen, pilot):
        screen.driver.go_to(281)
        await press(pilot, "(", "(")
        assert screen.sim.events == 266
        assert "sends COMMIT" in status_line_text(screen)


@pytest.mark.integration
async def test_stepping_by_phase_reports_a_protocol_without_phases() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, ")")
        assert toasts(screen.app) == ["Gossip has no phases. Press o to run to the next note."]


# --- searching ahead --------------------------------------------------------------------------------


@pytest.mark.integration
async def test_a_failed_search_ahead_does_not_advance_the_run() -> None:
    async with open_live_screen(scenario="messaging", params={}) as (screen, _):
        forward(screen, 50)
        before = screen.driver.history.view(), screen.sim.digest
        far = []
        screen.driver.look_ahead(lambda _: False, lambda lookout: far.append(lookout.now))
        assert far and far[0] > screen.sim.now
        assert (screen.driver.history.view(), screen.sim.digest) == before
        screen.run_command("crash a-01")
        assert len(screen.driver.history.tree.branches) == 1


@pytest.mark.integration
async def test_any_key_cancels_a_search_ahead_and_does_nothing_else() -> None:
    clock = Clock()

    def slowly(_: History) -> bool:
        clock.pass_by(1)
        return False

    async with open_live_screen({}, clock=clock) as (screen, pilot):
        forward(screen, 50)
        screen.driver.look_ahead(slowly, lambda _: None)
        assert "any key stops" in screen.driver.speed_label
        await press(pilot, "c")
        assert not screen.driver.is_searching
        assert (screen.sim.events, screen.sim.commands) == (50, [])


@pytest.mark.integration
async def test_the_screen_names_the_branch_that_a_command_would_start() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 50)
        await press(pilot, "2")
        assert "→ branch" not in screen_text(screen.app)
        await press(pilot, "comma")
        assert "c → branch 2" in screen_text(screen.app)
        await press(pilot, ":")
        assert "starts branch 2 :" in screen_text(screen.app)
        await press(pilot, "escape", "l")
        assert "starts branch 2" in screen_text(screen.app)
        await press(pilot, "escape", "c")
        assert screen.driver.history.branch.number == 2
        assert "→ branch" not in screen_text(screen.app)
        await press(pilot, "x", "comma")
        assert "c → branch 3 ▸1 ├" in screen_text(screen.app)


@pytest.mark.integration
async def test_events_keeps_its_key_events_in_a_long_run() -> None:
    async with open_live_screen({"rate": 1000.0}, scenario="raft") as (screen, pilot):
        screen.run_command("at 1s crash s5")
        screen.driver.go_to(14_000)
        await press(pilot, "5", "z")
        assert all(note.kind != "crash" for note in screen.sim.trace.notes)
        assert "s5 crash" in screen_text(screen.app) and "s4 leads term 1" in screen_text(screen.app)


@pytest.mark.integration
async def test_keys_and_clicks_in_a_zoomed_metric_without_samples_do_nothing():
    async with open_live_screen() as (screen, pilot):
        screen.driver.idle_tasks.clear()  # with a stopped clock, the runs of other seeds would never yield
        forward(screen, 200)
        await press(pilot, "4", "z", "left", "home", "left", "right", "down")
        await pilot.click(offset=(40, 10))
        await pilot.click(offset=(40, 33))
        assert screen.sim.events == 0
        assert not screen.app.errors


@pytest.mark.integration(everywhere=True)
async def test_a_playing_run_pauses_when_it_holds_too_many_messages(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("app.ui.screens.live.drawing.alerts.HELD_PER_PAUSE", 5)
    async with open_live_screen() as (screen, pilot):
        screen.commands.run("hold *")
        screen.driver.paused = False
        pass_time(screen, 10)
        screen.draw(everything=True)
        await pilot.pause()
        assert screen.driver.paused
        assert any("messages and timers are held in memory" in text for text in toasts(pilot.app))
        screen.driver.paused = False
        screen.draw(everything=True)
        assert not screen.driver.paused
