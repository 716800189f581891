"""Under `N` alone, each suggested fault is one story, from the fault to the return to normal."""

import itertools
import re

import pytest

from app.runs.control_run.controls import ControlRuns
from app.runs.live.launch import start_session
from app.runs.live.pacing.driver import SEEK_BUDGET_S
from app.runs.live.session import Session
from app.ui.guides.walkthrough import Walkthrough
from app.ui.screens.live.screen import LiveScreen
from engine.base.duration import SECOND
from scenarios.catalog import FEATURED
from scenarios.gossip import propagation
from scenarios.launch import read_script
from scenarios.pow.forks import fork_length
from scenarios.registry import find, names
from scenarios.scaling.cluster import clients
from tests.support.app import WIDE, Clock, press, screen_text, settle, toasts, until
from tests.support.stories import open_demo, press_next, stories

pytestmark = pytest.mark.integration

DETAILED = (*FEATURED, "raft")
ADDED_WORK = re.compile(r"asks to pay|queues a request|publishes|extra task")
SELF_HEALING = {
    "pbft": ("Crash the primary", "Let the primary lie"),
    "raft": ("Crash the leader", "Isolate the leader"),
    "auction": ("Crash a busy contractor", "Crash the manager", "Add two cheats"),
    "scaling": ("Crash a worker",),
    "scheduling": ("Crash a worker", "Add a straggler"),
    "hierarchy": ("Crash a lead", "Crash a worker"),
    "workflow": ("Crash two workers",),
    "streams": ("Crash a consumer", "Crash a broker"),
}
RESPONSES = {"new-view", "elected", "lease-lost", "took-over", "dead", "worker-dead", "worker-slow", "member-lost"}
RESPONSES |= {"worker-lost", "evicted", "fenced"}
WORK = {"answered", "delivered", "done", "completed", "returned", "task-completed", "committed"}


def check_story(name, story, *, follows_damage=False):
    """Check one story. If it `follows_damage` that `N` has reported, the earlier fault may still be active."""
    first, last = story[0], story[-1]
    assert not ADDED_WORK.search(first.status) or first.offer == "Overload the workers", story  # its fault is work
    assert not [stop for stop in story if "Not seen" in stop.footer], story
    assert follows_damage or not [stop for stop in story if "faults together" in stop.status], story
    assert last.kind == "skip" and last.now > story[-2].now, story
    if last.footer.startswith("✓"):
        assert not last.is_stalled and last.state in (None, "recovered", "repaired"), story
        assert last.footer.startswith(f"✓ {(last.state or 'repaired').capitalize()}"), story
        assert last.state is not None or not re.search("cost|behind", last.footer)  # without a control run
    else:
        assert re.match(r"✗ (Lasting damage|Not recovered): \S", last.footer), story
    if first.offer in SELF_HEALING.get(name, ()):
        before_repair = itertools.takewhile(lambda stop: stop.kind != "repair" and stop.offer != "Heal", story)
        kinds = [note.kind for stop in before_repair for note in stop.notes]
        assert not any(stop.state == "stalled" for stop in story if stop.kind == "repair"), story
        assert WORK & set(itertools.dropwhile(lambda kind: kind not in RESPONSES, kinds)), story
    if name in DETAILED:
        assert all("Watch:" in stop.footer and "…" not in stop.footer for stop in story[:-1]), story
        assert last.footer.startswith("✗") or re.search(r": \w.*\. (The cost was|.* was )", last.footer), story


@pytest.mark.parametrize("name", DETAILED)
async def test_each_story_of_a_featured_demo_is_whole(name):
    told = await stories(name, seed=1)
    assert len(told) == 3
    for story in told:
        check_story(name, story)


