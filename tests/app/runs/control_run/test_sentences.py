"""The sentence about a recovery, compared with two runs that know nothing of control runs."""

import re
from itertools import pairwise

import pytest

from app.runs.control_run.chart import recovery_view
from app.runs.control_run.controls import ControlRuns, has_control_runs
from app.runs.control_run.lines import cost_lines
from app.runs.control_run.recovery import Phase
from app.runs.control_run.report import fault_costs
from app.runs.control_run.sentences import describe_recovery
from app.ui.guides.repairs import link_command
from engine.base.duration import SECOND
from engine.declarations.work import work_of
from engine.views.framing import Framer
from scenarios.catalog import CATALOG
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from swarmscope import Agent, Role, Scenario
from tests.app.runs.control_run.support import history_of

SIDE_BY_SIDE = ("delegation", "finality")
FAULTS = {"crash {first}": "restart *", "partition {half} | *": "heal", "loss 40%": "{usual_loss}"}
PARTS_OF_STEP = 4  # the plain runs are measured more often than the sentence's


def snapshot_at(controls, history, seconds):
    history.go_to_time(round(seconds * SECOND))
    while controls.has_work:
        controls.work(1)
    return controls.snapshot(history.sim.fault_log.periods[-1])


def sentences(name, seed, script, times, **options):
    history = history_of(name, seed, script, 0, **options)
    controls = ControlRuns(history)
    return [describe_recovery(snapshot_at(controls, history, time))[0] for time in times]


