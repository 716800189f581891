"""A sweep folder always shows its rows, and takes more only if they would be comparable."""

import csv
import json
import shlex
import subprocess
import sys
from contextlib import nullcontext
from pathlib import Path

import pytest

import swarmscope
from app.base.config.settings_file import settings_file
from app.base.storage.files import replace_file
from app.entry.commandline.cli import main
from app.runs.sweeps.folder import RowWriter, SweepFolder
from app.runs.sweeps.results import read_results
from tests.support.examples import RELAY
from tests.support.paths import ROOT
from tests.support.platforms import split_command

GOSSIP = ["gossip", "-p", "agents=5,6", "-p", "mode=push,pull", "--seeds", "2", "--until", "2s", "--out", "kept"]
OWN = ["./relay.py", "-p", "limit=1,1000", "--seeds", "2", "--out", "kept"]
TRACE = ["scaling", "-p", "arrivals=trace", "-p", "trace=load.csv", "--seeds", "2", "--until", "3s", "--out", "kept"]
RESULTS, DEFINITION = Path("kept/results.jsonl"), Path("kept/sweep.toml")


@pytest.fixture
def sweep(capsys, monkeypatch, tmp_path):
    """Run `swarmscope sweep` in an empty directory, and return its exit status, output and standard error."""
    monkeypatch.chdir(tmp_path)
    Path("relay.py").write_text(RELAY, encoding="utf-8")
    Path("load.csv").write_text("0.1\n0.2\n50\n", encoding="utf-8")

    def run(*arguments):
        return main(["sweep", *arguments, "--jobs", "1"]), *capsys.readouterr()

    return run


def stored():
    return [json.loads(line) for line in RESULTS.read_text().splitlines()]


def store(rows):
    RESULTS.write_text("".join(json.dumps(row) + "\n" for row in rows))


def edit(path, old, new):
    text = Path(path).read_text(encoding="utf-8")
    assert old in text
    Path(path).write_text(text.replace(old, new), encoding="utf-8")


def offered(error):
    """The arguments of the command in a message."""
    return split_command(error[error.index("swarmscope sweep") :].splitlines()[0])[2:]


@pytest.mark.integration
def test_the_source_hash_of_a_built_in_scenario_decides_nothing(sweep):
    sweep(*GOSSIP)
    rows = stored()
    store(rows[:5])
    edit(DEFINITION, 'source = "', 'source = "0')
    status, _, error = sweep("kept")
    assert (status, error, stored()) == (0, "", rows)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("change", "reason"),
    [
        (lambda row: row.update(digest="0"), "now has a different digest"),
        (lambda row: row["metrics"].update(coverage=7), "instead of 7"),
        (lambda row: row["metrics"].update(removed=1), "no longer reports removed"),
        (lambda row: row.update(failures=1), "now has 0 exceptions instead of 1"),
    ],
)
@pytest.mark.parametrize("arguments", [GOSSIP, ["kept"]])
def test_rows_that_cannot_be_reproduced_are_kept_and_a_new_folder_is_offered(sweep, change, reason, arguments):
    sweep(*GOSSIP)
    fresh, rows = stored(), stored()[:6]
    for row in rows:
        if row["params"] == {"agents": 6, "mode": "pull"}:
            change(row)
    store(rows)
    before = RESULTS.read_bytes(), DEFINITION.read_bytes()
    status, output, error = sweep(*arguments, "--json")
    assert status == 2 and reason in error
    assert "the rows in kept are from earlier code or input: the run with agents=6, mode=pull, seed 0" in error
    if arguments == GOSSIP:
        assert (output, error.count("\n")) == ("", 1)
    else:
        assert json.loads(output)["rows"] == rows and "6 of 8 runs are stored" in error
    assert (RESULTS.read_bytes(), DEFINITION.read_bytes()) == before
    assert sweep(*offered(error))[0] == 0
    assert list(SweepFolder(Path("kept-2"))) == fresh


@pytest.mark.integration
def test_a_finished_folder_that_cannot_be_reproduced_is_not_an_error(sweep):
    sweep(*GOSSIP)
    store([{**row, "digest": "0"} for row in stored()])
    status, output, error = sweep("kept")
    assert status == 0 and "8 runs in kept" in output and "from earlier code" in error


