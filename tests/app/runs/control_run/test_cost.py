"""The screen, `analyze`, `run`, a sweep and Python give one cost for a fault."""

import json
from pathlib import Path

import pytest

import swarmscope
from app.entry.commandline.cli import main
from app.runs.control_run.run import ControlRun
from engine.base.duration import seconds
from engine.judge.cost_metrics import CatchUp
from scenarios.launch import launch
from tests.app.runs.control_run.support import Run

pytestmark = pytest.mark.integration

COST_KEYS = "outage", "outage_lasts", "catch_up", "caught_up_after", "behind_for", "behind"
QUEUE = '''
from swarmscope import Agent, Role, Scenario, Work, liveness, metric


class Worker(Agent):
    done = 0

    def on_start(self):
        self.ctx.set_timer("work", 50_000)

    def on_timer(self, name):
        self.done = min(self.done + 2, self.ctx.now // 100_000)
        self.on_start()


def work(sim):
    done = sim.agents[0].done
    return Work("job", "done", done, sim.now // 100_000 - done)


class Queue(Scenario):
    """A job arrives every 100 ms."""

    name, title, horizon, rate_window = "queue", "Queue", 10.0, 1.0
    roles = (Role("worker", Worker, 1),)

    @liveness(work=work)
    def all_done(self, sim):
        """every job is done"""
        return "jobs wait" if work(sim).waiting > 1 else ""

    @metric()
    def NAME(self, sim):
        """a constant"""
        return 77
'''


@pytest.fixture
def output_of(tmp_path, monkeypatch, capsys):
    """Return a function that runs a subcommand in an empty folder, and parses its JSON."""
    monkeypatch.chdir(tmp_path)

    def run(*arguments):
        assert main([*map(str, arguments), "--json"]) == 0
        return json.loads(capsys.readouterr().out)

    return run


def queue_file(folder, metric="constant"):
    path = folder / f"queue_{metric}.py"
    path.write_text(QUEUE.replace("NAME", metric), encoding="utf-8")
    return str(path)


def cost_of(name, script, until, seed=0):
    return swarmscope.fault_cost(swarmscope.simulate(name, seed=seed, until=until, script=script, preset="demo"))


def on_screen(name, seed, script, until):
    """Return the metrics of the verdict that the screen has after playing the run."""
    run = Run(name, seed, script)
    run.verdict(until / 2)
    verdict = run.verdict(until)
    after = verdict.caught_up_after
    return round(seconds(verdict.outage), 4), after and round(seconds(after), 4), verdict.catch_up


def check_agreement(output_of, name, script, until, seeds):
    Path("faults.txt").write_text(script, encoding="utf-8")
    options = name, "--preset", "demo", "--until", until, "--script", "faults.txt"
    for row in output_of("sweep", *options, "--seeds", seeds, "--jobs", 1)["rows"]:
        seed, cost = row["seed"], row["fault_cost"]
        run = output_of("run", *options, "--seed", seed, "--record", "run.swarm", "--force")
        assert (run["fault_cost"], run["digest"]) == (cost, row["digest"])
        [period] = output_of("analyze", "run.swarm", *(["--scenario", name] if name.endswith(".py") else []))[
            "fault_costs"
        ]
        assert [cost[key] for key in COST_KEYS] == [period["recovery"][key] for key in COST_KEYS]
        assert cost["verdicts"][0]["text"] == period["recovery"]["text"]
        assert on_screen(name, seed, script, until) == (cost["outage"], cost["caught_up_after"], cost["catch_up"])
        plain = swarmscope.simulate(name, seed=seed, until=until, script=script, preset="demo")
        assert (plain.digest, plain.metrics(), swarmscope.fault_cost(plain)) == (row["digest"], row["metrics"], cost)
    return cost


@pytest.mark.parametrize(
    ("name", "script", "until"),
    [
        ("pbft", "at 2s crash r0", 8),
        ("raft", "at 1s crash leader\nat 2s restart *", 3),
        ("auction", "at 4s crash 2 of contractor", 14),
        ("gossip", "at 2s partition 50% | *\nat 5s heal", 10),
    ],
)
def test_all_outputs_agree(output_of, name, script, until):
    check_agreement(output_of, name, script, until, seeds=2)


def test_all_outputs_agree_for_a_users_scenario(output_of, tmp_path):
    cost = check_agreement(output_of, queue_file(tmp_path), "at 2s freeze worker\nat 4s thaw worker", 8, seeds=1)
    assert cost["outage"] == pytest.approx(2, abs=0.2)
    assert cost["caught_up_after"] == pytest.approx(2.7, abs=0.2)


def test_a_users_metric_wins(tmp_path):
    rows = swarmscope.sweep(queue_file(tmp_path, "outage"), seeds=1, until=10, script="at 2s crash worker", jobs=1)
    assert rows.summary("outage")[0]["value"] == 77
    assert rows.summary("behind")[0]["value"] == pytest.approx(80, abs=1)