class PlainRun:
    """The work of a demo at every `tick` (µs), and one microsecond earlier, where the readings are."""

    def __init__(self, name, seed, script, tick):
        self.sim, self.tick = launch(name, with_preset(find(name), DEMO, {}), seed, script), tick
        self.works = {}
        self.completions = [0]  # the ticks by which the work had grown

    def at(self, time):
        while time not in self.works:
            end = self.tick * (len(self.works) // 2 + 1)
            for moment in (end - 1, end):
                self.sim.run(until=moment / SECOND)
                self.works[moment] = work_of(self.sim)
            if end > self.tick and self.works[end].done > self.works[end - self.tick].done:
                self.completions.append(end)
        return self.works[time]


def number(pattern, text):
    match = re.search(pattern, text)
    return match and float(match[1].replace(",", ""))


def check_counts(text, own, normal):
    gap = normal.done - own.done
    now = re.sub(r"\((was|at worst)[^)]*\)|was at most \d+ \w+ behind", "", text)
    claimed = number(r"([\d,]+) (?:\w+ )?(?:behind|missing)", now) or -(number(r"([\d,]+) (?:\w+ )?ahead", now) or 0)
    assert claimed == (max(0, gap) if "caught up" in text else gap), text
    assert claimed or "nothing missing" in text.lower(), text


def check_durations(text, snapshot, run, control, step):
    now, start = snapshot.time, snapshot.period.start.time
    tolerance = (step + run.tick) / SECOND + 0.1  # the sentence has one decimal
    completions = [start, *[time for time in run.completions if start < time <= now + run.tick]]
    if (stopped := number(r"^No \w+ [\w ]+ for ([\d.]+) s", text)) is not None:
        pause = (now - max([time for time in completions if time <= now])) / SECOND
        assert pause - tolerance - (pause >= 10) <= stopped <= pause + tolerance, text  # rounded down
    if (outage := number(r"Stopped (?:for|\d+ times, for up to) ([\d.]+) s", text)) is not None:
        pauses = [(end - begin) / SECOND for begin, end in pairwise(completions)]
        assert any(abs(pause - outage) <= tolerance for pause in pauses), (text, pauses)
    if (caught_up := number(r"caught up at t=([\d.]+)s", text)) is not None:
        reading = round(caught_up * SECOND / step) * step - 1
        assert run.at(reading).done >= control.at(reading).done, text


@pytest.mark.integration
@pytest.mark.parametrize("name", [item.name for item in CATALOG if item.name not in SIDE_BY_SIDE])
def test_the_sentence_agrees_with_the_two_runs(name):
    seed, setup = 23, history_of(name, 23, "", 0).sim
    assert has_control_runs(setup)
    step, is_mining = setup.meters.step, name in ("pow", "hybrid")
    tick = step // PARTS_OF_STEP
    start, repair, times = (
        (5, 17, (11, 16, 19, 25, 33)) if is_mining else (41, 89, (50, 70, 88, 95, 110, 135, 170, 230))
    )
    control = PlainRun(name, seed, "", tick)
    half = ",".join(setup.names[: len(setup.names) // 2])
    usual_loss = link_command("loss", setup.network.configured.loss)  # the control run would get any other value too
    for fault, remedy in FAULTS.items():
        remedy = remedy.format(usual_loss=usual_loss)
        script = f"at {start * tick}us {fault.format(first=setup.names[0], half=half)}\nat {repair * tick}us {remedy}"
        run, history = PlainRun(name, seed, script, tick), history_of(name, seed, script, 0)
        controls, told = ControlRuns(history), []
        for time in times:
            snapshot = snapshot_at(controls, history, time * tick / SECOND)
            text, own, normal = describe_recovery(snapshot)[0], run.at(snapshot.time), control.at(snapshot.time)
            run.at(time * tick + tick)
            told.append((time, text))
            view = recovery_view(history.sim, snapshot, None)
            base = control.at(start * tick - 1).done
            assert view.own[-1] == own.done - base
            if is_mining:
                assert not view.normal
                assert not re.search("behind|ahead|for good", text)
            else:
                assert view.normal[-1] == normal.done - base
                check_counts(text, own, normal)
            check_durations(text, snapshot, run, control, step)
        for (_, earlier), (_, later) in pairwise(told):
            ended = [re.search(r"Stopped for [\d.]+ s", text) for text in (earlier, later)]
            assert not all(ended) or ended[0][0] == ended[1][0]
            assert "missing for good" not in earlier or later == earlier
        time, text = told[1]
        assert describe_recovery(snapshot_at(controls, history, time * tick / SECOND))[0] == text, (
            "a rewind shows the same"
        )


def test_an_outage_has_the_duration_of_the_stall():
    history = history_of("pbft", 1, "at 2.05s crash r1,r2", 7)
    snapshot = snapshot_at(ControlRuns(history), history, 7)
    stall = Framer(history.sim).headline().texts[0]
    assert re.match(r"Stalled: (no request committed for [\d.]+ s)", stall)[1] in describe_recovery(snapshot)[0].lower()


def test_a_load_spike_is_told_by_its_unfinished_work():
    spike = "at 30s spike 8x for 10s"
    own, normal = (work_of(history_of("scaling", 5, script, 39).sim).waiting for script in (spike, ""))
    during, after = sentences("scaling", 5, spike, (39, 60))
    assert during.endswith(f"{own} tasks unfinished instead of {normal}")
    end = number(r"back to normal at t=(\d+)s", after)
    own, normal = (work_of(history_of("scaling", 5, script, end - 1e-6).sim).waiting for script in (spike, ""))
    assert own <= normal


def test_a_further_fault_reopens_a_recovery_and_adds_a_verdict():
    script = "at 3s crash r0; at 14s crash r1"
    recovered, stopped = sentences("pbft", 5, script, (13, 16))
    assert "caught up" in recovered
    assert stopped.startswith("No request committed")
    (period,) = fault_costs(history_of("pbft", 5, script, 20))
    assert [verdict["time"] for verdict in period["verdicts"]] == [6, 17, 20]
    assert period["recovery"]["outage"] == pytest.approx(6, abs=0.6)
    assert period["recovery"]["caught_up_after"] is None


def test_a_late_first_action_adds_a_verdict():
    script = "at 0.5s byzantine s1 forgets-log; at 0.6s crash s1; at 3s restart s1"
    times = [verdict["time"] for verdict in fault_costs(history_of("raft", 11, script, 5))[0]["verdicts"]]
    assert any(3.4 < time < 3.7 for time in times), times


def test_the_last_word_on_each_fault_stays_in_events():
    history = history_of("pbft", 5, "at 3s crash r0; at 7s restart r0; at 20s crash r1,r2; at 22s restart *", 60)
    controls = ControlRuns(history)
    snapshot_at(controls, history, 60)
    first, second = [line.text for line in cost_lines(history.sim, controls)]
    assert first.startswith("After the crash: stopped for 2.4 s")
    assert "caught up at" in second
    assert controls.current is None
    recovery = fault_costs(history)[0]["recovery"]
    assert (recovery["outage"], recovery["caught_up_after"], recovery["behind"]) == (2.4, 4.5, 0)


@pytest.mark.integration
def test_the_sentence_of_a_partition_in_gossip_rarely_changes():
    history = history_of("gossip", 8200, "at 10s partition a-0[1-8] | *; at 40s heal", 0)
    controls = ControlRuns(history)
    phases = [snapshot_at(controls, history, 10.2 + time / 2).recovery.phase for time in range(100)]
    assert sum(before != after for before, after in pairwise(phases)) <= 4
    assert phases[-1] is Phase.MISSED


@pytest.mark.integration
@pytest.mark.parametrize("seed", [3, 4, 5])
def test_a_fork_is_told_with_the_depth_of_its_reorg(seed):
    history = history_of("pow", seed, "at 50s partition miner-[1-4] | *; at 179s heal", 0)
    controls = ControlRuns(history)
    forked, joined = (describe_recovery(snapshot_at(controls, history, time))[0] for time in (178, 230))
    reorgs = [reorg for node in history.sim.agents for reorg in node.reorgs if reorg.time >= 179 * SECOND]
    deepest = max(reorg.depth for reorg in reorgs)
    assert forked.startswith("Chain forked for")
    assert f"{deepest} blocks reverted" in joined
    last = max(reorg.time for reorg in reorgs if reorg.depth > deepest / 2) / SECOND
    assert number(r"one chain again at t=([\d.]+)s", joined) == pytest.approx(last, abs=0.1)


def test_a_scenario_that_measures_no_work_has_no_snapshot():
    class Plant(Scenario):
        name, title, roles = "plant", "Plant", (Role("m{}", Agent, 2),)

    history = history_of(Plant, 1, "at 1s crash m1; at 3s restart m1", 0, {})
    assert snapshot_at(ControlRuns(history), history, 3) is None
    assert fault_costs(history)[0]["recovery"] is None
