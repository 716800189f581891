"""pandas, Polars and DuckDB read the `jsonl` export, `to_frame` returns their frames, and the notebook runs."""

import json
import sys
from pathlib import Path

import duckdb
import nbformat
import pandas
import polars
import pytest
from nbclient import NotebookClient

import swarmscope
from scenarios.launch import launch
from tests.support.exports import HOSTILE_TEXTS, exported, faulty_raft, hostile_run
from tests.support.paths import ROOT

RUNS = {
    "faults": faulty_raft,
    "hostile text": hostile_run,
    "no message in the lines that the schema is inferred from": lambda: launch("gossip", {"agents": 300}, 1),
}


@pytest.mark.parametrize("run", RUNS)
def test_every_line_is_read_without_loss(tmp_path: Path, run: str) -> None:
    file, _ = exported(RUNS[run], 2, tmp_path, "jsonl")
    lines = [json.loads(line) for line in file.read_text(encoding="utf-8").splitlines()]
    assert polars.read_ndjson(file).to_dicts() == lines
    assert duckdb.read_json(str(file)).fetchall() == [tuple(line.values()) for line in lines]
    assert pandas.read_json(file, lines=True).to_dict("records") == lines


def test_message_fields_can_be_queried(tmp_path: Path) -> None:
    file, _ = exported(hostile_run, 1, tmp_path, "jsonl")
    rows = duckdb.execute("select message->>'text' from read_json(?) where kind = 'deliver'", [str(file)]).fetchall()
    assert sorted(text for (text,) in rows) == sorted(HOSTILE_TEXTS)
    texts = polars.read_ndjson(file)["message"].str.json_path_match("$.text").drop_nulls()
    assert sorted(texts) == sorted(HOSTILE_TEXTS)


@pytest.mark.parametrize(("missing", "frame_type"), [("polars", pandas.DataFrame), ("pandas", polars.DataFrame)])
def test_to_frame_uses_the_installed_library(monkeypatch: pytest.MonkeyPatch, missing: str, frame_type: type) -> None:
    sim = swarmscope.simulate("gossip", {"agents": 12}, until=5)
    rows = swarmscope.sweep("gossip", {"agents": [4, 8]}, seeds=2, until=2, jobs=1)
    monkeypatch.setitem(sys.modules, missing, None)
    samples, runs = sim.to_frame(), rows.to_frame()
    assert type(samples) is type(runs) is frame_type
    assert (list(samples["time"])[-1], list(samples["coverage"])[-1]) == (5.0, sim.metrics()["coverage"])
    assert list(runs["params.agents"]) == [4, 8, 4, 8]
    assert list(runs["metrics.coverage"]) == [row["metrics"]["coverage"] for row in rows]


def test_polars_keeps_large_seeds_and_mixed_numbers() -> None:
    rows = swarmscope.sweep("gossip", {"agents": 4}, seeds=2, seed=2**63 - 1, until=1, jobs=1)
    rows[0]["metrics"]["coverage"], rows[1]["metrics"]["coverage"] = 1, 0.5
    frame = rows.to_frame("polars")
    assert (list(frame["seed"]), list(frame["metrics.coverage"])) == ([2**63 - 1, 2**63], [1.0, 0.5])


def test_the_example_notebook_runs(tmp_path: Path) -> None:
    notebook = nbformat.read(ROOT / "docs/examples/gossip.ipynb", as_version=4)
    nbformat.validate(notebook)
    NotebookClient(notebook, timeout=120, resources={"metadata": {"path": str(tmp_path)}}).execute()
    outputs = [cell.outputs for cell in notebook.cells if cell.cell_type == "code"]
    assert all(outputs)
    assert not [output for cell in outputs for output in cell if output.get("name") == "stderr"]
