"""The verdict in chosen cases. `test_recovery.py` plays random ones, and `test_lines.py` has the status line."""

import re
from itertools import groupby, pairwise

import pytest

from app.runs.control_run.lines import closing_lines
from app.runs.control_run.report import NO_WORK, fault_costs
from engine.base.duration import SECOND
from engine.declarations.work import work_of
from engine.judge.harms import Measure, ReportedHarm
from engine.judge.judgement import RunCondition
from engine.judge.sentences import VerdictKind, describe_cause, describe_run, summarize
from engine.views.framing import Framer
from engine.views.verdict import VerdictHeadline
from scenarios.gossip.queries.propagation import latest_update
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from swarmscope import Agent, Role, Scenario, Work, liveness, safety
from tests.app.runs.control_run.support import Run, history_of

pytestmark = pytest.mark.integration


def plain_work(*run):
    return work_of(history_of(*run).sim)


def done_between(name, seed, script, start, end):
    return plain_work(name, seed, script, end).done - plain_work(name, seed, script, start).done


@pytest.mark.parametrize(("seed", "span"), [(9110, 2.4), (9721, 2.3), (9726, 2.3)])
def test_an_outage_is_the_time_for_which_requests_wait(seed, span):
    assert Run("pbft", seed, "at 3s crash r0").sentence(12) == f"Recovered after an outage of {span} s"


def test_the_chart_stops_while_a_fault_stays_and_another_fault_reopens_it():
    script = "at 3s crash r0; at 20s crash r1"
    run = Run("pbft", 5, script)
    stopped, control = run.verdict(19), run.controls.current
    assert stopped.chart.is_final and stopped.time < 14 * SECOND and stopped.is_well
    assert run.condition(23) is RunCondition.STOPPED and run.controls.current is control
    assert run.summary(23).periods[0] == "since t=19.8s"
    (period,) = fault_costs(history_of("pbft", 5, script, 26))
    assert [verdict["time"] for verdict in period["verdicts"]] == [round(stopped.time / SECOND, 4), 26]
    assert period["recovery"]["outage"] == pytest.approx(5.5, abs=0.6)
    assert period["recovery"]["caught_up_after"] is None


@pytest.mark.parametrize("agents", ["a-03", "a-01,a-05,a-09"])
def test_what_only_dead_agents_lack_is_not_a_lag(agents):
    script = f"at 8s crash {agents}"
    run = Run("gossip", 9101, script)
    assert not any(state.condition.is_harm for state in run.verdict(80).states)
    assert run.sentence(80) == f"Working normally without {agents.replace(',', ', ')}"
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
    assert all(run.verdict(time).is_harmed for time in times)


def test_a_second_fault_before_the_recovery_keeps_the_first_control():
    run = Run("auction", 9702, "at 8s crash contractor; at 28s restart contractor; at 30s crash s-1")
    assert run.verdict(32).chart.gap == plain_work("auction", 9702, "", 32).done - work_of(run.sim).done
    assert len(fault_costs(run.history)) == 2


def test_a_fault_after_the_recovery_is_not_blamed_for_the_earlier_outage():
    run = Run("pbft", 9726, "at 3s crash r0; at 7.5s duplicate 1%")
    assert run.verdict(7.4).has_recovered
    assert Measure.OUTAGE not in (run.measure(7.6), run.measure(8.5))
    assert "outage of 2.3 s" in closing_lines(run.controls)[0].text


def test_a_client_that_is_down_leaves_less_work():
    own, normal = (done_between("pbft", 1, script, 2, 39.6) for script in ("at 2s crash c-1", ""))
    assert Run("pbft", 1, "at 2s crash c-1").sentence(39.6) == f"Slower: {own} requests answered instead of {normal}"


def test_a_stopped_chart_is_withdrawn_when_the_gap_grows_again():
    run = Run("raft", 7, "at 0.6s crash leader")
    stopped = [verdict for step in range(11, 50) if (verdict := run.verdict(step / 10)).chart.is_final]
    growth = [verdict.states[-1].gap - verdict.chart.gap for verdict in stopped if not verdict.is_outdated]
    assert 0 < len(growth) < len(stopped)
    assert max(growth) < 3


def test_a_load_spike_has_a_backlog_that_drains():
    run = Run("scaling", 9780, "at 8s spike x10 for 10s")
    assert run.sentence(15) == f"Backlog: {work_of(run.sim).waiting} tasks unfinished"
    assert run.sentence(35) == f"Catching up: {work_of(run.sim).waiting} tasks unfinished"
    assert run.sentence(95) == "Recovered after “spike”, with 161 tasks shed"


