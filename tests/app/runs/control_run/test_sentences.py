"""The sentence and the chart in chosen cases. `test_recovery.py` plays random ones."""

import re
from itertools import groupby, pairwise

import pytest

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.lines import cost_lines
from app.runs.control_run.report import fault_costs
from app.runs.control_run.sentences import describe_beside_badges, describe_recovery, recovery_view, reported_harms
from engine.base.duration import SECOND
from engine.declarations.work import work_of
from engine.tools.explanation.reasons.harms import Measure, ReportedHarm
from engine.views.framing import Framer
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from swarmscope import Agent, Role, Scenario, Work, liveness, safety
from tests.app.runs.control_run.support import history_of
from tests.support.scoreboard import row_values, summary_of
from tests.support.traffic import texts
from widgets.metrics.scoreboard import draw_scoreboard

pytestmark = pytest.mark.integration


class Run:
    """A demo with a script, and its control runs."""

    def __init__(self, name, seed, script, params=None):
        self.history = history_of(name, seed, script, 0, params)
        self.sim, self.controls = self.history.sim, ControlRuns(self.history)

    def snapshot(self, seconds):
        self.history.go_to_time(round(seconds * SECOND))
        while self.controls.has_work:
            self.controls.work(1)
        return self.controls.snapshot(self.controls.compared[-1])

    def chart(self, seconds):
        return recovery_view(self.snapshot(seconds))

    def summary(self, seconds):
        return summary_of(self.sim, self.snapshot(seconds), self.controls)

    def done(self, seconds):
        """Return the work of the run and of the control during the comparison."""
        recovery = self.snapshot(seconds).recovery
        return recovery.reading.done_since(recovery.base)

    def sentence(self, seconds):
        return describe_recovery(self.snapshot(seconds))[0]


def plain_work(*run):
    return work_of(history_of(*run).sim)


def done_between(name, seed, script, start, end):
    return plain_work(name, seed, script, end).done - plain_work(name, seed, script, start).done


def test_a_pause_counts_from_the_oldest_request_as_the_stall_does():
    run = Run("pbft", 1, "at 2s loss 33% r1 - *; at 6s crash r0")
    sentence = run.sentence(11)
    asked = min(run.sim.agents[run.sim.ids[name]].sent_at for name in ("c-1", "c-2"))
    assert asked > max(note.time for note in run.sim.trace.notes if note.kind == "answered")
    pause = f"o request answered for {(run.sim.now - asked) // 100_000 / 10} s"
    assert pause in sentence
    assert pause in Framer(run.sim).headline().texts[0]


@pytest.mark.parametrize(("seed", "span"), [(9110, 2.4), (9721, 2.3), (9726, 2.3)])
def test_an_outage_is_the_time_for_which_requests_wait(seed, span):
    assert (
        Run("pbft", seed, "at 3s crash r0").sentence(10).startswith(f"Resumed after an outage of {span} s; caught up")
    )


def test_the_chart_stops_while_a_fault_stays_and_another_fault_reopens_it():
    script = "at 3s crash r0; at 20s crash r1"
    run = Run("pbft", 5, script)
    stopped, control = run.snapshot(19), run.controls.current
    assert stopped.recovery.is_final and stopped.time < 14 * SECOND and stopped.tone == "plain"
    chart = run.chart(23)
    assert run.controls.current is control
    assert chart.sentences[0].startswith("No request answered")
    assert run.summary(23).periods[0] == "since t=19.8s"
    (period,) = fault_costs(history_of("pbft", 5, script, 26))
    assert [verdict["time"] for verdict in period["verdicts"]] == [6, 23, 26]
    assert period["recovery"]["outage"] == pytest.approx(5.5, abs=0.6)
    assert period["recovery"]["caught_up_after"] is None


@pytest.mark.parametrize("agents", ["a-03", "a-01,a-05,a-09"])
def test_what_only_dead_agents_lack_is_not_a_lag(agents):
    script = f"at 8s crash {agents}"
    run = Run("gossip", 9101, script)
    assert not any(state.is_harmed for state in run.snapshot(80).states)
    assert re.search(f"{agents.replace(',', ', ')} (is|are) down", run.sentence(80))
    gap = plain_work("gossip", 9101, "", 80).done - work_of(run.sim).done
    assert fault_costs(run.history)[0]["recovery"]["behind"] == gap > 0