def test_separate_faults_give_the_longest_times_and_overlapping_ones_count_as_one(tmp_path):
    name, first = queue_file(tmp_path), "at 1s freeze worker\nat 3s thaw worker\n"
    separate = cost_of(name, f"{first}at 7s freeze worker\nat 8s thaw worker", 12)
    assert [one["start"] for one in separate["verdicts"]] == [1, 7]
    assert [separate[key] for key in COST_KEYS] == [cost_of(name, first, 6)[key] for key in COST_KEYS]
    overlapping = cost_of(name, f"{first}at 3.2s freeze worker\nat 4.2s thaw worker", 12)
    assert [len(one["faults"]) for one in overlapping["verdicts"]] == [2]
    assert overlapping["caught_up_after"] > separate["caught_up_after"] + 1


def test_a_run_without_further_events_has_not_recovered():
    cost = cost_of("pbft", "at 2s crash *", None)
    assert (cost["outage_lasts"], cost["catch_up"]) == (True, CatchUp.STILL_BEHIND)


def test_luck_has_no_catch_up_time():
    cost = cost_of("pow", "at 10s crash 1", 60)
    assert (cost["catch_up"], cost["behind_for"], cost["behind"]) == (CatchUp.LUCK, None, None)


def test_a_fault_axis_shares_one_control_run_for_each_seed(monkeypatch):
    created, create = [], ControlRun.__init__
    monkeypatch.setattr(ControlRun, "__init__", lambda *arguments: created.append(create(*arguments)))
    script = "at 2s crash ${down} of replica"
    rows = swarmscope.sweep("pbft", {"down": [0, 1, 2, 3]}, 2, until=6, script=script, preset="demo", jobs=1)
    assert len(created) == 2
    for row in rows:
        alone = cost_of("pbft", script.replace("${down}", str(row["params"]["down"])), 6, row["seed"])
        assert row["fault_cost"] == alone
    for name in ("outage", "caught_up_after"):
        without, *_, stalled = rows.summary(name)
        assert (without["value"], without["runs"], without["lower_bounds"]) == (0, 2, 0)
        assert (stalled["value"], stalled["lower_bounds"]) == (pytest.approx(4, abs=0.6), 2)
    assert [other.metric.name for other in rows.findings().beside] == ["outage", "caught_up_after", "behind"]


@pytest.mark.parametrize(
    ("script", "is_fault"), [("", False), ("at 1s crash 0", False), ("at 1s join 1", False), ("at 1s crash 1", True)]
)
def test_only_a_run_with_a_fault_takes_readings(script, is_fault):
    sim = launch("gossip", {}, 0, script)
    sim.sampler.prepare_for_judge()
    sim.finish(2)
    assert (sim.record, sim.fault_log.has_fault, sim.series.times) == (is_fault, is_fault, [])
    assert not swarmscope.simulate("gossip", until=2, script=script).record


def test_rows_of_an_earlier_release_are_not_measured_and_resume(tmp_path):
    swarmscope.sweep("pbft", seeds=2, until=4, script="at 1s crash r0", preset="demo", jobs=1, out=tmp_path)
    file = tmp_path / "results.jsonl"
    old = json.loads(file.read_text(encoding="utf-8").splitlines()[0])
    del old["fault_cost"], old["time"]
    file.write_text(json.dumps(old) + "\n", encoding="utf-8")
    [point] = swarmscope.sweep(tmp_path, jobs=1).findings().beside[0].summaries()
    assert (point.runs, point.missing, point.unmeasured) == (1, 1, 1)


@pytest.mark.parametrize(
    ("metric", "until", "beside"),
    [("messages_per_agent", None, ["duration"]), ("messages_per_agent", 3, []), ("coverage", None, [])],
)
def test_a_total_over_different_durations_comes_with_them(metric, until, beside):
    rows = swarmscope.sweep("gossip", {"fanout": [1, 3]}, seeds=2, until=until, jobs=1)
    assert [other.metric.name for other in rows.findings(metric).beside] == beside


def test_a_short_pause_at_the_end_leaves_a_longer_outage_exact():
    costs = [
        swarmscope.fault_cost(
            swarmscope.simulate(
                "pbft", {"timeout": 0.25, "loss": 0.1}, preset="demo", script="at 3s crash r0", until=end
            )
        )
        for end in (20, 22)
    ]
    assert [(cost["outage"], cost["outage_lasts"]) for cost in costs] == [(costs[1]["outage"], False)] * 2


@pytest.mark.parametrize(("second_fault", "is_known"), [(1.5, True), (4, False)])
def test_a_fault_after_the_end_of_the_comparison_has_no_known_cost(second_fault, is_known, monkeypatch):
    monkeypatch.setattr("engine.judge.judge.MAX_STEPS", 40)  # two seconds in Raft
    script = f"at 1s crash s5\nat {second_fault}s crash s1,s2,s3"
    cost = swarmscope.fault_cost(swarmscope.simulate("raft", preset="demo", until=6, script=script))
    assert cost["outage"] > 1 if is_known else cost["outage"] is None
    assert ("unknown" in cost["verdicts"][-1]["text"]) != is_known