def test_nothing_reassures_beside_a_violation():
    run = Run("pbft", 1, "at 2s byzantine r0,r1 colluder")
    for sentence in (describe_run(run.verdict(time)) for time in (3, 6)):
        assert (sentence.kind, sentence.harm) == (VerdictKind.HARMED, ReportedHarm(Measure.VIOLATION, "agreement"))


def test_requests_that_were_never_sent_have_the_reason_of_the_scenario():
    verdict = Run("raft", 1, "at 1s crash c-1").verdict(7)
    assert (verdict.condition, describe_cause(verdict)) == (RunCondition.LESS_WORK, "the clients sent fewer requests")


def test_the_last_word_on_each_fault_stays_in_events():
    run = Run("pbft", 5, "at 3s crash r0; at 7s restart r0; at 20s crash r1,r2; at 22s restart *")
    run.verdict(40)
    first, second = [line.text for line in closing_lines(run.controls)]
    assert first == "Recovered after an outage of 2.3 s."
    assert second.startswith("Recovered after an outage of 2.")
    assert run.controls.current is None
    recovery = fault_costs(run.history)[0]["recovery"]
    assert (recovery["outage"], recovery["behind"]) == (2.293, 0)
    assert recovery["caught_up_after"] == pytest.approx(4.5, abs=0.3)


def test_a_partition_in_gossip_has_one_warning():
    states = Run("gossip", 8200, "at 10s partition a-0[1-8] | *; at 40s heal").verdict(70).states
    assert sum(before.condition.is_harm != after.condition.is_harm for before, after in pairwise(states)) == 2


@pytest.mark.parametrize(("seed", "heal"), [(3, 179), (4, 179), (5, 85)])
def test_a_fork_is_told_with_the_depth_of_its_reorg(seed, heal):
    run = Run("pow", seed, f"at 50s partition miner-[1-4] | *; at {heal}s heal")
    forked, joined = run.sentence(heal - 1), run.sentence(heal + 40)
    deepest = max(reorg.depth for node in run.sim.agents for reorg in node.reorgs if reorg.time >= heal * SECOND)
    assert forked.startswith("Fork: a branch of")
    assert f"with a reorg of {deepest} block" in joined
    assert run.summary(heal + 40).chart.own[-1][1] < deepest, "the chart shows the end of the fork"


def test_a_fork_that_chance_explains_is_not_a_cost():
    run = Run("pow", 9346, "at 45s duplicate 1%")
    assert "reorg" not in run.sentence(75)
    assert not run.verdict(75).has_had_effect


@pytest.mark.parametrize(
    ("seed", "fault", "change"),
    [(13440, "crash miner-[1-4]", "50%"), (13442, "crash miner-[1-4]", "50%"), (1, "freeze miner-[1-6]", "75%")],
)
def test_blocks_are_compared_if_the_hash_power_has_fallen(seed, fault, change):
    script = f"at 50s {fault}"
    verdict = Run("pow", seed, script).verdict(140)
    own, normal = (done_between("pow", seed, one, 50, 140) for one in (script, ""))
    assert summarize(verdict) == f"Slower: {own} blocks added to the chain instead of {normal}"
    assert describe_cause(verdict) == f"hash power down {change}"


def test_more_blocks_by_luck_are_not_an_effect_of_less_hash_power():
    script = "at 15s freeze miner-3"
    own, normal = (done_between("pow", 33, one, 15, 50) for one in (script, ""))
    assert own > normal
    assert not Run("pow", 33, script).verdict(50).is_harmed


def test_blocks_are_not_compared_after_a_fault_that_slows_no_miner():
    script = "at 50s duplicate 20%"
    sentence = Run("pow", 7, script).sentence(150)
    own, normal = (done_between("pow", 7, one, 50, 150) for one in (script, ""))
    assert 2 * own <= normal
    assert sentence == "Working normally despite the message duplication"


def test_a_routine_fork_after_the_heal_is_not_blamed_on_the_partition():
    run = Run("hybrid", 13215, "at 52.493s partition miner-1,miner-2,v1,v2 | *; at 109.957s heal")
    sentence, fork = run.sentence(208.48), work_of(run.sim).forks[-1]
    assert fork.end is None and fork.start > 190 * SECOND
    assert "Fork" not in sentence and run.verdict(208.48).resolved_fork.reverted == 3