@pytest.mark.parametrize(
    ("name", "script", "times"),
    [
        ("gossip", "at 8s partition a-03 | *", (30, 50, 70)),
        ("raft", "at 1s freeze c-1", (9, 11)),
        ("pbft", "at 2s latency 300ms", (20, 30)),
    ],
)
def test_a_run_that_stays_slower_keeps_its_warning(name, script, times):
    run = Run(name, 1, script)
    assert "plain" not in [run.snapshot(time).tone for time in times]


def test_a_second_fault_before_the_recovery_keeps_the_first_control():
    run = Run("auction", 9702, "at 8s crash contractor; at 28s restart contractor; at 30s crash s-1")
    sentence = run.sentence(32)
    assert f"{plain_work('auction', 9702, '', 32).done - work_of(run.sim).done} tasks behind" in sentence
    assert len(fault_costs(run.history)) == 2


def test_a_fault_after_the_recovery_is_not_blamed_for_the_earlier_outage():
    run = Run("pbft", 9726, "at 3s crash r0; at 7s duplicate 1%")
    assert "caught up" in run.sentence(6.9)
    assert "outage" not in run.sentence(7.1) + run.sentence(8)
    assert "outage of 2.3 s" in cost_lines(run.controls)[0].text


def test_a_client_that_is_down_leaves_only_the_gap():
    run = Run("pbft", 1, "at 2s crash c-1")
    assert run.sentence(39.6) == f"{plain_work('pbft', 1, '', 39.6).done - work_of(run.sim).done} requests behind"


def test_a_stopped_chart_is_withdrawn_when_the_gap_grows_again():
    run = Run("raft", 1, "at 1s freeze c-1")
    stopped = [snapshot for step in range(11, 50) if (snapshot := run.snapshot(step / 10)).recovery.is_final]
    growth = [snapshot.states[-1].gap - snapshot.recovery.gap for snapshot in stopped if not snapshot.is_outdated]
    assert 0 < len(growth) < len(stopped)
    assert max(growth) < 3


def test_a_load_spike_has_the_present_counts_of_shed_and_unfinished_work():
    run = Run("scaling", 9780, "at 8s spike x10 for 10s")
    sentence, normal = run.sentence(25), plain_work("scaling", 9780, "", 25)
    assert sentence.startswith("46 tasks shed")
    assert sentence.endswith(f"; {work_of(run.sim).waiting} tasks unfinished instead of {normal.waiting}")
    assert run.sentence(95).startswith("Earlier, 161 tasks shed instead of 4")
    assert row_values(run.summary(95))["tasks shed"] == ("0", "")


def test_the_peak_of_a_backlog_includes_an_outage():
    run = Run("scaling", 9116, "at 8s spike x4 for 20s; at 20s crash coordinator; at 30s restart coordinator")
    assert "mean latency" not in row_values(run.summary(29))
    assert "peaked at 209 tasks" in run.sentence(80)


def test_several_faults_have_no_common_duration():
    run = Run("pbft", 9112, "at 3s crash r3; at 4s crash r2; at 8s restart r2")
    assert [run.summary(time).chart.fault_name for time in (3.5, 7, 9)] == ["crash", "crashes", "crashes"]
    assert all(text.startswith("2 faults") for text in describe_beside_badges(run.snapshot(9)))


def test_nothing_reassures_beside_a_violation():
    run = Run("pbft", 1, "at 2s byzantine r0,r1 colluder")
    for chart in map(run.chart, (3, 6)):
        assert chart.tone == "bad"
        assert all(text.startswith("agreement violated") and ";" not in text for text in chart.sentences)


def test_requests_that_were_never_sent_are_not_called_missing():
    sentence = Run("raft", 1, "at 1s crash s1,s2,s3; at 3s restart *").sentence(6)
    assert re.search(r"\d+ requests fewer by t=[\d.]+s: the clients sent fewer$", sentence)


def test_a_late_first_action_adds_a_verdict():
    script = "at 0.5s byzantine s1 forgets-log; at 0.6s crash s1; at 3s restart s1"
    times = [verdict["time"] for verdict in fault_costs(history_of("raft", 11, script, 5))[0]["verdicts"]]
    assert any(3.4 < time < 3.7 for time in times), times


