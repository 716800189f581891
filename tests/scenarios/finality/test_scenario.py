"""The finality scenario: proof of work continues and reverts, while PBFT waits and never reverts."""

from bisect import bisect_left
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from app.entry.commandline.cli import main as command_line
from app.runs.live.pacing.driver import Driver
from app.runs.live.several_runs.side_by_side import RunsInStep
from app.runs.live.several_runs.side_by_side_frames import SidesFramer
from app.runs.rewinding.history import run_safely
from app.ui.bindings.actions import BY_ID
from engine.base.commands.grammar import parse
from engine.base.duration import NEVER, SECOND
from engine.base.errors import CommandError
from engine.base.viewdata.main_view import Chain, Ledgers, StageView
from engine.simulation import Simulation
from scenarios.common.side_by_side import SideBySide
from scenarios.finality.queries import NEVER_SENT, PENDING, REINCLUDED, RESETTLED, REVERTED, SETTLED
from scenarios.finality.scenario import Finality
from scenarios.finality.screen import LEGEND
from scenarios.hybrid.checks.faults import Silent as SilentValidator
from scenarios.launch import launch_sides
from tests.support.app import Clock, open_live_screen, press, screen_text
from widgets.inspector.pane import Inspector
from widgets.main_view.layout import compose

pytestmark = pytest.mark.usefixtures("few_samples")

EXPERIMENTS = {experiment.name: experiment for experiment in Finality.experiments}
each_seed = pytest.mark.parametrize("seed", range(2))


def started(name: str, seed: int, **params: Any) -> tuple[Simulation, Simulation]:
    experiment = EXPERIMENTS[name]
    _, mining, voting, _ = launch_sides(Finality, {**experiment.params, **params}, seed, experiment.script)
    return mining, voting


def metrics_at(sim: Simulation, *times: float) -> Iterator[dict[str, Any]]:
    """Run to each of `times` (s) and yield the metrics."""
    for time in times:
        sim.run(until=time)
        yield sim.metrics()


def main_view(sim: Simulation) -> StageView:
    view = sim.scenario.stage(sim)
    assert view is not None
    return view


def block_tree(sim: Simulation) -> Chain:
    return next(part for part in main_view(sim).parts if isinstance(part, Chain))


def tip_holders(sim: Simulation) -> list[list[int]]:
    """Return the ids of the nodes at each tip of the block tree."""
    return sorted(sorted(tip.agents) for tip in block_tree(sim).tips)


def unbroken(sim: Simulation) -> bool:
    """Return whether all invariants hold within five seconds, which lets in-flight messages arrive."""
    for _ in range(5):
        if all(result["holds"] for result in sim.invariants()):
            return True
        sim.run(until=sim.seconds + 1)
    return False


# --- the same faults, twice -------------------------------------------------------------------------


def scripted(script: str, seed: int = 1, until: float = 10) -> tuple[Simulation, Simulation]:
    """Run a script, and return the proof-of-work and PBFT sides. Each applies the commands that it supports."""
    _, *sims = launch_sides(Finality, {}, seed, script)
    for sim in sims[:2]:
        run_safely(sim, round(until * SECOND), NEVER)
    return sims[0], sims[1]


def names_where(sim: Simulation, fits: Callable[[int], bool]) -> list[str]:
    return [sim.names[agent] for agent in sim.present() if fits(agent)]


def down(sim: Simulation) -> list[str]:
    return names_where(sim, sim.lifecycle.is_down)


def run(tmp_path: Path, script: str) -> int:
    """Run a script headless and return the exit status."""
    file = tmp_path / "script.txt"
    file.write_text(script, encoding="utf-8")
    return command_line(["run", "finality", "--until", "10", "--script", str(file)])


@pytest.mark.integration
@pytest.mark.parametrize("mode", [mode_spec.name for mode_spec in Finality.misbehaviours if mode_spec.role != "client"])
def test_a_misbehaviour_applies_to_the_side_that_has_it(mode: str) -> None:
    script = f"at 1s byzantine node-2 {mode}"
    mining, voting = scripted(script, until=2)
    for sim in (mining, voting):
        assert sim.agent(1).mode == (
            mode if mode in {mode_spec.name for mode_spec in sim.scenario.misbehaviours} else "honest"
        )
    assert not [note for sim in (mining, voting) for note in sim.trace.notes if note.kind == "refused"]
    for sim in scripted(f"{script}\nat 2s byzantine node-2 honest", until=3):
        assert sim.agent(1).mode == "honest"


