"""Tests that the benchmarks run and report well-formed results. No test asserts a speed."""

import gc
import json
import math
import platform
import subprocess
import sys

import pytest

from tests.benchmarks import (
    __main__ as command,
)
from tests.benchmarks import (
    animation,
    call_list,
    checkpoints,
    demos,
    engine,
    findings,
    frames,
    headline,
    histories,
    hunting,
    idle,
    judging,
    latency,
    long_log,
    max_speed,
    memory,
    network_pane,
    node_hunting,
    pace,
    protocols,
    raft_load,
    real_nodes,
    scale,
    screen_memory,
    seek,
    setup_time,
    slow_terminal,
    small_runs,
    start,
    stops,
    sweeps,
    under_fault,
)
from tests.benchmarks.figures import Figure, combine_runs, cpu_seconds, interleaved, median_ratio, percentile
from tests.benchmarks.rivals import bare_loop, simpy_stores
from tests.benchmarks.terminal import OutputTimeoutError, Terminal
from tests.bugs.planted_nodes import RAFT
from tests.scenarios.gossip.planted import CountsAnswers
from tests.support.paths import ROOT
from tests.support.planted import Planted

pytestmark = pytest.mark.posix


@pytest.fixture(autouse=True)
def _no_full_collections(monkeypatch: pytest.MonkeyPatch) -> None:
    """Skip the garbage collection before each measurement, and keep pytest's objects frozen."""
    for name in ("collect", "freeze", "unfreeze"):
        monkeypatch.setattr(gc, name, lambda: 0)


def assert_sound(figures: list[Figure]) -> None:
    assert figures
    assert len({figure.name for figure in figures}) == len(figures)
    for figure in figures:
        assert math.isfinite(figure.value) and figure.value >= 0
        assert figure.unit
        assert figure.at_most is None or figure.at_least is None
        assert command.format_row(figure).startswith(f"  {figure.name} ")


# --- figures --------------------------------------------------------------------------------------


def test_a_headline_result_keeps_its_value_and_target():
    figures = [Figure("a", 1.0, "s"), Figure("b", 2.0, "ms", at_most=3.0)]
    assert headline.select(figures, "b") == Figure("b", 2.0, "ms", at_most=3.0)
    with pytest.raises(KeyError, match="c"):
        headline.select(figures, "c")


def test_a_target_is_met_or_missed() -> None:
    assert Figure("a", 2.0, at_most=2.0).met is True
    assert Figure("a", 2.1, at_most=2.0).met is False
    assert Figure("a", 5.0, at_least=5.0).met is True
    assert Figure("a", 4.9, at_least=5.0).met is False
    assert Figure("a", 4.9).met is None
    assert Figure("a", 1.0, "×", at_most=2.0).as_data() == {
        "name": "a", "value": 1.0, "unit": "×", "at_most": 2.0, "at_least": None, "met": True, "runs": [1.0],
    }  # fmt: skip


def test_several_runs_give_the_median_and_the_range():
    runs = [[Figure("speed", value, "×", at_least=0.7)] for value in (0.9, 0.5, 0.65)]
    runs[1].append(Figure("only once", 2.0, "s"))
    speed, once = combine_runs(runs)
    assert command.format_row(speed).split() == ["speed", "0.65", "×", "0.5", "to", "0.9", "≥", "0.7", "MISSED"]
    assert speed.as_data()["runs"] == [0.9, 0.5, 0.65]
    assert (once.value, once.runs) == (2.0, (2.0,))


def test_the_headline_max_speed_is_that_of_the_slowest_demo(monkeypatch):
    ratios = {"pbft": 0.8, "pow": 0.5, "gossip": 1.0}

    def measure_pair(name, params, seconds):
        return max_speed.Clocks(0.1, 1.0, 4.0), max_speed.Clocks(0.1, ratios[name], 1.0)

    monkeypatch.setattr(max_speed, "measure_pair", measure_pair)
    figure = headline.select(max_speed.measure(), max_speed.LOWEST)
    assert (figure.value, figure.at_least) == (0.5, 0.7)


