"""The comparison of two branches at the same virtual time."""

import math

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from app.runs.live.pacing.driver import Driver
from app.runs.live.several_runs import comparison_frames
from app.runs.live.several_runs.comparison import REFUSED, SharedPrefix, create_comparison_driver, fork_position
from app.runs.live.several_runs.comparison_frames import BranchesFramer
from app.ui.bindings.actions import COMPARE
from app.ui.screens.live.several_runs.compare import CompareScreen, create_comparison
from app.ui.screens.live.why.why import WhyScreen
from engine.base.commands.grammar import parse
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import NEVER, SECOND
from engine.base.errors import CommandError
from engine.views.framing import Framer
from scenarios.gossip.scenario import Gossip
from scenarios.launch import launch
from tests.app.runs.control_run.support import history_of
from tests.support.app import Clock, forward, live, open_live_screen, press, screen_text, send, settle, toasts
from tests.support.live_screen import FIRST_END, FORK, SECOND_END, branch_off
from widgets.kit.text import line_cells
from widgets.metrics.sparkline import two_sparklines

PARAMS = {"agents": 6, "topology": "ring", "interval": 0.5, "timing": "poisson"}
OWN = {spec.name: spec for spec in Gossip.commands}


def command(text: str) -> ScheduledCommand:
    timed = parse(text, OWN)
    assert timed is not None
    return timed


def branched() -> Driver:
    """Return a run with two branches. In the second, which ends earlier, an agent crashes at 3s."""
    driver = Driver(launch("gossip", PARAMS, 7, "", record=True), paused=True, clock=Clock())
    driver.history.advance(FIRST_END, NEVER)
    driver.go_to_time(FORK)
    driver.apply(command("crash a-03"))
    driver.history.advance(SECOND_END, NEVER)
    return driver


def compared(driver: Driver | None = None, numbers: tuple[int, int] = (1, 2)) -> tuple[Driver, Driver]:
    driver = driver or branched()
    branches = driver.history.tree.branches
    return driver, create_comparison_driver(driver, *[branches[number] for number in numbers])[0]


def digests(pair: Driver) -> tuple[str, str]:
    left, right = (side.sim.digest for side in pair.runs.sides)
    return left, right


def original_digest(driver: Driver, number: int, now: int) -> str:
    """Return the digest of the original run on a branch, at a given time or at the branch's end."""
    driver.switch(number)
    driver.go_to_time(min(now, driver.history.branch.now))
    return driver.sim.digest


# --- playing both branches --------------------------------------------------------------------------


@pytest.mark.integration
def test_both_branches_start_at_the_current_time_of_the_run() -> None:
    driver, pair = compared()
    now = driver.sim.now
    assert [side.branch.number for side in pair.runs.sides] == [1, 2]
    assert [side.sim.now for side in pair.runs.sides] == [now, now]
    assert pair.paused, "one looks at the moment before anything goes on"
    assert driver.sim.digest == digests(pair)[1] != digests(pair)[0]


@pytest.mark.integration
@settings(max_examples=8, deadline=None)
@given(
    st.lists(st.one_of(st.integers(0, FIRST_END + SECOND), st.sampled_from([",", ".", "[", "]", "end"])), max_size=6)
)
def test_after_any_seek_each_side_has_the_digest_of_its_branch(ways: list[int | str]) -> None:
    driver, pair = compared()
    for way in ways:
        if isinstance(way, int):
            pair.go_to_time(way)
        elif way == "end":
            pair.go_to_end()
        elif way == ",":
            pair.back()
        elif way == ".":
            pair.step()
        else:
            pair.go_to_key_event(1 if way == "]" else -1)
        left, right = pair.runs.sides
        assert left.sim.now == pair.sim.now <= FIRST_END
        assert right.sim.now == min(pair.sim.now, SECOND_END)
        assert (
            right.sim.digest == original_digest(driver, 2, right.sim.now)
            or left.sim.events <= pair.runs.shared_prefix.events
        )
    now = pair.sim.now
    pair.go_to_time(now)
    assert digests(pair) == (original_digest(driver, 1, now), original_digest(driver, 2, now))