@pytest.mark.integration
@pytest.mark.parametrize("is_locked", [False, True])
def test_a_finished_folder_does_not_pass_for_an_edited_scenario(sweep, is_locked):
    correct = [word.replace("1,1000", "1000") for word in OWN]
    assert sweep(*correct)[0] == 0
    edit("relay.py", "A ring", "One ring")
    before = {path: path.read_bytes() for path in Path("kept").iterdir()}
    with RowWriter(SweepFolder(RESULTS.parent)) if is_locked else nullcontext():
        status, output, error = sweep(*correct)
    assert (status, output, offered(error)) == (2, "", [*correct[:-1], "kept-2"])
    assert {path: path.read_bytes() for path in Path("kept").iterdir()} == before
    assert sweep("kept")[0] == 0


@pytest.mark.integration
def test_a_change_to_an_imported_module_makes_the_rows_stale(sweep, monkeypatch, tmp_path, request):
    request.addfinalizer(lambda: sys.modules.pop("relay_limits", None))  # or later tests would see an edited module
    monkeypatch.syspath_prepend(tmp_path)
    Path("relay_limits.py").write_text("UNUSED = 1")
    Path("relay.py").write_text(f"{RELAY}\nimport relay_limits\n", encoding="utf-8")
    assert sweep(*OWN)[::2] == sweep(*OWN)[::2] == (1, "")
    Path("relay_limits.py").write_text("UNUSED = 2")
    status, _, error = sweep(*OWN)
    assert status == 2 and "the module relay_limits has changed" in error


@pytest.mark.integration
@pytest.mark.parametrize(
    "statement",
    [
        "lazy from . import rules",
        "lazy from .rules import LIMIT",
        "lazy import ring.rules",
        "__lazy_modules__ = ['ring.rules']\nimport ring.rules",
        "def limit():\n    from . import rules",
        "def limit():\n    import ring.between",
        "def limit():\n    return importlib.import_module('.rules', __package__)",
    ],
)
def test_a_change_to_a_module_that_is_not_yet_loaded_makes_the_rows_stale(sweep, write, monkeypatch, statement):
    monkeypatch.setattr("scenarios.packages._FINDER.folders", {})
    write("ring/__init__.py", "")
    write("ring/between.py", "lazy from . import rules")
    write("ring/rules.py", "LIMIT = 1\nraise ValueError('no run needs this module')")
    arguments = [write("ring/relay.py", f"{RELAY}\n{statement}\n"), *OWN[1:]]
    try:
        assert sweep(*arguments)[::2] == sweep(*arguments)[::2] == (1, "")
        edit("ring/rules.py", "1", "2")
        status, _, error = sweep(*arguments)
    finally:
        sys.modules.pop("ring", None)
    assert status == 2 and "the module ring.rules has changed" in error


@pytest.mark.integration
def test_the_offered_command_repeats_the_script_and_the_seeds(sweep):
    Path("faults.txt").write_text("at 1s crash a-02")
    sweep("gossip", "-p", "agents=5", "--seeds", "1", "--seed", "3", "--script", "faults.txt", "--out", "gossip")
    [row] = SweepFolder(Path("gossip"))
    edit("gossip/results.jsonl", row["digest"], "0")
    sweep(*offered(sweep("gossip")[2]))
    assert list(SweepFolder(Path("gossip-2"))) == [row]


@pytest.mark.integration
def test_a_metric_added_since_does_not_prevent_resuming(sweep):
    sweep(*GOSSIP)
    rows = stored()[:4]
    for row in rows:
        del row["metrics"]["residue"]
    store(rows)
    assert sweep("kept")[::2] == (0, "")
    with Path("kept/results.csv").open(newline="") as file:
        assert [bool(row["metrics.residue"]) for row in csv.DictReader(file)] == [False] * 4 + [True] * 4


@pytest.mark.parametrize(
    ("old", "new"),
    [('"gossip"', '"removed"'), ('agents = "5,6"', 'agents = "5,6,0"'), ("until", 'script = "x"\nuntil')],
)
def test_rows_are_shown_when_the_scenario_rejects_the_definition(sweep, old, new):
    _, expected, _ = sweep(*GOSSIP, "--json", "--metric", "coverage")
    edit(DEFINITION, old, new)
    status, output, error = sweep("kept", "--json", "--metric", "coverage")
    assert status == 0 and "kept cannot be resumed" in error
    values = [
        {str(point["params"]): point["value"] for point in json.loads(text)["points"]} for text in (output, expected)
    ]
    assert values[0] == values[1] and len(values[0]) == 4
    with pytest.warns(UserWarning, match="cannot be resumed"):
        assert swarmscope.sweep("kept") == stored()