def test_the_pace_is_measured_at_half_of_each_demos_max_speed(monkeypatch):
    reached = {("pbft", None): 300.0, ("pbft", 150): 120.0, ("pow", None): 1e5, ("pow", 4096): 4096.0}
    monkeypatch.setattr(pace, "speed_reached", lambda checkout, name, speed, seconds: reached[name, speed])
    figures = pace.measure_pace(names=("pbft", "pow"))
    assert [figure.value for figure in figures] == [150.0, 0.8, 4096.0, 1.0, 0.8]
    assert figures[-1].met is False


@pytest.mark.slow
def test_pace():
    assert_sound([*pace.measure_pace(0.5, ("pbft",)), pace.measure_keys(presses=1, agents=20)])


def test_measurements_are_interleaved() -> None:
    order: list[str] = []

    def side(name: str) -> float:
        order.append(name)
        return float(len(order))

    taken = interleaved({"a": lambda: side("a"), "b": lambda: side("b")}, 2)
    assert order == ["a", "b", "a", "b"]
    assert taken == {"a": [1.0, 3.0], "b": [2.0, 4.0]}
    assert median_ratio([2.0, 9.0, 4.0], [1.0, 3.0, 1.0]) == 3.0


def test_percentiles_are_values_that_were_measured() -> None:
    values = [float(n) for n in range(20, 0, -1)]
    assert percentile(values, 0.95) == 19.0
    assert percentile(values, 1.0) == 20.0
    assert percentile(values, 0.5) == 10.0
    assert percentile([7.0], 0.95) == 7.0


@pytest.mark.integration
def test_work_is_timed_without_the_collector() -> None:
    seen: list[bool] = []
    cpu_seconds(lambda: seen.append(gc.isenabled()))
    assert seen == [False]
    assert gc.isenabled()


# --- the workload ---------------------------------------------------------------------------------


def test_all_baselines_do_the_same_work() -> None:
    assert bare_loop(20, 500) == 500
    assert simpy_stores(20, 500) == 500
    sim = engine.prepared(20)
    before = sim.messages
    sim.run(events=500)
    after = sim.messages
    assert after["delivered"] - before["delivered"] == after["sent"] - before["sent"] == 500
    assert after["sent"] - after["delivered"] == 20
    waits = [event[0] - event[7] for event in sim.calendar]
    assert all(1_000 <= wait <= 10_000 for wait in waits)


def test_a_run_without_a_digest_is_the_same_run() -> None:
    with_digest, without = engine.prepared(20), engine.prepared(20, digest=False)
    for sim in (with_digest, without):
        sim.run(events=3_000)
    assert without.digest == ""
    assert list(with_digest.calendar) == list(without.calendar)
    assert with_digest.messages == without.messages
    point = without.checkpoint()
    without.run(events=10)
    without.restore(point)
    assert (without.events, without.digest) == (with_digest.events, "")


def test_the_watched_workload_checks_its_invariant() -> None:
    sim = engine.prepared(10, scenario=engine.WatchedFlood)
    [report] = sim.invariants()
    assert report["holds"]
    memory = sim.invariant_checker.memory["monotonic time"]
    assert memory["time"] == sim.now


# --- each benchmark, tiny -------------------------------------------------------------------------


@pytest.mark.integration
def test_engine() -> None:
    figures = engine.measure(agents=20, deliveries=900, repetitions=2)
    assert_sound(figures)
    assert [figure.target for figure in figures[:3]] == ["", "", "≥ 5"]


@pytest.mark.integration
def test_checkpoints() -> None:
    assert_sound(checkpoints.measure(agents=(5, 10), until=1.0, repetitions=1))


@pytest.mark.integration
def test_memory() -> None:
    assert_sound(memory.measure(early=2_000, late=3_000, agents=20))