def test_the_last_word_on_each_fault_stays_in_events():
    run = Run("pbft", 5, "at 3s crash r0; at 7s restart r0; at 20s crash r1,r2; at 22s restart *")
    run.snapshot(40)
    first, second = [line.text for line in cost_lines(run.controls)]
    assert first.startswith("After the crash: resumed after an outage of 2.3 s")
    assert "caught up at" in second
    assert run.controls.current is None
    recovery = fault_costs(run.history)[0]["recovery"]
    assert (recovery["outage"], recovery["behind"]) == (2.293, 0)
    assert recovery["caught_up_after"] == pytest.approx(4.5, abs=0.3)


def test_a_partition_in_gossip_has_one_warning():
    states = Run("gossip", 8200, "at 10s partition a-0[1-8] | *; at 40s heal").snapshot(70).states
    assert sum(before.is_harmed != after.is_harmed for before, after in pairwise(states)) == 2


@pytest.mark.parametrize(("seed", "heal"), [(3, 179), (4, 179), (5, 85)])
def test_a_fork_is_told_with_the_depth_of_its_reorg(seed, heal):
    run = Run("pow", seed, f"at 50s partition miner-[1-4] | *; at {heal}s heal")
    forked, joined = run.sentence(heal - 1), run.sentence(heal + 40)
    deepest = max(reorg.depth for node in run.sim.agents for reorg in node.reorgs if reorg.time >= heal * SECOND)
    assert forked.startswith("The fork's longest branch has")
    assert ("without the partition" in forked) == (heal > 100)
    assert f"reorgs reverted up to {deepest} block" in joined
    assert run.summary(heal + 40).chart.own[-1][1] < deepest, "the chart shows the end of the fork"


def test_a_fork_that_chance_explains_is_not_a_cost():
    run = Run("pow", 9346, "at 45s duplicate 1%")
    assert "reverted" not in run.sentence(75)
    assert not run.snapshot(75).has_had_effect


@pytest.mark.parametrize(
    ("seed", "fault", "change"),
    [
        (13440, "crash miner-[1-4]", "down 50%"),
        (13442, "crash miner-[1-4]", "down 50%"),
        (1, "freeze miner-1", "down 12.5%"),
        (1, "slow miner-[1-4] 2x", "down 25%"),
        (1, "hashpower miner-1 50%", "up 75%"),
        (7, "crash miner-1,miner-2; at 100s restart *", "was down 25%"),
    ],
)
def test_blocks_are_compared_if_the_hash_power_has_changed(seed, fault, change):
    script = f"at 50s {fault}"
    snapshot = Run("pow", seed, script).snapshot(200)
    chart, end = recovery_view(snapshot), snapshot.time / SECOND
    own, normal = (done_between("pow", seed, one, 50, end) for one in (script, ""))
    assert snapshot.recovery.reading.done_since(snapshot.recovery.base) == (own, normal)
    compared = f" instead of {normal}" if own < normal else ""
    assert re.fullmatch(rf"Total hash power {change}; {own} new blocks{compared}( (by|since) \S+)?", chart.sentences[0])
    assert chart.sentences[-1] == f"Hash power {change}"


def test_more_blocks_by_luck_are_not_an_effect_of_less_hash_power():
    script = "at 15s freeze miner-3"
    own, normal = (done_between("pow", 33, one, 15, 50) for one in (script, ""))
    sentences = Run("pow", 33, script).chart(50).sentences
    assert own > normal
    assert sentences[0] == f"Total hash power down 12.5%; {own} new blocks since t=15s"
    assert sentences[-1] == "Hash power down 12.5%"


def test_blocks_are_not_compared_after_a_fault_that_slows_no_miner():
    script = "at 50s duplicate 20%"
    summary = Run("pow", 7, script).summary(150)
    own, normal = (done_between("pow", 7, one, 50, 150) for one in (script, ""))
    assert 2 * own <= normal
    assert (summary.recovery.sentences[0], summary.recovery.state) == (f"{own} new blocks since t=50s", None)
    assert (summary.rows[0].own, summary.rows[0].normal, summary.chart.normal) == ((str(own),), "varies", ())


