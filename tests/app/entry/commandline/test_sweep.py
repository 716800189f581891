"""Tests of `swarmscope sweep`: its runs, files, resumption and output."""

import csv
import json
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from app.base.storage.files import shell_quote
from app.base.system.worker_pool import WorkerPool
from app.entry.commandline.cli import main
from engine.tools.sweep.plan import Job
from tests.support.endless_loop import ENDLESS_LOOP


def output_of(capsys: pytest.CaptureFixture[str], *args: str, status: int = 0) -> str:
    actual = main(["sweep", *args])
    out, err = capsys.readouterr()
    assert (actual, err) == (status, "")
    return out


def error_of(capsys: pytest.CaptureFixture[str], *args: str) -> str:
    status = main(["sweep", *args])
    out, err = capsys.readouterr()
    assert (status, out) == (2, "")
    return err


def rows(folder: Path) -> dict[tuple[int, int], dict[str, Any]]:
    """Return the rows of a folder by agents and seed."""
    result = [json.loads(line) for line in (folder / "results.jsonl").read_text(encoding="utf-8").splitlines()]
    assert len(result) == len({(row["params"]["agents"], row["seed"]) for row in result})
    return {(row["params"]["agents"], row["seed"]): row for row in result}


@pytest.mark.integration
def test_rows_do_not_depend_on_the_number_of_processes(
    capsys: pytest.CaptureFixture[str], relay: str, tmp_path: Path
) -> None:
    for jobs in ("1", "2"):
        output_of(capsys, relay, "-p", "agents=2..4:3", "--seeds", "2", "--jobs", jobs, "--out", str(tmp_path / jobs))
    one, two = rows(tmp_path / "1"), rows(tmp_path / "2")
    assert one == two
    assert sorted(one) == [(agents, seed) for agents in (2, 3, 4) for seed in (0, 1)]
    row = one[3, 1]
    main(["run", relay, "-p", "agents=3", "--seed", "1", "--json"])
    single_run = json.loads(capsys.readouterr().out)
    assert {key: row[key] for key in ("digest", "metrics", "events")} == {
        key: single_run[key] for key in ("digest", "metrics", "events")
    }
    assert row["invariants"] == {"limit kept": True, "laps run": True}
    assert (row["params"], row["failures"]) == ({"agents": 3}, 0)


@pytest.mark.integration
def test_a_handler_that_never_ends_fails_and_the_sweep_continues(faulty: str) -> None:
    file = Path(faulty)
    file.write_text(file.read_text("utf-8").replace("self.yes_voters: dict[int, set[int]] = {}", ENDLESS_LOOP), "utf-8")
    main(["sweep", faulty, "--seeds", "1", "--jobs", "1", "--out", "out"])
    assert json.loads(Path("out/results.jsonl").read_text("utf-8"))["failures"]


@pytest.mark.integration
def test_stored_runs_are_not_repeated(capsys: pytest.CaptureFixture[str], relay: str, tmp_path: Path) -> None:
    arguments = [relay, "-p", "agents=2,3", "--jobs", "1", "--out", str(tmp_path)]
    output_of(capsys, *arguments, "--seeds", "2")
    results = tmp_path / "results.jsonl"
    complete = results.read_bytes()
    results.write_bytes(complete[:-20])  # the machine stopped while it wrote the last line
    output_of(capsys, *arguments, "--seeds", "2")
    assert results.read_bytes() == complete
    output_of(capsys, *arguments, "--seeds", "3")
    assert results.read_bytes().startswith(complete)
    assert len(rows(tmp_path)) == 6


@pytest.mark.integration(everywhere=True)
def test_a_table_has_a_column_for_each_part_of_a_row(
    capsys: pytest.CaptureFixture[str], relay: str, tmp_path: Path
) -> None:
    output_of(capsys, relay, "-p", "agents=2,3", "--seeds", "1", "--jobs", "1", "--out", str(tmp_path))
    with (tmp_path / "results.csv").open(encoding="utf-8", newline="") as file:
        table = list(csv.DictReader(file))
    assert [row["params.agents"] for row in table] == ["2", "3"]
    assert {"seed", "digest", "events", "metrics.handed", "invariants.laps run"} <= table[0].keys()
    assert {"handed.svg", "handed.png", "sweep.toml"} <= {file.name for file in tmp_path.iterdir()}