def test_the_fork_of_a_partition_is_told_until_its_reorg():
    run = Run("pow", 3, "at 50s partition miner-[1-4] | *; at 110s heal")
    assert run.sentence(110.1) == f"Fork: a branch of {work_of(run.sim).fork_length} blocks"


def test_a_run_whose_work_still_waits_has_not_recovered():
    assert Run("interop", 13103, "at 2.491s crash tools").verdict(9).is_harmed


def test_a_run_that_has_caught_up_has_recovered_although_its_fault_lasts():
    run = Run("pbft", 1, "at 3s crash r0")
    verdict = run.verdict(8)
    assert work_of(run.sim).done == plain_work("pbft", 1, "", 8).done and not run.sim.lifecycle.is_up(0)
    assert verdict.has_recovered


def test_a_run_that_is_ahead_has_no_warning():
    run = Run("workflow", 13210, "at 10.571s partition w-1,w-2,w-3 | *; at 24.914s heal")
    verdict = run.verdict(46)
    lead = work_of(run.sim).done - plain_work("workflow", 13210, "", 46).done
    assert lead > 0
    assert verdict.has_recovered


def test_added_latency_is_reported_although_no_work_is_missing():
    run = Run("pbft", 15114, "at 2.441s latency 0.09s; at 5.942s latency default")
    assert run.condition(5.9) is RunCondition.SLOWER
    assert run.verdict(8).chart.gap == 0
    assert re.fullmatch(r"Recovered after a slowdown: the worst latency was 0.\d+ s", run.sentence(8))


@pytest.mark.parametrize(
    ("name", "seed", "script", "seconds"),
    [("workflow", 13514, "at 10.3s crash w-1,w-2", 39.5), ("generals", 13113, "at 0.442s crash g0", 0.99)],
)
def test_a_lasting_fault_whose_gap_grows_later_has_no_reassuring_state(name, seed, script, seconds):
    run = Run(name, seed, script)
    verdict = run.verdict(seconds)
    later_gap = plain_work(name, seed, "", 2 * seconds).done - plain_work(name, seed, script, 2 * seconds).done
    assert later_gap > verdict.chart.gap
    assert not verdict.has_recovered


@pytest.mark.parametrize(
    ("seed", "script", "seconds"),
    [
        (13219, "at 10.024s partition r1 | *; at 18.34s heal", 41.23),
        (13522, "at 10.3s partition r1 | *; at 22.3s heal", 49.5),
    ],
)
def test_replicas_that_have_all_updates_after_the_heal_stay_recovered(seed, script, seconds):
    run = Run("crdt", seed, script)
    first, last = run.sentence(35), run.sentence(seconds)
    assert plain_work("crdt", seed, script, 27.9999).waiting == 0
    assert first == last and last.startswith("Recovered after")


def test_gossip_is_not_slower_during_a_partition():
    run = Run("gossip", 8200, "at 10s partition a-0[1-8] | *; at 40s heal")
    assert run.sentence(35) == f"Backlog: {work_of(run.sim).waiting} agents missing {latest_update(run.sim).name}"
    assert run.verdict(50).has_recovered


def test_a_crashed_blackboard_is_behind_by_all_entries_that_the_control_has_posted():
    run = Run("blackboard", 13109, "at 12.538s crash board")
    chart = run.verdict(28.94).chart
    before, after = (history_of("blackboard", 13109, "", time).sim.meters.value("entries") for time in (12.538, 28.94))
    assert chart.reading.done_since(chart.base) == (0, after - before)


def test_the_comparison_continues_before_and_after_the_first_action_of_an_attacker():
    run = Run("scaling", 54, "at 10s byzantine w-1 liar")
    assert run.verdict(21.5).is_present and run.sim.lifecycle.yet_to_act
    verdict = run.verdict(48)
    assert verdict.is_present and not verdict.is_well and not run.sim.lifecycle.yet_to_act


def test_a_scenario_that_measures_no_work_has_no_recovery():
    class Plant(Scenario):
        name, title, roles = "plant", "Plant", (Role("m{}", Agent, 2),)

    run = Run(Plant, 1, "at 1s crash m1; at 3s restart m1", {})
    assert not isinstance(run.line(40), VerdictHeadline) and closing_lines(run.controls) == []
    (period,) = fault_costs(run.history)
    assert period["recovery"] is None and period["verdicts"][-1]["unknown"] == NO_WORK