def test_a_routine_fork_after_the_heal_is_not_blamed_on_the_partition():
    run = Run("hybrid", 13215, "at 52.493s partition miner-1,miner-2,v1,v2 | *; at 109.957s heal")
    sentence, fork = run.sentence(208.48), work_of(run.sim).forks[-1]
    assert fork.end is None and fork.start > 190 * SECOND
    assert "reorgs reverted" in sentence and "is forked" not in sentence


def test_the_fork_of_a_partition_is_told_until_its_reorg():
    run = Run("pow", 3, "at 50s partition miner-[1-4] | *; at 110s heal")
    assert run.sentence(110.1) == f"The fork's longest branch has {work_of(run.sim).fork_length} blocks"


def test_a_run_that_is_still_behind_has_not_resumed_and_has_no_shorter_delay():
    script = "at 2.491s crash tools"
    chart = Run("interop", 13103, script).chart(9)
    gap = done_between("interop", 13103, "", 2.491, 9) - done_between("interop", 13103, script, 2.491, 9)
    assert chart.sentences == (f"{gap} tasks behind; earlier outage of 3 s", f"{gap} tasks behind")


def test_a_run_that_has_caught_up_has_recovered_although_its_fault_lasts():
    run = Run("pbft", 1, "at 3s crash r0")
    chart = run.chart(8)
    assert work_of(run.sim).done == plain_work("pbft", 1, "", 8).done and not run.sim.lifecycle.is_up(0)
    assert (chart.state, chart.sentences[0]) == ("recovered", "Resumed after an outage of 2.3 s; caught up at t=5.7s")


def test_a_closed_gap_does_not_deny_an_earlier_one_that_the_chart_may_show():
    chart = Run("paxos", 15168, "at 1.4s crash a-1,a-2").chart(2.5)
    assert chart.sentences[-2:] == ("No drop in values now", "No drop in work now")


def test_a_run_that_is_ahead_has_no_warning():
    run = Run("workflow", 13210, "at 10.571s partition w-1,w-2,w-3 | *; at 24.914s heal")
    chart = run.chart(46)
    lead = work_of(run.sim).done - plain_work("workflow", 13210, "", 46).done
    assert lead > 0
    assert re.fullmatch(r"Earlier, up to \d+ tasks behind", chart.sentences[0])
    assert (chart.state, chart.tone) == ("recovered", "plain")


def test_a_recovered_run_that_is_ahead_reports_its_largest_gap():
    script = "at 10.792s crash w-1,w-2,w-3; at 23.662s restart w-1,w-2,w-3"
    snapshot = Run("workflow", 15123, script).snapshot(44)
    worst = max(snapshot.states, key=lambda state: state.gap).reading.time / SECOND
    gap = plain_work("workflow", 15123, "", worst).done - plain_work("workflow", 15123, script, worst).done
    assert snapshot.recovery.gap < 0
    assert describe_recovery(snapshot) == (f"Earlier, up to {gap} tasks behind",)


def test_a_reopened_chart_does_not_date_the_gap_to_its_start():
    run = Run("hierarchy", 15128, "at 9.575s crash w-5; at 25.32s restart w-5")
    chart, (own, normal) = run.chart(32.5), run.done(32.5)
    assert chart.sentences[-1].endswith(f"{normal - own} tasks behind in the last 9.5 s")
    assert chart.start == pytest.approx(23 * SECOND, abs=1)


def test_added_latency_reports_the_delay_although_no_work_is_missing():
    run = Run("pbft", 15114, "at 2.441s latency 0.09s; at 5.942s latency default")
    chart, (own, normal) = run.chart(8), run.done(8)
    assert own == normal
    assert all(text.startswith("Mean delay was 0.44s instead of 0.24s") for text in chart.sentences)


def test_a_small_chart_of_finalized_blocks_does_not_count_them_as_blocks():
    summary = Run("hybrid", 15124, "at 52.185s partition miner-1,miner-2,v1,v2 | *").summary(100)
    assert any(re.match(r"finalized +0 ", line) for line in texts(draw_scoreboard(summary, 22, 6)))


@pytest.mark.parametrize(
    ("name", "seed", "script", "seconds"),
    [("workflow", 13514, "at 10.3s crash w-1,w-2", 39.5), ("generals", 13113, "at 0.442s crash g0", 0.99)],
)
def test_a_lasting_fault_whose_gap_grows_later_has_no_reassuring_state(name, seed, script, seconds):
    run = Run(name, seed, script)
    chart, (own, normal) = run.chart(seconds), run.done(seconds)
    later_gap = plain_work(name, seed, "", 2 * seconds).done - plain_work(name, seed, script, 2 * seconds).done
    assert later_gap > normal - own
    assert chart.state is None and "outage" not in chart.sentences[0]


