"""Releases up to 2.0.0 misread rounded times and compact dates. What they stored still gives the stored run."""

import json
import shutil
from pathlib import Path

import pytest

from tests.support.paths import RELEASES

pytestmark = [pytest.mark.integration, pytest.mark.uses("scaling", "scheduling")]

SWEEPS = ["sweep-rounded-times", "sweep-compact-dates"]


@pytest.fixture(autouse=True)
def in_a_copy_of_the_release(tmp_path, monkeypatch):
    for name in ("inputs", *SWEEPS):
        shutil.copytree(RELEASES / "c3a8b3b4" / name, tmp_path / name)
    monkeypatch.chdir(tmp_path)


def test_a_recording_verifies_beside_the_file_that_a_new_run_refuses(run_cli):
    new_run = "run scheduling -p tasks=inputs/compact-dates.csv --until 1"
    assert "without separators" in run_cli(new_run, 2).err
    run_cli(f"replay {RELEASES / 'c3a8b3b4/recordings/scheduling-compact-dates.swarm'} --verify")
    assert "without separators" in run_cli(new_run, 2).err


@pytest.mark.parametrize("folder", SWEEPS)
def test_a_sweep_folder_gives_its_rows_without_calling_them_stale(run_cli, folder):
    stored = [json.loads(line) for line in Path(folder, "results.jsonl").read_bytes().splitlines()]
    output = run_cli(f"sweep {folder} --json --jobs 1")
    assert json.loads(output.out)["rows"] == stored
    assert "earlier code" not in output.err


@pytest.mark.parametrize("folder", SWEEPS)
def test_a_sweep_folder_gets_no_further_rows_from_misread_times(run_cli, folder):
    results = Path(folder, "results.jsonl")
    first = results.read_bytes().splitlines(keepends=True)[0]
    results.write_bytes(first)
    output = run_cli(f"sweep {folder} --json --jobs 1", 2)
    assert json.loads(output.out)["rows"] == [json.loads(first)]
    assert ", line 2: " in output.err and results.read_bytes() == first