@pytest.mark.integration
def test_before_the_divergence_a_step_runs_the_same_event_in_both() -> None:
    _, pair = compared()
    pair.go_to(0)
    shared = pair.runs.shared_prefix.events
    for index in range(1, shared + 1):
        assert pair.step()
        assert [side.sim.events for side in pair.runs.sides] == [index, index]
        assert digests(pair)[0] == digests(pair)[1]
    pair.step()
    assert digests(pair)[0] != digests(pair)[1]
    assert pair.back()
    pair.go_to(shared)
    assert digests(pair)[0] == digests(pair)[1]


@pytest.mark.integration
def test_neither_goes_beyond_the_end_of_its_branch() -> None:
    driver, pair = compared()
    branches = driver.history.tree.branches
    ends = [(one.events, one.now) for one in branches.values()]
    pair.go_to_time(100 * SECOND)
    pair.go_to(10**6)
    assert not pair.step()
    for speed in (1.0, None):
        pair.set_speed(speed)
        pair.paused = False
        pair._run_slice(0.01)
        assert pair.paused
    assert [side.position[:2] for side in pair.runs.sides] == ends
    assert [(one.events, one.now) for one in branches.values()] == ends
    assert pair.runs.is_at_end


@pytest.mark.integration
def test_both_play_until_the_longer_branch_ends() -> None:
    _, pair = compared()
    pair.go_to_time(FORK)
    clock = pair.clock
    assert isinstance(clock, Clock)
    pair.paused = False
    for _ in range(40):
        clock.pass_by(0.25)
        pair._run_slice(0.01)
    assert pair.paused
    assert pair.ended
    assert [side.sim.now for side in pair.runs.sides] == [FIRST_END, SECOND_END]


@pytest.mark.integration
def test_a_comparison_changes_neither_the_run_nor_its_branches() -> None:
    driver, pair = compared()
    place, digest = driver.history.position, driver.sim.digest
    given = {number: list(one.given) for number, one in driver.history.tree.branches.items()}
    pair.go_to(0)
    pair.go_to_end()
    for timed in ("crash a-01", "at 20s heal"):
        with pytest.raises(CommandError, match=REFUSED):
            pair.apply(command(timed))
    with pytest.raises(CommandError, match=REFUSED):
        pair.branch_off()
    assert [side.branch.number for side in pair.runs.sides] == [1, 2]
    assert (driver.history.position, driver.sim.digest) == (place, digest)
    assert {number: list(one.given) for number, one in driver.history.tree.branches.items()} == given


@pytest.mark.integration
def test_key_events_of_both_branches_are_visited_in_time_order() -> None:
    _, pair = compared()
    pair.go_to(0)
    pair.go_to_time(FORK - 1)
    assert pair.go_to_key_event(1)
    assert pair.sim.now == FORK
    assert [(label, one.kind) for label, one in pair.runs.current_key_events()] == [("branch 2", "crash")]
    pair.go_to_end()
    assert not pair.go_to_key_event(1)


# --- the divergence point ---------------------------------------------------------------------------


@pytest.mark.integration
def test_the_first_differing_event_is_found() -> None:
    driver, pair = compared()
    assert pair.runs.shared_prefix.moment == FORK
    assert pair.runs.shared_prefix.right == "3s command crash a-03"
    assert pair.runs.shared_prefix.events == driver.history.branch.start.events
    assert pair.runs.go_to_divergence(pair)
    assert pair.sim.now == FORK
    assert digests(pair)[0] != digests(pair)[1]


@pytest.mark.integration
def test_a_scheduled_command_makes_branches_diverge_when_it_executes() -> None:
    driver = Driver(launch("gossip", PARAMS, 7, "", record=True), paused=True, clock=Clock())
    driver.history.advance(FIRST_END, NEVER)
    driver.go_to_time(FORK)
    driver.apply(command("at 6s crash a-03"))
    driver.history.advance(7 * SECOND, NEVER)
    _, pair = compared(driver)
    assert pair.runs.shared_prefix.moment == 6 * SECOND
    assert pair.runs.shared_prefix.right == "6s command crash a-03"
    pair.go_to_time(5 * SECOND)
    assert digests(pair)[0] == digests(pair)[1]