@pytest.mark.integration
def test_a_folder_resumes_by_its_name(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    arguments = ["gossip", "-p", "agents=5,6", "--seeds", "2", "--until", "2s", "--jobs", "1"]
    output_of(capsys, *arguments, "--out", str(tmp_path), "--metric", "coverage")
    (tmp_path / "results.jsonl").write_text("", encoding="utf-8")
    out = output_of(capsys, str(tmp_path), "--jobs", "1", "--metric", "coverage")
    assert len(rows(tmp_path)) == 4
    assert "coverage by agents" in out
    assert "already defines its sweep" in error_of(capsys, str(tmp_path), "--seeds", "9")


@pytest.mark.integration
@pytest.mark.parametrize(
    ("change", "message"),
    [
        (["--until", "2s"], "its runs end at another time"),
        (["--script", "script.txt"], "it has a different script"),
    ],
)
def test_runs_of_different_sweeps_are_not_mixed(
    capsys: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
    relay: str,
    tmp_path: Path,
    change: list[str],
    message: str,
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("script.txt").write_text("at 1s crash r-1", encoding="utf-8")
    arguments = [relay, "-p", "agents=2,3", "--seeds", "1", "--jobs", "1", "--out", "kept"]
    output_of(capsys, *arguments)
    assert message in error_of(capsys, *arguments, *change)


@pytest.mark.integration
def test_ctrl_c_stores_and_shows_the_finished_runs(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, relay: str, tmp_path: Path
) -> None:
    original_map = WorkerPool.map

    def interrupted(self: WorkerPool[Job, Any], items: Iterator[Job]) -> Iterator[tuple[Job, Any]]:
        for number, result in enumerate(original_map(self, items)):
            if number == 3:
                raise KeyboardInterrupt
            yield result

    monkeypatch.setattr(WorkerPool, "map", interrupted)
    status = main(["sweep", relay, "-p", "agents=2,3", "--seeds", "4", "--jobs", "1", "--out", str(tmp_path)])
    out, err = capsys.readouterr()
    assert status == 130
    assert "interrupted after 3 of 8 runs" in err
    assert "handed by agents" in out
    assert len(rows(tmp_path)) == 3


@pytest.mark.integration
def test_the_command_that_opens_a_run_gives_it_the_script(
    capsys: pytest.CaptureFixture[str], relay: str, write: Callable[[str, str], str], tmp_path: Path
) -> None:
    script = write("faults.txt", "at 1s crash r-1")
    arguments = [relay, "-p", "agents=2,3", "--seeds", "1", "--jobs", "1", "--script", script]
    assert f"play {relay} --script {script} -p agents=2 --seed 0\n" in output_of(capsys, *arguments)
    folder = tmp_path / "kept"
    assert f" --script {folder / 'script.txt'} -p " in output_of(capsys, *arguments, "--out", str(folder))
    assert (folder / "script.txt").read_text(encoding="utf-8") == "at 1s crash r-1\n"


def test_an_experiment_supplies_its_parameters_and_its_script(capsys: pytest.CaptureFixture[str]) -> None:
    arguments = [
        "gossip",
        "--experiment",
        "silent",
        "-p",
        "agents=11,12",
        "--until",
        "2s",
        "--seeds",
        "1",
        "--jobs",
        "1",
    ]
    result = json.loads(output_of(capsys, *arguments, "--json"))
    assert result["params"] == {"agents": "11,12"}
    assert result["script"].startswith("at 1s byzantine a-1* silent")
    assert "swarmscope play gossip --experiment silent -p agents=1" in output_of(capsys, *arguments)


def test_json_has_the_statistics_and_the_rows(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    result = json.loads(output_of(capsys, relay, "-p", "agents=2,4", "--seeds", "3", "--jobs", "1", "--json"))
    assert (result["figure"], result["runs"], len(result["rows"])) == ("handed", 6, 6)
    first, second = result["points"]
    assert (first["params"], second["params"]) == ({"agents": 2}, {"agents": 4})
    assert second["value"] == 2 * first["value"]
    [compared] = result["comparisons"]
    assert (compared["base"], compared["other"], compared["runs"]) == (2, 4, 3)


def test_a_violation_is_reported_with_the_command_that_opens_it(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    out = output_of(capsys, relay, "-p", "limit=1,1000", "--seeds", "2", "--jobs", "1", status=1)
    assert "2 of 4 runs violated limit kept" in out
    assert f"swarmscope play {shell_quote(relay)} -p limit=1 --seed 0" in " ".join(out.split())


@pytest.mark.integration(everywhere=True)
def test_an_invariant_can_be_charted(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    out = output_of(
        capsys, relay, "-p", "limit=1,1000", "--seeds", "9", "--jobs", "1", "--metric", "limit kept", status=1
    )
    assert "share of 9 runs" in out
    assert " 0%" in out and "70.1% to 100%" in out  # Wilson's interval for 9 of 9


@pytest.mark.parametrize(
    ("args", "message"),
    [
        (["-p", "agents=2..4"], "add the number of values, as in 2..4:10"),
        (["-p", "agent=2"], "did you mean agents?"),
        (["--metric", "speed"], "relay has no metric 'speed'; it has handed, pace, limit kept, laps run"),
        (["--parquet"], "Parquet needs the package pyarrow"),
    ],
)
def test_invalid_options_give_a_one_line_error(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, relay: str, args: list[str], message: str
) -> None:
    monkeypatch.setitem(sys.modules, "pyarrow", None)  # as if it were not installed
    error = error_of(capsys, relay, *args)
    assert message in error
    assert error.count("\n") == 1


def test_a_side_by_side_scenario_cannot_be_swept(capsys: pytest.CaptureFixture[str]) -> None:
    assert "finality is a side-by-side scenario" in error_of(capsys, "finality")


def test_a_metric_without_numbers_is_reported(capsys: pytest.CaptureFixture[str]) -> None:
    assert "winner is a name" in error_of(capsys, "voting", "--metric", "winner")
    early = output_of(capsys, "generals", "--metric", "agreed", "--until", "1ms", "--seeds", "1")
    assert "no run has a value of agreed" in early


def test_example_runs_are_offered_only_for_outcomes_that_occurred(capsys: pytest.CaptureFixture[str]) -> None:
    text = output_of(capsys, "generals", "--metric", "IC1", "--seeds", "2", "--jobs", "1")
    assert "yes      swarmscope play" in text and "no       swarmscope play" not in text


@pytest.mark.integration
def test_a_comparison_names_the_parameters_that_it_pools(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    args = relay, "-p", "agents=2,3", "--seeds", "2", "--jobs", "1"
    assert "averaged over" not in output_of(capsys, *args)
    out = output_of(capsys, *args, "-p", "latency=1ms,2ms")
    assert "agents 3 instead of 2, averaged over latency " in out
    assert "latency 0.002 instead of 0.001, averaged over agents " in out