@pytest.mark.integration(everywhere=True)
def test_a_latin_hypercube_is_shown_without_its_scenario(sweep):
    sweep("./relay.py", "-p", "laps=1..9", "-p", "latency=1ms..9ms", "--lhs", "3", "--seeds", "2", "--out", "kept")
    results = read_results(SweepFolder(Path("kept")))
    assert (results.scenario_class, results.count, results.plan.runs) == (None, 6, 6)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("change", "reason"),
    [
        (lambda: edit("load.csv", "50", "60"), "load.csv has changed"),
        (Path("load.csv").unlink, "load.csv cannot be read"),
    ],
)
def test_a_changed_input_file_prevents_resuming(sweep, change, reason):
    sweep(*TRACE)
    rows = stored()
    store(rows[:1])
    assert sweep("kept")[::2] == (0, "") and stored() == rows
    store(rows[:1])
    change()
    status, output, error = sweep("kept")
    assert (status, stored()) == (2, rows[:1])
    assert "1 run in kept" in output and reason in error


@pytest.mark.integration
def test_every_input_file_without_a_hash_is_checked_by_a_run(sweep):
    names = [f"load-{number}.csv" for number in range(7)]
    for name in names:
        Path(name).write_text("0.1\n0.2\n")
    sweep(*[word.replace("load.csv", ",".join(names)) for word in TRACE])
    DEFINITION.write_text(DEFINITION.read_text().partition("[inputs]")[0])
    edit(names[2], "0.2", "0.3")
    assert f"trace={names[2]}" in sweep("kept")[2].partition("To run")[0]


@pytest.mark.integration
def test_a_folder_shows_its_rows_without_running_the_file_that_it_names(sweep):
    sweep(*OWN)
    Path("relay.py").write_text("open('ran', 'w')")
    status, output, error = sweep("kept")
    assert status == 1 and "2 of 4 runs violated limit kept" in output
    assert offered(error) == [*OWN[:-1], "kept-2"] and not Path("ran").exists()


@pytest.mark.integration
def test_a_folder_resumes_an_unchanged_file_in_a_trusted_folder(sweep, tmp_path):
    sweep(*OWN)
    rows = stored()
    store(rows[:2])
    assert sweep("kept")[0] == 2 and stored() == rows[:2]
    replace_file(settings_file(), f'[trust]\nfolders = ["{tmp_path}"]'.encode())
    assert sweep("kept")[::2] == (1, "") and stored() == rows


@pytest.mark.integration
def test_a_changed_scenario_file_prevents_resuming_and_a_moved_one_does_not(sweep):
    sweep(*OWN)
    rows = stored()
    store(rows[:2])
    Path("moved.py").write_text(RELAY, encoding="utf-8")
    edit("relay.py", "A ring", "One ring")
    status, _, error = sweep(*OWN)
    assert (status, stored()) == (2, rows[:2]) and "the scenario file ./relay.py has changed" in error
    assert sweep("./moved.py", *OWN[1:])[::2] == (1, "") and stored() == rows


def test_python_returns_stale_rows_only_for_the_folder_alone(sweep):
    rows = swarmscope.sweep("gossip", {"agents": [5, 6]}, seeds=2, jobs=1, out="kept")
    rows = [{**row, "digest": "0"} for row in rows[:3]]
    store(rows)
    with pytest.raises(swarmscope.SwarmscopeError, match=r"different digest.*out='kept-2'"):
        swarmscope.sweep("gossip", {"agents": [5, 6]}, seeds=2, jobs=1, out="kept")
    with pytest.warns(UserWarning, match="from earlier code"):
        returned = swarmscope.sweep("kept", jobs=1)
    assert returned == rows and [point["runs"] for point in returned.summary("coverage")] == [2, 1]