@pytest.mark.parametrize("earlier", ["at 12s byzantine a-05 honest", "at 12s byzantine a-05 honest; at 9s crash a-16"])
def test_a_fault_is_not_blamed_for_an_earlier_violation(earlier):
    run = Run("gossip", 2, f"at 7s byzantine a-05 liar; {earlier}; at 70s partition a-0[1-8] | *")
    assert run.verdict(11).violations
    assert run.condition(85) is RunCondition.BACKLOG and not run.verdict(85).violations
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
        assert not run.verdict(seconds).violations
        assert list(run.sim.invariant_checker.broken) == ["early"]


def test_a_harm_of_which_the_control_has_more_is_not_reported():
    script = "at 10.3s partition naked,rows,columns | *; at 15s crash board; at 24s heal; at 27s restart board"
    verdict = Run("blackboard", 12108, script).verdict(52)
    own, normal = verdict.chart.reading.harms_since(verdict.chart.base, ("entry", "retracted"))
    assert own < normal
    assert "retracted" not in summarize(verdict)


def test_gossip_reports_a_clearly_longer_time_to_spread():
    params = with_preset(find("gossip"), DEMO, {"fanout": 3})
    assert Run("gossip", 659101, "at 4.83s loss 30%", params).condition(17) is RunCondition.SLOWER
    assert not Run("gossip", 659101, "at 4.83s skew a-01 +1ms", params).verdict(17).has_had_effect


def test_a_chain_that_has_resumed_has_had_an_outage_and_a_reorg():
    run = Run("hybrid", 1, "at 50s partition miner-1,miner-2,v1,v2 | *; at 130s heal")
    verdict = run.verdict(260)
    assert verdict.has_recovered and verdict.outage > 80 * SECOND and verdict.resolved_fork.reverted == 10


@pytest.mark.parametrize(
    ("script", "conditions"),
    [
        (
            "at 3s crash r1,r2; at 7s restart *",
            [RunCondition.STOPPED, RunCondition.CATCHING_UP, RunCondition.RECOVERED],
        ),
        ("at 3s crash r3", [RunCondition.UNHARMED]),
    ],
)
def test_the_condition_follows_the_run(script, conditions):
    run = Run("pbft", 1, script)
    seen = [condition for condition, _ in groupby(run.condition(3.01 + step / 4) for step in range(48))]
    assert [one for one in seen if one not in (RunCondition.UNDECIDED, RunCondition.HINDERED)] == conditions


def test_a_pause_with_a_sampled_start_is_a_lower_bound():
    run = Run("scheduling", 512, "at 7.3s crash scheduler")
    assert run.sentence(17) == "No task marked done for over 9 s"
    run.verdict(40)
    assert "no task marked done for over 32 s" in Framer(run.sim).headline().texts[0]


def test_results_that_do_not_reach_the_root_are_not_called_incomplete_or_returned():
    run = Run("hierarchy", 513, "at 7.3s crash root")
    assert run.sentence(17).startswith("No task returned to root")
    last = Framer(run.sim).event_lines()[-1]
    assert (last.text, last.tone) == ("lead-3 sends the results of 9 tasks to root.", "plain")


def test_failed_work_is_not_counted_again_as_missing():
    run = Run("generals", 505, "at 0.29s crash g0")
    assert run.measure(0.68) is Measure.FAILURES and [one.count for one in run.verdict(0.68).failures] == [1]


def demo_with(name, **changes):
    return with_preset(find(name), DEMO, changes)


@pytest.mark.parametrize("fault", ["latency 250ms", "slow * 5x"])
def test_a_delay_is_not_an_outage(fault):
    run = Run("pbft", 14023, f"at 3.1s {fault}", demo_with("pbft", timeout=2))
    sentences = filter(None, (describe_run(run.verdict(step / 10)) for step in range(32, 89)))
    assert {sentence.harm.measure for sentence in sentences} <= {Measure.DELAY, Measure.BACKLOG, Measure.WORK}
    assert run.verdict(8.8).is_harmed


def test_a_delay_that_keeps_every_request_from_being_answered_is_an_outage():
    run = Run("pbft", 1, "at 1s latency 3s; at 16s latency default")
    assert work_of(history_of("pbft", 1, "at 1s latency 3s", 15.9).sim).done == run.verdict(2).latest.reading.own.done
    assert run.verdict(30).has_recovered and run.verdict(30).outage > 14 * SECOND