def test_the_sides_give_one_meaning_to_the_name_of_a_misbehaviour() -> None:
    """The command `byzantine` names a mode for all sides, and the screen lists only the first of each name."""
    listed = {mode.name: mode.help for mode in Finality.misbehaviours}
    modes = [mode for sim in launch_sides(Finality, {}, 1)[1:] for mode in sim.scenario.misbehaviours]
    hidden = [mode for mode in modes if mode.help != listed[mode.name]]
    assert [type(mode) for mode in hidden] == [SilentValidator]  # it withholds its messages, like PBFT's `silent`


@pytest.mark.integration
def test_a_misbehaviour_that_neither_side_has_is_refused(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(tmp_path, "at 1s byzantine node-2 silnet") == 2
    assert (
        "neither pow nor pbft nor hybrid has a misbehaviour 'silnet'; did you mean silent?" in capsys.readouterr().err
    )


@pytest.mark.integration
def test_pay_applies_to_the_side_that_has_the_payer(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    mining, voting = scripted("at 1s pay node-1 node-2 5\nat 2s pay c-1 node-2 5")
    assert mining.commands == ["at 1s pay node-1 node-2 5"]
    assert voting.commands == ["at 2s pay c-1 node-2 5"]
    assert run(tmp_path, "at 1s pay node-1 node-2 5\nat 2s pay c-1 node-2 5") == 0
    assert run(tmp_path, "at 1s pay node-1 node-2 5\nat 2s pay node-9 node-2 5") == 2
    assert "at 2s pay node-9 node-2 5: there is no agent 'node-9'" in capsys.readouterr().err


@pytest.mark.integration
def test_every_command_example_runs_unchanged(tmp_path: Path) -> None:
    assert run(tmp_path, "\n".join(f"at {at}s {spec.example}" for at, spec in enumerate(Finality.commands, 1))) == 0


@pytest.mark.integration
@pytest.mark.parametrize("who", ["2", "30%", "2 of node", "2 of node-*", "2 of health:up"])
@pytest.mark.parametrize("seed", range(5))
def test_random_selectors_pick_the_same_nodes_on_every_side(who: str, seed: int) -> None:
    mining, voting = scripted(f"at 1s byzantine node-1 silent\nat 2s crash {who}", seed, until=3)
    assert len(down(mining)) == 2
    assert down(mining) == down(voting)


@pytest.mark.integration
def test_simultaneous_commands_draw_independently() -> None:
    crashed = []
    for seed in range(10):
        mining, voting = scripted("at 2s freeze 2\nat 2s crash 1\nat 2s crash 1", seed, until=3)
        assert down(mining) == down(voting)
        assert names_where(mining, mining.lifecycle.is_frozen) == names_where(voting, voting.lifecycle.is_frozen)
        crashed.append(len(down(mining)))
    assert crashed.count(2) > 5


@pytest.mark.integration
@each_seed
def test_pbft_continues_with_f_faults(seed: int) -> None:
    _, voting = scripted("at 5s crash 2\nat 6s partition 5 of health:up | *", seed, until=100)
    assert voting.metrics()["committed"] > 10


@pytest.mark.integration
def test_the_sides_of_a_partition_are_the_same() -> None:
    for script in ("partition 50% | *", "partition * | 2", "partition 3 | 2 | *", "partition 2 > *"):
        mining, voting = scripted(f"at 1s {script}", until=2)
        assert mining.network.cuts == voting.network.cuts


@pytest.mark.integration
def test_star_crashes_the_shared_nodes_and_restarts_every_agent() -> None:
    mining, voting = scripted("at 1s crash *\nat 2s crash c-1", until=3)
    assert down(mining) == [f"node-{number}" for number in range(1, 8)]
    assert down(voting) == [*down(mining), "c-1"]
    for sim in scripted("at 1s crash *\nat 2s crash c-1\nat 3s restart *", until=4):
        assert not down(sim)


def test_a_selector_applies_on_the_sides_where_its_agents_exist() -> None:
    mining, voting = scripted("at 1s crash node-3,role:client,primary", until=2)
    assert down(mining) == ["node-3"]
    assert down(voting) == ["node-1", "node-3", "c-1"]


@pytest.mark.integration
def test_a_role_or_state_selector_applies_where_it_matches() -> None:
    mining, voting = scripted("at 1s crash primary\nat 2s crash 1 of state:mining\nat 3s freeze state:backup", until=4)
    assert down(voting) == ["node-1"]
    assert voting.commands == ["at 1s crash primary", "at 3s freeze state:backup"]
    assert len(down(mining)) == 1
    assert mining.commands == ["at 2s crash 1 of state:mining"]


@pytest.mark.integration
def test_join_and_leave_apply_to_every_side() -> None:
    mining, voting = scripted("at 1s join 2 node\nat 2s leave 3\nat 3s join client\nat 3s join\nat 4s crash 3", until=5)
    assert names_where(mining, lambda _: True) == names_where(voting, lambda agent: voting.agent(agent).role == "node")
    assert len(mining.present()) == 7
    assert down(mining) == down(voting)


def test_message_and_event_numbers_are_not_shared_between_sides() -> None:
    mining, voting = scripted("at 1s latency 1s\nat 2s drop m1", until=1.5)
    assert len(mining.pending) == 1
    assert not voting.pending
    with pytest.raises(CommandError, match="the runs have different events; name a time, as in 'at 5s heal'"):
        scripted("at event 12 heal")


def driven() -> Driver:
    _, *runs = launch_sides(Finality, {}, 1)
    clock = Clock()
    return Driver(RunsInStep(runs, clock), paused=True, clock=clock)


def apply_text(driver: Driver, text: str) -> None:
    timed = parse(text, {spec.name: spec for spec in Finality.commands})
    assert timed is not None
    driver.apply(timed)


@pytest.mark.integration
def test_typed_commands_apply_where_supported_and_survive_rewinding() -> None:
    driver = driven()
    mining, voting = driver.sim, driver.runs.histories[1].sim
    driver.go_to_time(5 * SECOND)
    for text in ("byzantine node-2 silent", "byzantine node-3 selfish", "pay node-1 node-2 5", "crash 1", "crash 1"):
        apply_text(driver, text)
    crashed = down(mining)
    assert len(crashed) == 2
    assert down(voting) == crashed
    assert [voting.agent(1).mode, mining.agent(2).mode] == ["silent", "selfish"]
    with pytest.raises(CommandError, match="node-2 cannot pay itself"):
        apply_text(driver, "pay node-2 node-2 5")
    driver.go_to_time(2 * SECOND)
    assert not down(mining) + down(voting)
    driver.go_to_time(7 * SECOND)
    assert down(mining) == down(voting) == crashed


@pytest.mark.integration
def test_a_new_branch_keeps_commands_that_only_one_side_supports() -> None:
    driver = driven()
    for text in ("at 5s byzantine node-2 silent", "at 6s crash 2", "at 7s byzantine node-3 selfish"):
        apply_text(driver, text)
    to_come = driver.future_commands()
    assert [str(command) for command in to_come] == [
        "at 5s byzantine node-2 silent",
        "at 6s crash 2",
        "at 7s byzantine node-3 selfish",
    ]
    driver.branch_off(to_come[:2])
    driver.go_to_time(8 * SECOND)
    assert [driver.runs.histories[1].sim.agent(1).mode, driver.sim.agent(2).mode] == ["silent", "honest"]
    assert down(driver.sim) == down(driver.runs.histories[1].sim) != []


@pytest.mark.integration
async def test_the_dialogs_offer_what_either_side_can_do() -> None:
    async with open_live_screen(scenario="finality", params={}) as (screen, pilot):
        assert isinstance(screen.driver.runs, RunsInStep)
        await press(pilot, "b", *["down"] * 5, "enter")
        assert screen.driver.runs.histories[1].sim.agent(0).mode == "silent"
        await press(pilot, "b")
        assert "Current behaviour: silent" in screen_text(screen.app)
        await press(pilot, "escape", "i")
        assert "Sign and broadcast a payment" in screen_text(screen.app)
        await press(pilot, "escape")
        assert {"client", "c-1", "primary"} <= set(screen.commands.completions("crash "))


# --- the same payments ------------------------------------------------------------------------------


def ledgers(sim: Simulation, until: float) -> Ledgers:
    sim.run(until=until)
    part = main_view(sim).parts[0]
    assert isinstance(part, Ledgers)
    return part


def shares(part: Ledgers) -> dict[str, int]:
    return {share.text.partition(",")[0]: share.count for share in part.shares}


@pytest.mark.integration
@each_seed
def test_both_sides_have_the_same_payments(seed: int) -> None:
    mining, voting = started("cut", seed)
    left, right = ledgers(mining, 50), ledgers(voting, 50)
    assert left.times == right.times
    assert 3 < len(left.times) < 25
    paid = [number for node in mining.agents for number in node.wallet.transfer_ids]  # type: ignore[attr-defined]
    assert sorted(paid) == list(range(len(left.times))) == list(voting.agents[7].request_timestamps)  # type: ignore[attr-defined]


@pytest.mark.integration
@each_seed
def test_a_partition_stalls_pbft_and_makes_proof_of_work_revert(seed: int) -> None:
    mining, voting = started("cut", seed, confirmations=1)
    left, right = ledgers(mining, 149), ledgers(voting, 149)
    during = bisect_left(right.times, 61 * SECOND)
    assert {state for row in right.cells for state in row[during:]} == {PENDING}
    assert left.cells[0] == left.cells[3] != left.cells[4] == left.cells[6]
    assert [(outage.start, outage.end) for outage in right.outages] == [(60 * SECOND, -1)]
    left, right = ledgers(mining, 175), ledgers(voting, 175)
    assert shares(left)["reverted"] > 0
    assert {REVERTED, REINCLUDED, RESETTLED} & {state for row in left.cells for state in row}
    assert shares(right)["reverted"] == 0
    assert shares(right)["settled"] >= len(right.times) - 1
    left = ledgers(mining, 500)
    assert RESETTLED in {state for row in left.cells for state in row}


@pytest.mark.integration
@pytest.mark.parametrize(
    ("seed", "script", "until", "expected"),
    [(83, "", 60, [0, 0]), (5, "at 50s partition node-[1-2] | *\nat 100s heal", 130, [2, 0])],
)
def test_a_payment_counts_as_reverted_only_if_it_was_settled(
    seed: int, script: str, until: int, expected: list[int]
) -> None:
    _, mining, _, hybrid = launch_sides(Finality, Finality.presets["demo"], seed, script)
    assert [shares(ledgers(sim, until))["reverted"] for sim in (mining, hybrid)] == expected
    assert hybrid.metrics()["reorgs"] > 0
    assert not {REVERTED, REINCLUDED, RESETTLED} & set(b"".join(ledgers(hybrid, until).cells))


@pytest.mark.integration
def test_in_a_short_pane_the_block_tree_is_beside_the_ledgers() -> None:
    mining, _ = started("cut", 7)
    mining.run(until=175)
    lines = ["".join(text for text, _ in line) for line in compose(main_view(mining).parts, 119, 9).lines]
    assert lines[0].startswith(" █ 14 settled   ✓ 0 reverted   · 19 pending   ░ 6 in a block")
    assert any("3 blocks reverted" in line for line in lines)


@pytest.mark.integration
def test_a_partition_is_reported_once_for_all_sides() -> None:
    pair, *sims = launch_sides(Finality, {}, 1, "at 2s partition node-[1-4] | node-[5-7]")
    for sim in sims:
        sim.run(until=3)
    assert isinstance(pair, SideBySide)
    events = [line.text for line in SidesFramer(pair, *sims).event_lines() if "partitioned" in line.text]
    assert events == ["Network partitioned: {node-1…node-4} | {node-5…node-7}."]


@pytest.mark.integration
def test_the_ledgers_are_right_after_going_back() -> None:
    driver = driven()
    driver.go_to_time(100 * SECOND)
    before = [main_view(sim).parts[0] for sim in (driver.sim, driver.runs.histories[1].sim)]
    driver.go_to_time(160 * SECOND)
    driver.go_to_time(100 * SECOND)
    assert [main_view(sim).parts[0] for sim in (driver.sim, driver.runs.histories[1].sim)] == before


@pytest.mark.integration
def test_a_crashed_node_skips_its_payments_but_the_pbft_client_does_not() -> None:
    mining, voting = scripted("at 1s crash node-[1-6]\nat 80s restart node-[1-6]", until=78)
    left, right = ledgers(mining, 79), ledgers(voting, 79)
    never = [column for column in zip(*left.cells, strict=True) if set(column) == {NEVER_SENT}]
    assert len(never) > len(left.times) // 2
    assert NEVER_SENT not in {state for row in right.cells for state in row}
    assert shares(ledgers(voting, 100))["pending"] == 0


@pytest.mark.integration
def test_the_hybrid_mines_through_a_partition_and_never_reverts_settled_payments() -> None:
    _, mining, _, hybrid = launch_sides(Finality, {}, 7, EXPERIMENTS["cut"].script)
    assert ledgers(hybrid, 30).times == ledgers(mining, 30).times
    before, at_heal = metrics_at(hybrid, 62, 149)
    assert at_heal["finalised_height"] == before["finalised_height"] > 0
    assert at_heal["height"] > before["height"]
    cut, healed = ledgers(hybrid, 149), ledgers(hybrid, 260)
    assert shares(healed)["reverted"] == 0 < hybrid.metrics()["reorgs"]
    assert shares(healed)["settled"] > shares(cut)["settled"] > 0
    for then, now in zip(cut.cells, healed.cells, strict=True):
        assert {later for state, later in zip(then, now, strict=False) if state == SETTLED} == {SETTLED}


@pytest.mark.integration
def test_the_hybrid_side_gets_the_same_faults_and_rewinds_with_the_others() -> None:
    driver = driven()
    mining, voting, hybrid = (history.sim for history in driver.runs.histories)
    driver.go_to_time(5 * SECOND)
    for text in ("byzantine node-2 votes-twice", "crash 2"):
        apply_text(driver, text)
    driver.go_to_time(2 * SECOND)
    assert (hybrid.now, down(hybrid), hybrid.agent(1).mode) == (2 * SECOND, [], "honest")
    driver.go_to_time(7 * SECOND)
    assert down(mining) == down(voting) == down(hybrid) != []
    assert [sim.agent(1).mode for sim in (mining, voting, hybrid)] == ["honest", "honest", "votes-twice"]


@pytest.mark.integration
async def test_each_side_can_be_focused_and_inspected() -> None:
    async with open_live_screen(scenario="finality", params={}) as (screen, pilot):
        await press(pilot, "2", "1", "1", "1")
        assert screen.panes.main_views[2].has_focus_within
        await press(pilot, "2", "enter")
        beside_pow = screen.app.screen.query_one(Inspector).full_text
        assert "hybrid" in beside_pow.lower() and "PBFT" not in beside_pow
        await press(pilot, BY_ID["inspect.beside"].key)
        assert "PBFT" in screen.app.screen.query_one(Inspector).full_text


# --- experiments ------- ----------------------------------------------------------------------------


def test_both_sides_have_the_same_nodes() -> None:
    mining, voting = started("cut", 1)
    assert [mining.names[agent] for agent in mining.present()] == [f"node-{number}" for number in range(1, 8)]
    assert voting.names[:7] == mining.names[:7]
    assert voting.agents[7].role == "client"


@pytest.mark.integration
@each_seed
def test_without_a_quorum_one_waits_and_the_other_forks_and_heals(seed: int) -> None:
    mining, voting = started("cut", seed)
    before, at_heal, after = metrics_at(voting, 62, 149, 400)
    assert before["committed"] > 0
    assert at_heal["height"] == before["height"]
    assert after["height"] > at_heal["height"] + 20
    assert {block.status for block in block_tree(voting).blocks} == {"canonical"}
    before, at_heal = metrics_at(mining, 59, 149)
    assert at_heal["height"] > before["height"]
    assert tip_holders(mining) == [[0, 1, 2, 3], [4, 5, 6]]
    [after] = metrics_at(mining, 400)
    assert tip_holders(mining) == [[0, 1, 2, 3, 4, 5, 6]]
    assert after["reorgs"] >= before["reorgs"] + 3
    assert after["max_reorg_depth"] >= 1
    assert any(block.status == "stale" for block in block_tree(mining).blocks)
    assert unbroken(mining)
    assert unbroken(voting)


@pytest.mark.integration
@each_seed
def test_a_quorum_continues_and_a_minority_reverts_its_blocks(seed: int) -> None:
    mining, voting = started("minority", seed)
    before, at_heal, after = metrics_at(voting, 70, 179, 300)
    assert at_heal["height"] > before["height"] + 5
    assert after["height"] > at_heal["height"]
    assert unbroken(voting)
    tips = {agent: tip.block for tip in block_tree(voting).tips for agent in tip.agents}
    assert tips[5] == tips[6] == tips[0]
    mining.run(until=405)
    assert len({tip.block for tip in block_tree(mining).tips}) == 1
    assert unbroken(mining)


@pytest.mark.integration
@each_seed
def test_one_crash_too_many_stops_the_voting_and_not_the_mining(seed: int) -> None:
    mining, voting = started("crash", seed)
    two_down, three_down, later, restarted = metrics_at(voting, 118, 125, 239, 300)
    assert two_down["height"] > 5
    assert later["height"] == three_down["height"]
    assert restarted["height"] > later["height"]
    before, after = metrics_at(mining, 120, 239)
    assert after["height"] > before["height"]
    assert unbroken(voting)
    assert unbroken(mining)


def test_a_two_line_lane_is_not_empty_if_the_ledgers_differ() -> None:
    view = Ledgers(
        title="payments",
        rows=("a", "b"),
        row_ids=(0, 1),
        times=(0,),
        legend=LEGEND,
        shares=(),
        outages=(),
        cells=(bytes([SETTLED]), bytes([PENDING])),
        now=1,
    )
    assert "█" in "".join(text for text, _ in compose((view,), 78, 2).lines[1])