@pytest.mark.integration
def test_protocols() -> None:
    assert_sound(protocols.measure(events=500, repetitions=1))


@pytest.mark.integration
def test_raft_load(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    monkeypatch.setattr(raft_load, "find_spec", lambda name: None)
    assert_sound(raft_load.measure(duration_s=0.2, repetitions=1))
    assert "happy-simulator is not installed" in capsys.readouterr().err


@pytest.mark.integration
def test_the_loaded_raft_cluster_commits_at_the_stated_rate() -> None:
    sim = raft_load.cluster(100)
    before = sim.metrics()["committed"]
    sim.run(until=sim.seconds + 5)
    assert sim.metrics()["committed"] - before == pytest.approx(500, rel=0.1)


@pytest.mark.slow
def test_the_peer_raft_cluster_commits_at_the_stated_rate() -> None:
    pytest.importorskip("happysimulator")
    from tests.benchmarks.raft_peer import Cluster

    cluster = Cluster(100, 5.0)
    cluster.sim.run()
    assert [node.log.commit_index for node in cluster.nodes] == pytest.approx([500] * 5, rel=0.1)


@pytest.mark.integration
def test_setup_time() -> None:
    assert_sound(setup_time.measure(miners=3, repetitions=1))


@pytest.mark.slow
def test_seek() -> None:
    assert_sound(seek.measure(agents=20, events=5_000, moments=2))


@pytest.mark.slow
def test_stops() -> None:
    assert_sound(stops.measure(["raft"], presses=3))


@pytest.mark.slow
def test_animation() -> None:
    assert_sound(animation.measure(["gossip"], playing_s=1))


@pytest.mark.integration
def test_judging() -> None:
    figures = judging.measure(sizes=(50,), repetitions=1)
    assert_sound(figures)


@pytest.mark.slow
def test_long_log() -> None:
    assert_sound(long_log.measure(entries=400, moments=3))


@pytest.mark.slow
def test_call_list() -> None:
    assert_sound(call_list.measure())


@pytest.mark.slow
def test_real_nodes() -> None:
    assert_sound(real_nodes.measure())


@pytest.mark.integration
def test_hunting() -> None:
    assert_sound(hunting.measure([Planted("gossip", CountsAnswers)], seeds=1, limit=2.0))


@pytest.mark.integration
def test_node_hunting_stops_at_its_limit() -> None:
    figures = node_hunting.measure([], [RAFT], limit=0.0)
    assert_sound(figures)
    assert [figure.name for figure in figures if figure.met is False] == ["bugs found"]
    assert {figure.name: figure.value for figure in figures}["trials of the correct raft.py"] == 1


def test_the_textbook_protocols_that_are_set_aside_are_searched_only_on_request() -> None:
    tuning, set_aside = hunting.textbook_targets(), hunting.textbook_targets(set_aside=True)
    assert {target.split(":")[0] for target in set_aside} == set(hunting.SET_ASIDE)
    assert sorted(tuning + set_aside) == sorted(bug.label for bug in hunting.BUGS)
    assert hunting.textbook_targets(["lease:none", "lease:late-grant"]) == ["lease:none", "lease:late-grant"]
    for name in ("snowflake", "snowflake:none", "snowflake:trusts-clock"):
        with pytest.raises(ValueError, match="Add --set-aside"):
            hunting.textbook_targets([name])


def test_the_modelled_protocols_are_searched_only_on_request() -> None:
    assert hunting.textbook_targets(modelled=True) == [bug.label for bug in hunting.MODELLED_BUGS]
    with pytest.raises(ValueError, match="not a protocol or bug of this half"):
        hunting.textbook_targets(["agent-graph"])
    with pytest.raises(ValueError, match="not a modelled protocol"):
        hunting.textbook_targets(["lease"], modelled=True)


@pytest.mark.integration
def test_the_table_of_textbook_bugs_counts_a_miss() -> None:
    *_, row, _, total = hunting.textbook_table(["lease:no-fencing"], runs=1)
    assert row.startswith("| lease:no-fencing | 0 of 5 | –, –, –, –, – | – | ")
    assert total == "0 of 5 searches found a violation."


@pytest.mark.integration
def test_the_table_of_complete_searches() -> None:
    *_, row = hunting.exhaustive_table([("generals", {}, 0)])
    assert row.startswith("| generals | 0 | 1 | yes | ")


@pytest.mark.integration
def test_sweeps() -> None:
    assert_sound(sweeps.measure(seconds=0.001, runs=4, repetitions=1, scenarios=["gossip"]))


@pytest.mark.integration
def test_small_runs() -> None:
    assert_sound(small_runs.measure(runs=4, agents=5, batches=2))


@pytest.mark.integration
def test_network_pane(monkeypatch: pytest.MonkeyPatch) -> None:
    rows = network_pane.measure(agents=(20,), frames=3)
    monkeypatch.setattr(network_pane, "measure", lambda: [*rows, {**rows[0], "agents": 60}])
    figures = command.run_benchmark("network")
    assert_sound(figures)
    assert [figure.at_most for figure in figures] == [None, None, 4.0, 25.0]


@pytest.mark.integration
def test_frames() -> None:
    figures = frames.measure({"messaging": ("messaging", {})}, sizes=((120, 40),), frames=2)
    assert_sound(figures)
    assert [figure.name for figure in figures] == [
        "120×40, plain text",
        "120×40, messaging, median",
        "120×40, messaging, median relative to plain text",
        "120×40, messaging, 95th percentile",
    ]
    assert [figure.at_most for figure in figures] == [None, 16.0, None, 25.0]


@pytest.mark.terminal
def test_start() -> None:
    assert_sound(start.measure(repetitions=1))


@pytest.mark.terminal
def test_idle() -> None:
    assert_sound(idle.measure(seconds=0.5))


@pytest.mark.terminal
def test_screen_memory() -> None:
    figures = screen_memory.measure(seconds=0.5, names=("gossip",))
    peaks = [figure for figure in figures if figure.name.endswith("peak memory")]
    assert len(peaks) == 2
    assert all(20 < peak.value < screen_memory.LIMIT_MB for peak in peaks)


@pytest.mark.parametrize(
    ("megabytes", "verdicts"),
    [
        (lambda second: min(70 + 2 * second, 260), [True, True]),
        (lambda second: min(70 + 4 * second, 600), [False, True]),
        (lambda second: 70 + second / 5, [True, False]),
        (lambda second: max(70, second - 70), [True, False]),
    ],
    ids=["levels-off", "levels-off-too-high", "keeps-growing", "grows-after-a-pause"],
)
def test_screen_memory_must_level_off_below_the_limit(megabytes, verdicts) -> None:
    samples = [screen_memory.Sample(second, megabytes(second)) for second in range(0, 301, 2)]
    assert [figure.met for figure in screen_memory.figures_of("demo", samples)[1:]] == verdicts


@pytest.mark.terminal
def test_slow_terminal() -> None:
    assert_sound(slow_terminal.measure(seconds=0.3))


@pytest.mark.terminal
def test_latency() -> None:
    assert_sound(latency.measure(presses=2, warm_up=0.5, agents=40))


@pytest.mark.terminal
def test_max_speed() -> None:
    assert_sound(max_speed.measure(seconds=0.3, repetitions=1, demos={"gossip": {"agents": 20}}))


@pytest.mark.terminal
def test_demos() -> None:
    assert_sound(demos.measure(seconds=0.5, names=("gossip",), against=ROOT))


@pytest.mark.integration
def test_histories() -> None:
    assert_sound(histories.measure(names=("pbft",), events=500, repetitions=1, mining_events=200))


@pytest.mark.slow
def test_scale() -> None:
    assert_sound(scale.measure(names=("pbft",), factors=(1,)))


@pytest.mark.terminal
def test_under_fault() -> None:
    assert_sound(under_fault.measure(presses=2, seconds=0.5, cases=("pbft",)))


@pytest.mark.terminal
def test_a_timeout_reports_the_actual_output() -> None:
    with Terminal(["-c", "print('one'); input(); print('two')"]) as terminal:
        terminal.wait_for("one")
        with pytest.raises(OutputTimeoutError, match=r"'two'; the output ends with 'one"):
            terminal.wait_for("two", timeout=0.2)
        pressed = terminal.press("\r")
        assert terminal.wait_for("two") > pressed
    assert terminal.process.poll() is not None


# --- the command ----------------------------------------------------------------------------------


def test_the_table_marks_missed_targets(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    figures = [
        Figure("speed", 1234.5, "/s", at_least=2000),
        Figure("cost", 1.5, "×", at_most=2),
        Figure("size", 3, "B"),
    ]
    monkeypatch.setattr(command, "run_benchmark", lambda name: figures)
    assert command.main(["--only", "idle"]) == 0
    heading, *rows = capsys.readouterr().out.splitlines()
    assert heading == f"idle: {command.BENCHMARKS['idle']}"
    assert [row.split() for row in rows] == [
        ["speed", "1,234", "/s", "≥", "2000", "MISSED"],
        ["cost", "1.5", "×", "≤", "2", "met"],
        ["size", "3", "B"],
    ]


def test_json_is_one_object_without_machine_details(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def run_benchmark(name: str) -> list[Figure]:
        if name == "idle":
            raise OutputTimeoutError("no output")
        return [Figure(f"{name} speed", 5.0, "/s", at_least=6.0)]

    monkeypatch.setattr(command, "run_benchmark", run_benchmark)
    assert command.main(["--json", "--only", "engine", "--only", "idle"]) == 1
    captured = capsys.readouterr()
    found = json.loads(captured.out)
    assert found.pop("busy") in (True, False)
    assert found == {
        "python": platform.python_version(),
        "implementation": platform.python_implementation(),
        "figures": [
            {"benchmark": "engine", "name": "engine speed", "value": 5.0, "unit": "/s", "at_most": None,
             "at_least": 6.0, "met": False, "runs": [5.0]},
        ],
        "missed": ["engine speed"],
        "failed": {"idle": "no output"},
    }  # fmt: skip
    assert "idle could not be measured: no output" in captured.err


@pytest.mark.parametrize(("arguments", "expected"), [([], ["headline"]), (["--all"], list(command.BENCHMARKS))])
def test_only_the_headline_results_are_measured_by_default(monkeypatch, capsys, arguments, expected):
    monkeypatch.setattr(command, "run_benchmark", lambda name: [Figure(name, 1.0, "s")])
    assert command.main(arguments) == 0
    measured = [line.split()[0] for line in capsys.readouterr().out.splitlines() if line.startswith("  ")]
    assert measured == expected


@pytest.mark.slow
def test_each_of_several_runs_is_reported() -> None:
    arguments = ["--json", "--runs", "2", "--only", "judging"]
    output = subprocess.check_output([sys.executable, "-m", "tests.benchmarks", *arguments], cwd=ROOT)
    assert {len(figure["runs"]) for figure in json.loads(output)["figures"]} == {2}


@pytest.mark.integration
def test_an_unknown_benchmark_is_refused() -> None:
    done = subprocess.run(
        [sys.executable, "-m", "tests.benchmarks", "--only", "engin"], cwd=ROOT, capture_output=True, text=True
    )
    assert done.returncode == 2
    assert "invalid choice: 'engin'" in done.stderr and "'engine'" in done.stderr


@pytest.mark.integration
def test_the_findings_benchmark_runs() -> None:
    assert_sound(findings.measure(events=600, repetitions=1, runs=findings.RUNS[:1]))