@pytest.mark.integration
def test_branches_without_a_divergence_are_reported() -> None:
    driver = Driver(launch("gossip", PARAMS, 7, "", record=True), paused=True, clock=Clock())
    driver.history.advance(FIRST_END, NEVER)
    driver.go_to_time(FORK)
    driver.branch_off()
    _, pair = compared(driver)
    assert not pair.runs.go_to_divergence(pair)
    events = driver.history.branch.events
    labels = ("branch 1", "branch 2")
    assert pair.runs.shared_prefix.describe(labels) == (
        f"No divergence in {events:,} events or their contents before branch 2 ends at 3s.",
    )
    assert pair.runs.shared_prefix.describe_in_one_line(labels, 30).endswith("…")


@pytest.mark.slow
def test_a_long_search_for_the_divergence_continues_on_request(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("app.runs.live.several_runs.comparison.SEARCH_BUDGET_S", -1)
    driver = Driver(launch("gossip", {**PARAMS, "agents": 60}, 7, "", record=True), paused=True, clock=Clock())
    driver.history.advance(60 * SECOND, NEVER)
    driver.go_to_time(FORK)
    driver.apply(command("at 20s crash a-03"))
    driver.history.advance(30 * SECOND, NEVER)
    _, pair = compared(driver)
    labels = ("branch 1", "branch 2")
    seen = [pair.runs.shared_prefix]
    assert seen[0].is_open and FORK < seen[0].compared < 20 * SECOND
    assert (
        seen[0].describe(labels)[0].startswith(f"No divergence in {seen[0].events:,} events or their contents, up to ")
    )
    here = pair.sim.now, digests(pair)
    while not pair.runs.go_to_divergence(pair):
        assert (pair.sim.now, digests(pair)) == here
        assert pair.runs.shared_prefix.events > seen[-1].events
        seen.append(pair.runs.shared_prefix)
    assert len(seen) > 2
    assert pair.runs.shared_prefix.moment == pair.sim.now == 20 * SECOND
    assert pair.runs.shared_prefix.right == "20s command crash a-03"
    assert digests(pair) == (original_digest(driver, 1, 20 * SECOND), original_digest(driver, 2, 20 * SECOND))


@pytest.mark.integration
def test_sibling_branches_diverge_where_the_earlier_one_starts() -> None:
    driver = branched()
    driver.switch(1)
    driver.go_to_time(4 * SECOND)
    driver.apply(command("crash a-05"))
    driver.history.advance(6 * SECOND, NEVER)
    tree = driver.history.tree
    assert fork_position(tree, tree.branches[2], tree.branches[3]) == tree.branches[2].start
    assert fork_position(tree, tree.branches[1], tree.branches[3]) == tree.branches[3].start
    _, pair = compared(driver, (2, 3))
    assert pair.runs.shared_prefix.moment == FORK
    assert pair.runs.shared_prefix.left == "3s command crash a-03"


@pytest.mark.parametrize("width", [60, 78, 118, 198])
def test_the_divergence_line_is_shortened_to_fit(width: int) -> None:
    shared = SharedPrefix(20_345, 3_900_000, "3.9s command partition a-01,a-02 | a-03,a-04 " * 2, "3.9s command heal")
    line = shared.describe_in_one_line(("branch 1", "branch 2"), width)
    assert len(line) <= width
    assert "3.9s" in line
    assert "command pa" in line
    assert "command he" in line
    assert ("20,345 shared events" in line) == (width >= 118)


# --- frames -----------------------------------------------------------------------------------------


@pytest.mark.integration
def test_agents_that_differ_are_marked_and_show_whole_states() -> None:
    _, pair = compared()
    view = BranchesFramer(pair.runs).agents()
    rows = {row.name: row for row in view.rows}
    assert rows["a-03"].state == "informed ≠ crashed"
    of_second = BranchesFramer(pair.runs, 1).agents()
    assert [(row.state, row.cells) for row in of_second.rows] == [(row.state, row.cells) for row in view.rows]
    assert rows["a-03"].tone == "warn"
    assert all(len(row.cells) == len(view.columns) for row in view.rows)
    pair.go_to_time(FORK - 1)
    alike = BranchesFramer(pair.runs).agents()
    assert not any("≠" in row.state or row.tone == "warn" for row in alike.rows)


@pytest.mark.integration
def test_a_state_that_both_runs_share_has_no_mark() -> None:
    first, second = (history_of("pbft", seed, "", 5) for seed in (13460, 2))
    left, right = (Framer(history.sim).agents().rows[1] for history in (first, second))
    assert (left.state, right.state) == ("backup", "backup") and left.cells != right.cells
    merged = comparison_frames._merged_row(left, left, right, range(len(left.cells)))
    assert merged.state == "backup" and any("≠" in cell for cell in merged.cells)


@pytest.mark.integration
def test_an_agent_of_only_one_branch_is_listed() -> None:
    driver = branched()
    driver.go_to_time(4 * SECOND)
    driver.apply(command("leave a-05"))
    _, pair = compared(driver, (1, 3))
    rows = {row.name: row for row in BranchesFramer(pair.runs).agents().rows}
    assert rows["a-05"].state.endswith(" ≠ –")
    rows = {row.name: row for row in BranchesFramer(compared(driver, (3, 1))[1].runs).agents().rows}
    assert rows["a-05"].state.startswith("– ≠ ")


@pytest.mark.integration
@pytest.mark.parametrize("selected", [0, 1])
def test_each_metric_is_one_row_with_both_values_and_both_series(selected: int) -> None:
    _, pair = compared()
    views = BranchesFramer(pair.runs, selected).frame(["metrics"]).metrics
    assert views is not None
    left, right = (side.sim.scenario.metric_views(side.sim) for side in pair.runs.sides)
    assert sorted([(view.name, view.value, view.rival) for view in views]) == sorted(
        [(one.name, one.value, other.value) for one, other in zip(left, right, strict=True)]
    )
    are_equal = [view.value == view.rival for view in views]
    assert are_equal == sorted(are_equal)
    assert all(len(view.series) == len(view.rival_series) for view in views)
    assert any(view.value != view.rival for view in views)


@pytest.mark.integration
def test_a_series_stops_at_the_end_of_its_branch() -> None:
    _, pair = compared()
    pair.go_to_end()
    framer = BranchesFramer(pair.runs)
    course = next(view for view in framer.metrics() if view.name == "coverage")
    known = [not math.isnan(value) for value in course.rival_series]
    assert known == sorted(known, reverse=True)
    assert sum(known) / len(known) == pytest.approx(SECOND_END / FIRST_END, abs=1.5 / len(known))
    assert not any(map(math.isnan, course.series))
    assert framer.headings == ("branch 1", "branch 2 (ended at 5.0s)")


@pytest.mark.integration
def test_events_show_the_divergence_and_the_branch_of_each_line() -> None:
    _, pair = compared()
    framer = BranchesFramer(pair.runs, 1)
    lines = framer.event_lines()
    assert [line.time for line in lines] == sorted(line.time for line in lines)
    assert [line.text for line in lines if line.tone == "accent"][-3:] == list(
        pair.runs.shared_prefix.describe(framer.labels)
    )
    crash = next(line for line in lines if "a-03 crashed" in line.text)
    assert crash.text.startswith("branch 2: ")
    assert crash.index > 0
    framer.shown = 0
    assert next(line for line in framer.event_lines() if line.text == crash.text).index == -crash.index
    pair.go_to_time(FORK - 1)
    assert not any("Diverged at" in line.text for line in framer.event_lines())  # the divergence is still in the future


# --- two series in one sparkline --------------------------------------------------------------------

RISING = tuple(map(float, range(40)))
SERIES_VALUES = st.one_of(st.floats(-1e12, 1e12), st.sampled_from([math.nan, math.inf, -math.inf]))


def test_equal_series_are_drawn_as_one() -> None:
    assert {ink for _, ink in two_sparklines(RISING, RISING, (), 20)} == {"accent"}


def test_differing_series_alternate_in_dots_and_colour() -> None:
    line = two_sparklines((0.0,) * 40, (3.0,) * 40, (), 20)
    assert [ink for _, ink in line] == ["accent", "warn"] * 10
    assert "".join(text for text, _ in line) == "⣀⠁" * 10


def test_after_one_series_ends_only_the_other_is_drawn() -> None:
    ended = (0.0,) * 20 + (math.nan,) * 20
    line = two_sparklines(ended, (3.0,) * 40, (), 20)
    assert [ink for _, ink in line[10:]] == ["warn"] * 10
    assert [ink for _, ink in two_sparklines((3.0,) * 40, ended, (), 20)[10:]] == ["accent"] * 10
    assert two_sparklines((math.nan,), (math.nan,), (), 5) == [("     ", "faint")]


@pytest.mark.integration
@given(*[st.lists(SERIES_VALUES, max_size=90).map(tuple)] * 3, st.integers(1, 40))
def test_two_series_always_fill_their_width(
    one: tuple[float, ...], other: tuple[float, ...], theory: tuple[float, ...], width: int
) -> None:
    assert line_cells(two_sparklines(one, other, theory, width)) == width


# --- the screen -------------------------------------------------------------------------------------


@pytest.mark.integration
async def test_closing_the_comparison_returns_to_the_unchanged_run() -> None:
    async with open_live_screen() as (screen, pilot):
        branch_off(screen)
        place = screen.driver.history.position
        await press(pilot, "d", "enter")
        assert isinstance(live(pilot.app), CompareScreen)
        text = screen_text(pilot.app)
        assert "command crash a-03" in text.splitlines()[1]
        assert "3 Messages: branch 2" in text
        assert "⠒⠒ branch 1 · ⠂⠂ branch 2" in text
        assert "1 branch 2:" in text
        assert "─ branch 1: " in text
        for key in ("escape", "d", "m"):
            if live(pilot.app) is screen:
                await press(pilot, "d", "enter")
            await press(pilot, "home", key)
            assert live(pilot.app) is screen
        assert screen.driver.history.position == place
        assert screen.driver.paused


@pytest.mark.integration
async def test_x_shows_the_messages_of_the_other_branch() -> None:
    async with open_live_screen() as (screen, pilot):
        branch_off(screen)
        await press(pilot, "d", "enter")
        both = live(pilot.app)
        assert isinstance(both, CompareScreen)
        await press(pilot, "v", "v")
        assert "crash" in screen_text(pilot.app).partition("Messages: branch 2")[2]
        await press(pilot, "x")
        assert "Messages: branch 1" in screen_text(pilot.app)
        assert both.sim is both.run.history.sim is both.branches.sides[0].sim
        assert [side.branch.number for side in both.branches.sides] == [1, 2]


@pytest.mark.integration
async def test_the_time_keys_move_both_branches() -> None:
    async with open_live_screen() as (screen, pilot):
        branch_off(screen)
        await press(pilot, "d", "enter")
        both = live(pilot.app)
        assert isinstance(both, CompareScreen)
        pair = both.driver
        await press(pilot, "end")
        assert [side.sim.now for side in pair.runs.sides] == [FIRST_END, SECOND_END]
        assert "branch 2 (ended at 5.0s)" in screen_text(pilot.app)
        await press(pilot, ".")
        assert "Both branches have ended" in toasts(pilot.app)[-1]
        await press(pilot, "P")
        assert [side.sim.now for side in pair.runs.sides] == [FORK, FORK]
        await press(pilot, "home")
        assert [side.sim.events for side in pair.runs.sides] == [0, 0]
        await press(pilot, "]")
        assert pair.runs.sides[0].sim.now == pair.runs.sides[1].sim.now > 0
        await press(pilot, "g", "4", "s", "enter")
        assert [side.sim.now for side in pair.runs.sides] == [4 * SECOND, 4 * SECOND]
        await press(pilot, "P", "[")
        assert pair.sim.now < FORK


@pytest.mark.integration
async def test_keys_that_would_change_the_run_are_refused() -> None:
    async with open_live_screen() as (screen, pilot):
        branch_off(screen)
        await press(pilot, "d", "enter")
        both = live(pilot.app)
        for key in ("c", "r", "p", "h", "l", "b", "i", ":", "n", "R", "ctrl+r"):
            pilot.app.clear_notifications()
            await press(pilot, key)
            assert toasts(pilot.app) == [f"{REFUSED} Press esc to return to the run."], key
            assert live(pilot.app) is both
        await press(pilot, "s")
        assert "Cannot save a comparison" in toasts(pilot.app)[-1]
        await press(pilot, "e")
        assert "Cannot export a comparison" in toasts(pilot.app)[-1]
        footer = screen_text(pilot.app).splitlines()[-1]
        assert "P Divergence" in footer
        assert "Crash" not in footer
        assert not {"crash", "save", "branch", "command"} & {action.id for action in COMPARE}
        assert len(screen.driver.history.tree.branches) == 2


@pytest.mark.integration
async def test_escape_clears_the_selection_before_it_closes_the_comparison() -> None:
    async with open_live_screen() as (screen, pilot):
        branch_off(screen)
        await press(pilot, "d", "enter", "t", "escape")
        assert isinstance(live(pilot.app), CompareScreen)
        await press(pilot, "/", "a", "escape")
        assert isinstance(live(pilot.app), CompareScreen)
        await press(pilot, "1", "escape")
        assert live(pilot.app) is screen


@pytest.mark.integration
async def test_an_event_is_traced_in_its_own_branch() -> None:
    async with open_live_screen() as (screen, pilot):
        branch_off(screen)
        await press(pilot, "d", "enter")
        both = live(pilot.app)
        assert isinstance(both, CompareScreen)
        await press(pilot, "x")  # Messages shows the other branch
        index = next(-line.index for line in both.run.framer.event_lines() if line.text.endswith("volatile state."))
        both.causes.explain(-index)
        await settle(pilot)
        asked = pilot.app.screen
        assert isinstance(asked, WhyScreen)
        assert asked.events[-1] == both.branches.sides[1].event(index)
        await press(pilot, "enter")
        assert both.driver.sim.now == FORK


@pytest.mark.integration
@pytest.mark.parametrize("size", [(80, 24), (200, 60)])
async def test_the_comparison_fits_small_and_large_terminals(size: tuple[int, int]) -> None:
    async with open_live_screen(size=size) as (screen, pilot):
        branch_off(screen)
        await press(pilot, "d", "enter", "1")
        assert "command crash a-03" in screen_text(pilot.app).splitlines()[1]
        assert "branch 1: Propagation" in screen_text(pilot.app)
        assert "branch 2: Propagation" in screen_text(pilot.app)
        send(pilot, "3")
        await settle(pilot)
        assert all(main_view.heading in screen_text(pilot.app) for main_view in pilot.app.screen.panes.main_views)


@pytest.mark.integration
@pytest.mark.parametrize("scenario", ["auction", "gossip", "pow", "scaling"])
async def test_both_series_are_drawn_if_the_names_leave_room(scenario: str) -> None:
    async with open_live_screen(scenario=scenario, params={}, size=(120, 40)) as (screen, pilot):
        pace = round(screen.sim.scenario.default_speed * SECOND)
        screen.driver.history.advance(8 * pace, NEVER)
        screen.driver.go_to_time(2 * pace)
        screen.run_command(f"crash {screen.sim.names[1]}")
        screen.driver.history.advance(8 * pace, NEVER)
        await press(pilot, "d", "enter")
        table = live(pilot.app).panes.metrics.table
        lines = [table.render_line(y).text for y in range(table.size.height)]
        rows = [line for line in lines if " = " in line or " ≠ " in line]
        assert len(rows) > 3
        assert sum(any(0x2800 < ord(char) < 0x2900 for char in row) for row in rows) > 1


@pytest.mark.integration
async def test_only_two_different_branches_can_be_compared() -> None:
    async with open_live_screen() as (screen, _):
        branch_off(screen)
        with pytest.raises(CommandError, match="Branch 2 is the current branch"):
            create_comparison(screen, 2)
        with pytest.raises(CommandError, match=r"There is no branch 9\. The branches are 1, 2"):
            create_comparison(screen, 9)


@pytest.mark.integration
async def test_a_run_is_paused_while_two_of_its_branches_are_compared() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 30)
        screen.driver.go_to(10)
        screen.driver.branch_off()
        screen.driver.paused = False
        screen.compare(1)
        assert screen.driver.paused
        await settle(pilot)