@pytest.mark.integration
def test_a_folder_from_a_newer_release_is_shown_and_left_unchanged(sweep):
    sweep(*GOSSIP)
    store(stored()[:5])
    edit(DEFINITION, "version = 2", "version = 99\nunknown = true")
    before = {path: path.read_bytes() for path in Path("kept").iterdir()}
    status, output, error = sweep("kept", "--json")
    assert (status, json.loads(output)["runs"]) == (2, 5) and "written by a newer release" in error
    assert sweep(*GOSSIP)[:2] == (2, "")
    assert {path: path.read_bytes() for path in Path("kept").iterdir()} == before


@pytest.mark.integration
def test_a_folder_that_another_sweep_is_writing_is_only_shown(sweep):
    sweep(*GOSSIP)
    store(stored()[:5])
    with RowWriter(SweepFolder(RESULTS.parent)):
        status, output, error = sweep(*GOSSIP, "--json")
    assert (status, json.loads(output)["runs"], len(stored())) == (2, 5, 5)
    assert "is being written by another sweep" in error


@pytest.mark.integration
@pytest.mark.parametrize("files", [[], [RESULTS], [RESULTS, DEFINITION]])
def test_a_sweep_that_was_interrupted_while_starting_resumes(sweep, files):
    Path("kept").mkdir()
    for file in files:
        file.touch()
    assert sweep(*GOSSIP)[::2] == (0, "") and len(stored()) == 8


@pytest.mark.parametrize("files", [[RESULTS], [RESULTS, DEFINITION]])
def test_a_folder_without_a_saved_definition_asks_for_the_original_command(sweep, files):
    Path("kept").mkdir()
    for file in files:
        file.touch()
    status, _, error = sweep("kept")
    assert status == 2 and "repeat its original command" in error


@pytest.mark.integration
def test_ctrl_c_before_the_first_run_leaves_a_folder_that_resumes_by_name(sweep, monkeypatch):
    def interrupt(self, job):
        raise KeyboardInterrupt

    with monkeypatch.context() as patch:
        patch.setattr("app.runs.sweeps.trial.JobRunner.__call__", interrupt)
        status, _, error = sweep(*GOSSIP)
    assert status == 130 and "before the first run finished; repeat the command to resume" in error
    assert sweep("kept")[::2] == (0, "") and len(stored()) == 8


def test_results_without_a_definition_are_left_alone(sweep):
    Path("kept").mkdir()
    RESULTS.write_text("something else\n")
    status, _, error = sweep(*GOSSIP)
    assert (status, RESULTS.read_text()) == (2, "something else\n") and "sweep.toml is missing" in error


@pytest.mark.integration
def test_a_damaged_line_is_reported_and_its_run_is_repeated(sweep):
    sweep(*GOSSIP)
    rows = stored()
    edit(RESULTS, f'"{rows[2]["digest"]}"', "")
    RESULTS.write_text(RESULTS.read_text().rstrip())
    status, output, error = sweep("kept", "--json")
    assert (status, json.loads(output)["rows"]) == (0, [*rows[:2], *rows[3:], rows[2]])
    assert "results.jsonl, line 3: not a valid row" in error


@pytest.mark.integration
@pytest.mark.parametrize(("seeds", "failed"), [("2", "results.csv"), ("3", "sweep.toml")])
def test_a_failed_write_keeps_every_file_and_names_the_one_that_failed(sweep, seeds, failed):
    sweep(*GOSSIP)
    before = {path: path.read_bytes() for path in Path("kept").iterdir()}
    code = f"import sys; sys.path.insert(0, {str(ROOT)!r}); import swarmscope; sys.exit(swarmscope.main())"
    command = shlex.join([sys.executable, "-B", "-c", code, "sweep", *GOSSIP, "--seeds", seeds, "--jobs", "1"])
    process = subprocess.run(["sh", "-c", f"ulimit -f 0; {command}"], capture_output=True, text=True, check=False)
    assert (process.returncode, process.stderr) == (2, f"swarmscope: kept/{failed} cannot be written: File too large\n")
    assert {path: path.read_bytes() for path in Path("kept").iterdir()} == before


@pytest.mark.integration
def test_a_folder_says_that_its_scenario_file_has_changed(sweep):
    sweep(*OWN)
    rows = stored()
    edit("relay.py", "A ring", "One ring")
    _, output, error = sweep("kept", "--json")
    assert json.loads(output)["rows"] == rows and "the rows in kept are from earlier code" in error
    sweep(*offered(error))
    assert len(list(SweepFolder(Path("kept-2")))) == len(rows) and stored() == rows
