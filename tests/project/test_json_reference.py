"""The keys in docs/reference/json.md are those that `--json` prints."""

import json
import re
from pathlib import Path

import pytest

from app.entry.commandline.cli import main
from tests.support.paths import ROOT
from tests.support.processes import EXAMPLE_NODES, PYTHON

PAGE = (ROOT / "docs" / "reference" / "json.md").read_text(encoding="utf-8")
API_PAGE = (ROOT / "docs" / "reference" / "python-api.md").read_text(encoding="utf-8")
SECTIONS = dict(re.findall(r"^## (.+)\n((?s:.*?))(?=^## |\Z)", PAGE, re.MULTILINE))
COMMIT = (str(ROOT / "docs" / "examples" / "two_phase_commit.py"), "-p", "participants=2", "-p", "transactions=1")
UNIQUE_IDS = ("-w", "unique-ids", "--time-limit", "1", "--", *PYTHON, str(EXAMPLE_NODES / "unique_ids.py"))
OPTIONAL_KEYS_OF_RUN = {"stopped", "executions", "unreached"}

pytestmark = pytest.mark.integration


def keys_in(text):
    """Return the names in the first column of the tables in `text`."""
    return set(re.findall(r"\w+", " ".join(re.findall(r"^\| (`[^|]+) \|", text, re.MULTILINE))))


def documented(*headings):
    """Return the keys that these sections of the page describe."""
    return keys_in("".join(SECTIONS[heading] for heading in headings))


@pytest.fixture
def output_of(tmp_path, monkeypatch, capsys):
    """Return a function that runs a subcommand with `--json` in an empty folder, and parses its output."""
    monkeypatch.chdir(tmp_path)

    def run(subcommand, *arguments):
        assert main([subcommand, "--json", *arguments]) in (0, 1)
        return json.loads(capsys.readouterr().out)

    return run


def test_the_keys_of_a_run_and_its_analysis(output_of):
    Path("faults.txt").write_text("at 1s crash leader\nat 2s restart *\n", encoding="utf-8")
    run = output_of("run", "raft", "--until", "3", "--script", "faults.txt", "--record", "run.swarm")
    assert set(run) == documented("run") - OPTIONAL_KEYS_OF_RUN
    assert set(run["evidence"]) == documented("Evidence")
    assert set(run["findings"][0]) == documented("Finding")
    assert set(run["fault_cost"]) == documented("Cost of a run")
    analysis = output_of("analyze", "run.swarm")
    assert set(analysis) == documented("analyze") - documented("watch")
    assert set(analysis["fault_costs"][0]) == documented("Cost of a fault")


def test_the_keys_of_a_search(output_of):
    search = output_of("hunt", *COMMIT, "--exhaustive", "0", "--jobs", "1")
    assert set(search) == documented("hunt")
    assert set(search["evidence"]) == documented("Evidence", "Evidence of a search")
    assert set(search["exhaustive"]) == documented("Exhaustive search")


def test_the_keys_of_an_explanation_and_of_odds(output_of):
    search = output_of("hunt", "generals", "-p", "generals=3", "--byzantine", "1", "--budget", "200", "--jobs", "1")
    assert set(search["explanation"]) == documented("Explanation")
    assert set(output_of("odds", search["recording"], "--samples", "10", "--jobs", "1")) == documented("odds")


def test_the_keys_of_a_sweep(output_of):
    sweep = output_of("sweep", "gossip", "-p", "agents=4,5", "--seeds", "2", "--jobs", "1")
    definition = set(re.findall(r"`(\w+)`", SECTIONS["sweep"].partition("|")[0]))
    assert set(sweep) - definition == documented("sweep")
    assert {*sweep["rows"][0], "evaluation_error", "fault_cost"} == keys_in(
        API_PAGE.partition("## SweepRows\n")[2].partition("###")[0]
    )
    assert set(sweep["points"][0]) == documented("Point of a sweep")
    assert set(sweep["comparisons"][0]) == documented("Comparison in a sweep")


def test_the_keys_of_a_node_test(output_of):
    test = output_of("node", "--virtual-time", *UNIQUE_IDS)
    assert set(test) == documented("run", "node") - OPTIONAL_KEYS_OF_RUN - {"findings", "fault_cost"}


def test_the_keys_of_a_benchmark(output_of, monkeypatch):
    monkeypatch.setattr("app.entry.commandline.bench.MAX_TIMED_RUNS", 1)
    assert set(output_of("bench", *COMMIT)) == documented("bench")


def test_the_keys_of_a_check(output_of):
    result = output_of("check", *COMMIT)
    assert set(result) == {"scenario", "checks", "evidence"}
    assert set(result["checks"][0]) == documented("check")


@pytest.mark.uses()
def test_the_keys_of_descriptions(output_of):
    assert set(output_of("list")[0]) == documented("list")
    assert set(output_of("describe", "gossip")) == documented("describe")