@pytest.mark.parametrize("name", [name for name in names() if name not in DETAILED])
async def test_the_first_story_of_any_other_demo_is_whole(name):
    check_story(name, *await stories(name, seed=1, limit=1))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "seed"), [(name, seed) for name in names() for seed in range(20, 25 if name in DETAILED else 22)]
)
async def test_each_story_is_whole_with_other_seeds_and_starts(name, seed):
    follows_damage = False
    for story in await stories(name, seed, start_s=(10, 1, 4.3, 27, 61)[seed % 5]):
        check_story(name, story, follows_damage=follows_damage)
        follows_damage = story[-1].footer.startswith("✗")


async def test_the_new_primary_answers_before_the_old_one_restarts():
    [story] = await stories("pbft", 17223, limit=1)
    assert [stop.offer for stop in story] == [
        "Crash the primary",
        "Skip to the effect",
        "Skip to the first reply",
        "Restart r0",
        "Skip to the recovery",
    ]
    assert [stop.state for stop in story] == [None, "stalled", "degraded", "degraded", "recovered"]
    assert story[1].done < story[2].done
    assert story[-1].footer.startswith("✓ Recovered: all 4 replicas are in view 1. The cost was ")


async def test_a_run_that_is_still_catching_up_has_not_recovered():
    [story] = await stories("pbft", 77, limit=1)  # its clients hold their backlog for a while
    assert re.search("caught up at|was 1 request behind", story[-1].status)  # one request may be in progress


async def test_the_task_of_a_crashed_contractor_goes_to_another():
    async with open_demo("auction", 17400) as (screen, pilot):
        screen.driver.go_to_time(10 * SECOND)
        stops = [await press_next(screen, pilot) for _ in range(4)]
        task, old, new = re.match(r"✓ (\S+) went from (\S+) to (\S+) in", stops[2].footer).groups()
        sim = screen.sim
        assert sim.lifecycle.is_down(sim.ids[old]) and stops[0].footer.startswith(f"{old} crashed.")
        assert (task, sim.ids[new]) in [(one.data.task, one.data.to) for one in stops[2].notes if one.kind == "awarded"]
        assert stops[3].footer.startswith(f"✓ {new} completed {task},")


async def test_gossip_follows_the_update_in_the_main_view():
    async with open_demo("gossip", 17400) as (screen, pilot):
        screen.driver.go_to_time(10 * SECOND)
        stops = [await press_next(screen, pilot) for _ in range(4)]
        version = propagation.followed_update(screen.sim).version
        assert stops[1].footer.startswith(f"✓ 8 of 16 agents have f1 v{version}.")
        assert re.match(rf"✓ Recovered: all 16 (agents )?have f1 v{version}\b", stops[3].footer)
        assert propagation.count_informed(screen.sim) == 16


async def test_gossip_says_that_a_newer_version_has_replaced_the_update():
    async with open_demo("gossip", 17400) as (screen, pilot):
        screen.driver.go_to_time(10 * SECOND)
        await press(pilot, "N", "N")
        version = propagation.followed_update(screen.sim).version
        await go_to(screen, pilot, screen.sim.now + 6 * SECOND)
        count = propagation.count_informed(screen.sim)
        assert footer(screen).startswith(f"✓ f1 v{version + 1} replaced v{version}; {count} of 16 have it.")


async def test_a_chain_has_not_recovered_while_its_fork_is_open():
    async with open_demo("pow", 17400) as (screen, pilot):
        screen.driver.go_to_time(50 * SECOND)
        forks = [((await press_next(screen, pilot)).state, fork_length(screen.sim)) for _ in range(8)]
        assert {length for state, length in forks if state == "recovered"} == {0}
        assert any(length > 2 for state, length in forks if state == "repaired")


@pytest.mark.parametrize("start_s", [1, 10])
async def test_the_crash_of_a_worker_is_told_between_two_spikes(start_s):
    async with open_demo("scaling", 17400) as (screen, pilot):
        screen.driver.go_to_time(start_s * SECOND)
        crash, _, retry = [await press_next(screen, pilot) for _ in range(3)]
        load = clients(screen.sim).load
        assert {load.rate(time) for time in range(crash.now - 5 * SECOND, retry.now, SECOND)} == {2.0}
        assert re.match(r"Skipped [\d.]+ s to a steady load\. w-\d+ crashed\.", crash.footer)
        worker, task = re.match(r"✓ (\S+) redid task (\d+),", retry.footer).groups()
        done = [(note.data.worker, note.data.task) for note in retry.notes if note.kind == "done"]
        assert (screen.sim.ids[worker], int(task)) in done