@pytest.mark.parametrize(
    ("seed", "script", "seconds"),
    [
        (13219, "at 10.024s partition r1 | *; at 18.34s heal", 41.23),
        (13522, "at 10.3s partition r1 | *; at 22.3s heal", 49.5),
    ],
)
def test_replicas_that_have_all_updates_after_the_heal_stay_recovered(seed, script, seconds):
    run = Run("crdt", seed, script)
    first, last = run.chart(29), run.chart(seconds)
    assert plain_work("crdt", seed, script, 27.9999).waiting == 0
    assert first == last and last.state == "recovered"
    assert re.fullmatch(r"Earlier, up to \d+ fewer updates received", last.sentences[0])


def test_gossip_explains_the_versions_that_agents_have_missed():
    run = Run("gossip", 8200, "at 10s partition a-0[1-8] | *; at 40s heal")
    chart, (own, normal) = run.chart(50), run.done(50)
    missed = normal - own
    assert chart.state == "recovered"
    assert chart.sentences[0].startswith(f"{missed} fewer updates received by t=42s: agents skipped a version")


def test_a_crashed_blackboard_is_behind_by_all_entries_that_the_control_has_posted():
    run = Run("blackboard", 13109, "at 12.538s crash board")
    chart = run.chart(28.94)
    before, after = (history_of("blackboard", 13109, "", time).sim.meters.value("entries") for time in (12.538, 28.94))
    assert run.done(28.94) == (0, after - before)
    assert chart.sentences[0].endswith(f"; {after - before:.0f} entries behind")


def test_the_comparison_continues_for_a_window_after_the_first_action_of_an_attacker():
    run = Run("scaling", 54, "at 10s byzantine w-1 liar")
    assert not run.snapshot(21.5).recovery.is_final and run.sim.lifecycle.yet_to_act
    snapshot = run.snapshot(48)
    (action,) = [note for note in run.sim.trace.notes if note.kind == "byzantine-first-action"]
    assert snapshot.recovery.is_final and snapshot.time >= action.time + run.sim.meters.window
    assert snapshot.state is None


def test_a_scenario_that_measures_no_work_has_no_snapshot():
    class Plant(Scenario):
        name, title, roles = "plant", "Plant", (Role("m{}", Agent, 2),)

    run = Run(Plant, 1, "at 1s crash m1; at 3s restart m1", {})
    assert run.snapshot(3) is None
    assert fault_costs(run.history)[0]["recovery"] is None


@pytest.mark.parametrize("earlier", ["at 12s byzantine a-05 honest", "at 12s byzantine a-05 honest; at 9s crash a-16"])
def test_a_fault_is_not_blamed_for_an_earlier_violation(earlier):
    run = Run("gossip", 2, f"at 7s byzantine a-05 liar; {earlier}; at 70s partition a-0[1-8] | *")
    assert "violated" in run.sentence(11)
    assert re.match(r"\d+ fewer updates received since t=70s", run.sentence(85))
    assert "violated" not in fault_costs(run.history)[-1]["recovery"]["text"]


def test_a_fault_is_not_blamed_for_a_violation_that_the_control_has_too():
    class Ticker(Agent):
        def on_start(self):
            self.ctx.set_timer("tick", SECOND)

        def on_timer(self, name):
            self.on_start()

    class Doomed(Scenario):
        name, title, roles = "doomed", "Doomed", (Role("m{}", Ticker, 2),)

        @safety()
        def early(self, sim):
            return "too late" if sim.seconds >= 3 else None

        @liveness(work=lambda sim: Work("tick", "counted", int(sim.seconds), 0))
        def ticks(self, sim):
            return None

    run = Run(Doomed, 1, "at 1s crash m1", {})
    for seconds in (3.5, 20, 6):
        assert not run.snapshot(seconds).violations
        assert list(run.sim.invariant_checker.broken) == ["early"]