def test_a_fork_under_message_loss_is_charted_and_no_blocks_are_compared():
    params = demo_with("pow", miners=6)
    run = Run("pow", 14015, "at 52.7s loss 50%", params)
    summary, normal = run.summary(133), plain_work("pow", 14015, "", 133, params)
    assert run.sentence(133) == "Fork: a branch of 5 blocks"
    assert (summary.chart.own[-1][1], summary.chart.normal[-1][1]) == (5, normal.fork_length)
    assert describe_run(run.verdict(133)).harm == ReportedHarm(Measure.FORK)


def test_the_chart_of_forks_continues_until_the_repair_of_the_links():
    run = Run("pow", 1, "at 50s loss 5%; at 400s loss 0%", demo_with("pow", mining="sampled"))
    assert run.verdict(399).is_present
    assert run.verdict(700).chart.is_final


def test_gossip_does_not_recover_between_two_updates():
    run = Run("gossip", 14003, "at 9.3s latency 700ms; at 60s latency default", demo_with("gossip", agents=24))
    assert {run.condition(seconds) for seconds in (24.4, 27, 40)} <= {RunCondition.SLOWER, RunCondition.LESS_WORK}
    assert fault_costs(run.history)[0]["recovery"]["caught_up_after"] is None


def test_gossip_catches_up_after_the_repair():
    run = Run("gossip", 14003, "at 9.3s latency 700ms; at 30s latency default", demo_with("gossip", agents=24))
    assert run.verdict(37).has_recovered


def test_work_that_waits_for_a_crashed_agent_is_a_backlog():
    assert Run("interop", 84114, "at 8.5s crash tools").sentence(13) == "Backlog: 4 tasks unfinished"


def test_an_outage_counts_from_the_first_arrival_after_the_fault():
    assert Run("scaling", 84107, "at 24s freeze coordinator").sentence(31) == "No task completed for 6.9 s"


def test_a_recovery_from_an_outage_names_the_work_that_it_lost():
    run = Run("auction", 1, "at 5s crash m-1,s-1; at 45s restart m-1,s-1")
    texts = describe_run(run.verdict(110)).texts
    expired = run.sim.metrics()["tasks_expired"]
    assert re.fullmatch(rf"Recovered after an outage of [\d.]+ s, with {expired} tasks expired.*", texts[0])
    assert texts[-2] == f"Recovered, with {expired} tasks expired"


def sentences_between(run, start, end, step):
    return [run.sentence(start + number * step) for number in range(round((end - start) / step))]


@pytest.mark.parametrize("seed", [101, 102, 103])
@pytest.mark.parametrize(("name", "fault", "start", "end"), [("raft", 0.8, 1.8, 4), ("pbft", 3, 6, 12)])
def test_there_is_no_good_news_while_a_client_is_cut_off(name, fault, start, end, seed):
    run = Run(name, seed, f"at {fault}s partition c-1 | *")
    conditions = {run.condition(start + step * (end - start) / 40) for step in range(40)}
    assert conditions.isdisjoint((RunCondition.RECOVERED, RunCondition.UNHARMED, RunCondition.CATCHING_UP))


def test_one_stuck_request_has_a_steady_verdict_with_its_age():
    run = Run("raft", 101, "at 0.8s partition c-1 | *")
    told = sentences_between(run, 1.8, 4, 0.05)
    assert {text.rpartition(" for ")[0] for text in told} == {"Delayed: the oldest request has waited"}
    sentence = run.sentence(4.25)
    assert sentence.endswith(f" {(run.sim.now - min(work_of(run.sim).open_arrivals(run.sim))) // 100_000 / 10} s")


def test_the_worst_latency_includes_the_work_that_still_waited_after_the_repair():
    params = with_preset(find("scaling"), DEMO, {"policy": "fixed", "workers": 5})
    run = Run("scaling", 50269, "at 17.753s loss 20%; at 33.306s loss 0%", params)
    assert run.sentence(44.35) == "Recovered after a slowdown: the worst latency was 8.5 s"


def test_the_downtime_of_a_miner_is_no_propagation_time():
    params = with_preset(find("pow"), DEMO, {"miners": 4, "mining": "sampled"})
    run = Run("pow", 72494, "at 97.845s crash miner-1; at 194.368s restart *", params)
    assert not [text for text in sentences_between(run, 200, 300, 10) if "propagation" in text]


def test_a_difference_that_luck_explains_is_not_reported():
    script = "at 11.8s crash w-1; at 16.2s restart w-1"
    run = Run("workflow", 17645, script)
    assert run.verdict(22).is_well and not re.search(r"\d", run.sentence(22))
    assert plain_work("workflow", 17645, "", 22).done != work_of(run.sim).done
