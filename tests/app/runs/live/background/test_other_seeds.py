"""Tests of the runs with other seeds behind a zoomed metric: their seeds, their commands and the run's rank."""

import pytest

from app.runs.live.background import other_seeds
from app.runs.live.background.other_seeds import AHEAD, WANTED, OtherSeedRuns
from app.runs.live.background.seed_rank import describe_rank
from app.runs.rewinding.history import History
from engine.base.commands.vocabulary import Cancel, Heal, ScheduledCommand
from engine.base.duration import NEVER, SECOND
from scenarios.launch import launch
from tests.support.app import Clock, open_live_screen, press, screen_text, settle

SMALL = {"agents": 8}


def history(script: str = "", until: int = 3 * SECOND) -> History:
    """Return a gossip run that has already advanced."""
    found = History(launch("gossip", SMALL, 7, script, record=True), Clock())
    found.advance(until, NEVER)
    return found


def made(run: History) -> OtherSeedRuns:
    others = OtherSeedRuns(run, Clock())
    others.finish()
    return others


@pytest.mark.integration
def test_each_extra_run_uses_the_next_seed() -> None:
    found = made(history()).view("coverage")
    assert (found.runs, found.wanted, found.span) == (WANTED, WANTED, AHEAD * SECOND)
    when = round(found.span * 30 / other_seeds.SAMPLES)
    there = []
    for seed in range(8, 48):
        sim = launch("gossip", SMALL, seed)
        sim.run(when / SECOND)
        there.append(sim.metrics()["coverage"])
    there.sort()
    assert (found.low[30], found.median[30], found.high[30]) == (there[4], there[20], there[35])


@pytest.mark.integration
def test_extra_runs_do_not_change_the_original() -> None:
    run = history()
    before = run.sim.digest
    made(run)
    run.advance(4 * SECOND, NEVER)
    assert before != run.sim.digest == history(until=4 * SECOND).sim.digest


@pytest.mark.integration
def test_extra_runs_get_the_same_commands_at_the_same_times() -> None:
    calm, cut = made(history()), made(history("at 200ms crash a-02, a-03, a-04"))
    before, after = 3, 60
    assert calm.view("messages_per_agent").median[before] == cut.view("messages_per_agent").median[before]
    assert calm.view("messages_per_agent").median[after] != cut.view("messages_per_agent").median[after]


@pytest.mark.integration
def test_a_command_restarts_the_extra_runs_and_a_rewind_reuses_the_old_ones() -> None:
    run = history()
    others = made(run)
    first = others.view("coverage")
    run.apply(ScheduledCommand(Cancel()))
    assert others.view("coverage") == first, "it changes nothing in any of them"
    run.apply(ScheduledCommand(Heal()))
    assert others.view("coverage").runs == 0
    run.go_to_time(2 * SECOND, given=0)
    assert others.view("coverage").median == first.median


def test_a_long_run_gets_no_extra_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(other_seeds, "MAX_EVENTS", 100)
    found = made(history()).view("coverage")
    assert (found.wanted, found.words[0]) == (0, "no other seeds: 40 more runs of 8s would take too long")


def test_a_run_is_ranked_among_the_other_seeds() -> None:
    own, slow, quick = (0.0, 0.5, 1.0, 1.0), (0.0, 0.2, 0.5, 0.9, 1.0), (0.5, 1.0, 1.0, 1.0, 1.0)
    assert describe_rank("coverage 100%", own, [slow, slow, quick], SECOND, is_share=True) == (
        "coverage 100% after 2s: 2 of 3 runs with other seeds took longer",
        "coverage 100% after 2s: 2 of 3 other seeds took longer",
    )
    assert describe_rank("queue 3", (1, 3), [(0, 4), (1, 5)], SECOND, is_share=False, has_faults=True)[0] == (
        "queue 3: all 2 runs with other seeds and the same faults are higher"
    )
    assert (
        describe_rank("view 0", (0, 0), [(0, 0, 1)], SECOND, is_share=False)[1] == "view 0: the same for 1 other seed"
    )


@pytest.mark.integration
async def test_a_zoomed_metric_shows_the_other_seeds() -> None:
    async with open_live_screen(SMALL) as (screen, pilot):
        screen.driver.go_to_time(3 * SECOND)
        await press(pilot, "4", "v", "enter")
        await settle(pilot)
        screen.metric_detail.finish_other_seed_runs()
        await settle(pilot)
        text = screen_text(screen)
        assert "runs with other seeds" in text
        assert "median of 40 other seeds" in text
        await press(pilot, "z")
        assert "median of 40 other seeds" not in screen_text(screen)