def test_a_harm_of_which_the_control_has_more_is_not_reported():
    script = "at 10.3s partition naked,rows,columns | *; at 15s crash board; at 24s heal; at 27s restart board"
    snapshot = Run("blackboard", 12108, script).snapshot(52)
    own, normal = snapshot.recovery.reading.harms_since(snapshot.recovery.base, ("entry", "retracted"))
    assert own < normal
    assert "retracted" not in describe_recovery(snapshot)[0]


def test_gossip_reports_a_clearly_longer_time_to_spread():
    def mean_time(script):
        runs = [history_of("gossip", 659101, script, seconds, params) for seconds in (4.83, 15)]
        before, after = [run.sim.meters.distributions["time to all"] for run in runs]
        return (after.total - before.total) / (after.count - before.count)

    params, loss = with_preset(find("gossip"), DEMO, {"fanout": 3}), "at 4.83s loss 30%"
    sentence = Run("gossip", 659101, loss, params).sentence(17)
    assert sentence.startswith(f"Mean time to spread was {mean_time(loss):.2f}s instead of {mean_time(''):.2f}s")
    assert "spread" not in Run("gossip", 659101, "at 4.83s skew a-01 +1ms", params).sentence(17)


def test_a_chain_that_has_resumed_reports_its_pause_and_its_reorgs():
    run = Run("hybrid", 1, "at 50s partition miner-1,miner-2,v1,v2 | *; at 130s heal")
    chart, (own, normal) = run.chart(190), run.done(190)
    assert re.match(r"Earlier, no block finalized for [89]\d s; .*reorgs reverted up to 10 blocks", chart.sentences[0])
    assert own > normal and (chart.tone, chart.state) == ("plain", "repaired")


@pytest.mark.parametrize(
    ("script", "states"),
    [
        ("at 3s crash r1,r2; at 7s restart *", [None, "stalled", "degraded", "repaired", "recovered"]),
        ("at 3s crash r3", [None]),
        ("at 3s byzantine r0,r1 colluder", [None, "degraded", "stalled"]),
    ],
)
def test_the_state_follows_the_run(script, states):
    run = Run("pbft", 1, script)
    assert [state for state, _ in groupby(run.snapshot(3.01 + step / 4).state for step in range(48))] == states


def test_finalized_blocks_are_not_called_new():
    chart = Run("hybrid", 509, "at 36.5s crash miner-1").chart(85)
    normal = plain_work("hybrid", 509, "", 85).done - plain_work("hybrid", 509, "", 36.5).done
    assert all(text.startswith(f"3 blocks finalized instead of {normal}") for text in chart.sentences)


def test_a_pause_with_a_sampled_start_is_a_lower_bound():
    run = Run("scheduling", 512, "at 7.3s crash scheduler")
    assert run.sentence(17).startswith("No task marked done for over 9 s;")
    run.snapshot(40)
    assert "no task marked done for over 32 s" in Framer(run.sim).headline().texts[0]


def test_results_that_do_not_reach_the_root_are_not_called_incomplete_or_returned():
    run = Run("hierarchy", 513, "at 7.3s crash root")
    assert run.sentence(17).startswith("No task returned to root")
    last = Framer(run.sim).event_lines()[-1]
    assert (last.text, last.tone) == ("lead-3 sends the results of 9 tasks to root.", "plain")


def test_failed_work_is_not_counted_again_as_missing():
    run = Run("generals", 505, "at 0.29s crash g0")
    assert run.sentence(0.68) == "1 order skipped; 0 orders executed instead of 1"


def test_work_without_a_queue_reports_that_none_was_done_since_the_fault():
    assert Run("market", 8, "at 10.3s crash maker").sentence(31.3).startswith("No trade made for over 2")


def test_the_time_to_spread_is_marked_once_a_delayed_update_has_reached_all():
    run = Run("gossip", 702, "at 9.3s crash a-01", with_preset(find("gossip"), DEMO, {"topology": "ring"}))
    assert not run.summary(21).rows[1].is_worse
    assert run.summary(27).rows[1].is_worse


def demo_with(name, **changes):
    return with_preset(find(name), DEMO, changes)