def footer(screen):
    return screen_text(screen.app).splitlines()[-1].strip()


async def go_to(screen, pilot, now):
    screen.driver.go_to_time(now)
    screen.control.finish()
    screen.draw(everything=True)
    await settle(pilot)


@pytest.mark.parametrize("name", ["pbft", "delegation"])
async def test_a_rewind_tells_the_same_stops_again(name):
    async with open_demo(name, 1) as (screen, pilot):
        screen.driver.go_to_time(3 * SECOND)
        first = [await press_next(screen, pilot) for _ in range(5)]
        await go_to(screen, pilot, first[0].now)
        again = [await press_next(screen, pilot) for _ in range(4)]
        assert [stop[:4] for stop in again] == [stop[:4] for stop in first[1:]]


async def test_a_playing_run_reaches_each_stop_without_a_skip():
    async with open_demo("pbft", 1) as (screen, pilot):
        walkthrough, offers = screen.suggestions.walkthrough, []
        for _ in range(80):
            offers.append(walkthrough.offer)
            if offers[-1] in ("Crash the primary", "Restart r0"):
                await press(pilot, "N")
            await go_to(screen, pilot, screen.sim.now + SECOND // 20)
    assert [offer for offer, _ in itertools.groupby(offers)] == [
        "Crash the primary",
        "Skip to the effect",
        "Skip to the first reply",
        "Restart r0",
        "Skip to the recovery",
        "Partition the replicas",
    ]


def start(name, script, seconds, clock=None):
    kind = find(name)
    session = Session(name, kind.presets["demo"], 1, script=tuple(read_script(script, kind)), paused=True)
    driver = start_session(session, clock or Clock())
    driver.go_to_time(round(seconds * SECOND))
    while driver.is_seeking:
        driver._run_slice(SEEK_BUDGET_S)
    return driver, Walkthrough(driver, ControlRuns(driver.history))


def offers_until(walkthrough, last):
    offers = []
    while walkthrough.offer != last:
        offers.append(walkthrough.offer)
        walkthrough.advance()
        assert len(offers) < 8, offers
    return offers


@pytest.mark.parametrize(
    ("name", "fault", "skips"),
    [
        ("pbft", "crash primary", ["Skip to the new view", "Skip to the first reply"]),
        ("pbft", "crash r3", []),
        ("pbft", "crash r0,r1", []),
        ("raft", "freeze leader", ["Skip to the election", "Skip to the first reply"]),
        ("auction", "crash leader", ["Skip to the takeover", "Skip to the first result"]),
        ("scaling", "crash 1 of state:busy", ["Skip to the lease's end", "Skip to the retry"]),
    ],
)
def test_a_fault_of_the_users_own_has_the_same_stages(name, fault, skips):
    _, walkthrough = start(name, f"at 3s {fault}", 3)
    *offers, _, last = offers_until(walkthrough, walkthrough.faults[0].title)
    assert (offers, last) == (skips, "Skip to the recovery")


def test_a_command_during_a_story_does_not_drop_the_response():
    driver, walkthrough = start("pbft", "", 3)
    walkthrough.advance()
    driver.apply(*read_script("pay c-2 c-1 1", find("pbft")))
    assert offers_until(walkthrough, "Restart r0") == ["Skip to the new view", "Skip to the first reply"]


@pytest.mark.parametrize(
    ("name", "script", "remains"),
    [
        ("pbft", "at 3s leave r1,r2", "no requests are being answered"),
        ("pow", "at 3s hashpower miner-1 0.3", "“hashpower” is still active"),
    ],
)
def test_a_story_that_does_not_end_well_says_what_remains_and_goes_on(name, script, remains):
    _, walkthrough = start(name, script, 3)
    assert walkthrough.offer == "Skip to the recovery"
    walkthrough.advance()
    assert walkthrough.closing[1:3] == ("unrecovered", (remains,))
    assert walkthrough.offer == walkthrough.faults[0].title


def test_a_run_with_a_byzantine_agent_has_not_recovered():
    driver, _ = start("pbft", "at 2s byzantine r3 equivocator\nat 3s crash r0\nat 6s restart r0", 12)
    controls = ControlRuns(driver.history)
    controls.catch_up(1)
    snapshot = controls.snapshot(controls.compared[-1])
    assert snapshot.has_caught_up and snapshot.state is None


@pytest.mark.parametrize("is_stopped", [False, True])
def test_a_long_lead_in_returns_at_once_and_gives_no_fault_if_the_user_stops_it(is_stopped):
    ticks = itertools.count()
    driver, walkthrough = start("scaling", "", 10, lambda: next(ticks) / 50)
    walkthrough.advance()
    assert driver.is_seeking and not driver.sim.commands
    if is_stopped:
        driver.paused = True
    while driver.is_seeking:
        driver._run_slice(SEEK_BUDGET_S)
    assert walkthrough.offer == ("Crash a worker" if is_stopped else "Skip to the effect")
    assert len(driver.sim.commands) == (not is_stopped) and driver.paused


async def test_one_undo_takes_back_a_fault_that_followed_a_long_lead_in():
    ticks = itertools.count()
    async with open_demo("scaling", 1, clock=lambda: next(ticks) / 500) as (screen, pilot):
        await press(pilot, "N")
        await until(pilot, lambda: screen.sim.commands)
        await press(pilot, "backspace")
        await until(pilot, lambda: not screen.driver.is_seeking)
        assert "Crash a worker" in toasts(screen.app)[-1] and not screen.sim.commands


async def test_the_key_works_in_the_inspector():
    async with open_demo("pbft", 1) as (screen, pilot):
        await press(pilot, "2", "enter")
        assert not isinstance(screen.app.screen, LiveScreen)
        await press(pilot, "N")
        assert screen.app.screen is screen and footer(screen).startswith("r0 crashed.")


async def test_the_legend_of_a_focused_timeline_does_not_hide_the_sentence():
    async with open_demo("pbft", 1, WIDE) as (screen, pilot):
        await go_to(screen, pilot, 3 * SECOND)
        await press(pilot, "t", "N")
        assert footer(screen).startswith("r0 crashed.")
        await press(pilot, "N")
        assert footer(screen).startswith("✓ r1 started view 1")


async def test_a_second_fault_is_repaired_without_a_wait_for_a_response_that_cannot_come():
    async with open_demo("pbft", 551087, WIDE) as (screen, pilot):
        await press(pilot, "N")
        screen.driver.apply(*read_script("crash r1", find("pbft")))
        assert screen.suggestions.walkthrough.offer == "Restart 2 agents"
        await press(pilot, "N")
        assert footer(screen).startswith("r0 and r1 restarted. Watch: Metrics shows whether the run recovers.")


async def test_a_breakpoint_is_reported_in_the_footer_and_covers_no_pane():
    async with open_demo("pbft", 1) as (screen, pilot):
        screen.driver.apply(*read_script("stop when answered", find("pbft")))
        screen.driver.set_speed(None)
        screen.driver.paused = False
        await until(pilot, lambda: screen.driver.paused)
        screen.draw(everything=True)
        await settle(pilot)
        assert not toasts(screen.app) and footer(screen).startswith("space Resume")
        assert footer(screen).endswith(f"Stopped: answered, after event {screen.sim.events}")
        await press(pilot, "full_stop")
        assert "Stopped" not in footer(screen)


async def test_the_badge_of_a_partition_counts_the_replicas():
    told = await stories("pbft", 1, limit=2)
    assert told[1][0].status.startswith("PARTITIONED 2|2 replicas ")