@pytest.mark.parametrize(("fault", "delay"), [("latency 250ms", "1.25"), ("slow * 5x", "1.21")])
def test_a_delay_is_not_an_outage(fault, delay):
    run = Run("pbft", 14023, f"at 3.1s {fault}", demo_with("pbft", timeout=2))
    assert re.fullmatch(rf"\d+ requests behind; mean delay {delay}s instead of 0.24s", run.sentence(8.8))
    assert reported_harms(run.snapshot(8.8)) == [ReportedHarm(Measure.WORK), ReportedHarm(Measure.DELAY)]


def test_a_run_that_has_caught_up_after_a_delay_reports_its_largest_gap():
    sentence = Run("pbft", 1, "at 1s latency 3s; at 16s latency default").sentence(30)
    assert re.fullmatch(r"Earlier, up to \d+ requests behind; caught up at \S+; mean delay .*", sentence)


def test_a_fork_under_message_loss_is_charted_and_no_blocks_are_compared():
    params = demo_with("pow", miners=6)
    run = Run("pow", 14015, "at 52.7s loss 50%", params)
    summary, normal = run.summary(133), plain_work("pow", 14015, "", 133, params)
    assert summary.recovery.sentences == (
        "Forked for 77.8 s so far; the fork's longest branch has 5 blocks",
        "The fork's longest branch has 5 blocks",
        "Fork of 5 blocks",
    )
    assert (summary.chart.own[-1][1], summary.chart.normal[-1][1]) == (5, normal.fork_length)
    assert reported_harms(run.snapshot(133)) == [ReportedHarm(Measure.FORK)]


def test_the_chart_of_forks_continues_until_the_repair_of_the_links():
    run = Run("pow", 1, "at 50s loss 5%; at 400s loss 0%", demo_with("pow", mining="sampled"))
    assert run.snapshot(399).is_present
    assert run.snapshot(700).recovery.is_final


def test_gossip_does_not_recover_between_two_updates():
    run = Run("gossip", 14003, "at 9.3s latency 700ms; at 60s latency default", demo_with("gossip", agents=24))
    charts = [run.chart(seconds) for seconds in (24.4, 27, 40)]
    assert charts[1].sentences[0].startswith("15 fewer updates received")
    assert not [chart for chart in charts if chart.state == "recovered" or "caught up" in chart.sentences[0]]
    assert fault_costs(run.history)[0]["recovery"]["caught_up_after"] is None


def test_gossip_catches_up_after_the_repair():
    run = Run("gossip", 14003, "at 9.3s latency 700ms; at 30s latency default", demo_with("gossip", agents=24))
    chart = run.chart(35)
    assert chart.state == "recovered" and "caught up at t=34s" in chart.sentences[0]


@pytest.mark.parametrize(
    ("script", "seconds", "change"),
    [
        ("at 10s hashpower miner-8 0.95; at 200s leave miner-8", 400, "down 95%"),
        ("at 10s hashpower miner-8 0.95; at 50s leave miner-8", 100, "down 95%"),
        ("at 10s crash miner-1; at 400s leave miner-2", 450, "down 14.3%"),
        ("at 10s crash miner-1; at 40s leave miner-2", 90, "down 25%"),
        ("at 10s crash miner-1; at 400s duplicate 1%", 450, "down 12.5%"),
    ],
)
def test_the_hash_power_is_measured_from_its_level_before_the_change(script, seconds, change):
    history = history_of("pow", 1, script, seconds, demo_with("pow", retarget=20, mining="sampled"))
    assert f"total hash power {change};" in fault_costs(history)[0]["recovery"]["text"]


def test_a_gap_that_has_closed_under_a_lasting_fault_is_one_dated_clause():
    run = Run("scaling", 5, "at 10s loss 10%")
    snapshot = run.snapshot(70)
    end = round(snapshot.time / SECOND)
    gap = plain_work("scaling", 5, "", 20).done - plain_work("scaling", 5, "at 10s loss 10%", 20).done
    assert [line.text for line in cost_lines(run.controls)] == [
        f"During the message loss: up to {gap} tasks behind between t=10s and t={end}s."
    ]


@pytest.mark.parametrize("seconds", [40, 46])
def test_a_load_spike_without_a_backlog_gives_both_counts(seconds):
    script = "at 36s spike x3 for 20s"
    own, normal = (done_between("scaling", 5, one, 36, seconds) for one in (script, ""))
    assert own > normal
    assert Run("scaling", 5, script).sentence(seconds) == f"{own} tasks completed instead of {normal}"
