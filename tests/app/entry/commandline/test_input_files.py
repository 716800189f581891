"""Input as people save and type it, through the command line and the Python API."""

import csv
import gzip
import io
import json
import os
import shutil
from pathlib import Path

import pytest

import swarmscope
from app.entry.commandline.check import checks
from app.runs.rewinding.history import run_safely
from engine.base.duration import SECOND
from scenarios.launch import launch, read_script
from scenarios.registry import find
from tests.support.app import open_live_screen, toasts

TRACE = "time,service,priority\n0,2,high\n0.5,0.25,low\n4.75,1.5,normal\n"
TIMES = "time\n0\n0.5\n4.75\n"
SCRIPT = "# faults\nat 1s crash 7.5%\nat 2s latency 80ms\n"
HEADER = "# NUMBER VOTERS: 7\n# ALTERNATIVE NAME 1: Tea\n# ALTERNATIVE NAME 2: Cocoa\n"
BALLOTS = f"{HEADER}3: 2,1\n4: 1,2\n"
OTHER_BALLOTS = f"{HEADER}6: 2,1\n1: 1,2\n"
SCALING = "scaling -p arrivals=trace -p trace="
ONE_RUN = "--seeds 1 --jobs 1"


@pytest.fixture(autouse=True)
def _files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name, text in {"trace.csv": TRACE, "times.csv": TIMES, "faults.txt": SCRIPT, "drinks.soc": BALLOTS}.items():
        Path(name).write_text(text)


@pytest.fixture
def result(run_cli):
    """Return the digest and the metrics of a `run` that must not warn."""

    def run(arguments):
        output = run_cli(f"run {arguments} --json")
        assert output.err == ""
        outcome = json.loads(output.out)
        return outcome["digest"], outcome["metrics"]

    return run


# Traces


def test_a_mistyped_file_name_suggests_the_existing_file(run_cli):
    Path("ballots.toc").write_text("")
    assert "did you mean 'ballots.toc'?" in run_cli("run voting -p profile=ballots.tco", 2).err


@pytest.mark.integration(everywhere=True)
def test_the_default_horizon_covers_the_whole_trace(result):
    Path("long.csv").write_text("time\n0\n180\n250\n")
    assert result(f"{SCALING}long.csv")[1]["done"] == 3


def test_an_explicit_horizon_warns_about_the_tasks_after_it(run_cli):
    Path("long.csv").write_text("time\n0\n180\n250\n")
    output = run_cli(f"run {SCALING}long.csv -p horizon=180 --json")
    assert json.loads(output.out)["metrics"]["done"] == 1
    assert "skipped 2 of 3 tasks, which arrive after horizon=180; the whole trace needs horizon=251" in output.err


@pytest.mark.integration
def test_a_trace_file_is_enough_to_replay_it(run_cli):
    Path("long.csv").write_text("time,duration\n0,30\n250,30\n")
    output = run_cli("run scaling -p trace=long.csv --seed 1 --json --record long.swarm")
    metrics = json.loads(output.out)["metrics"]
    assert (metrics["arrived"], metrics["done"], output.err) == (2, 2, "")
    assert metrics["latency_p50"] > 20
    Path("long.csv").unlink()
    assert "the replay matches" in run_cli("replay long.swarm --verify").out


def test_explicit_arrivals_override_a_trace_with_a_warning(run_cli):
    assert "it needs arrivals=trace" in run_cli("run scaling -p trace=trace.csv -p arrivals=spike --until 1").err


@pytest.mark.parametrize(
    ("text", "reference"),
    [
        ("time\n0\n0,5\n4,75\n", "times.csv"),
        (TRACE.replace("service", "service (s)"), "trace.csv"),
        (TRACE.replace(",", ";").replace(".", ","), "trace.csv"),
        ("TIMESTAMP\n2025-01-07T12:00:00Z\n2025-01-07T12:00:00.5Z\n2025-01-07T12:00:04.75Z\n", "times.csv"),
        ("time\n1700000000\n1700000000.5\n1700000004.75\n", "times.csv"),
    ],
    ids=["decimal-commas", "unit-in-header", "semicolons", "iso-times", "epoch"],
)
def test_an_ordinary_trace_gives_the_same_run_as_a_clean_one(result, text, reference):
    Path("saved.csv").write_text(text)
    assert result(f"{SCALING}saved.csv") == result(SCALING + reference)


def test_a_title_row_is_skipped_with_a_warning(run_cli, result):
    Path("saved.csv").write_text(f"Tuesday's load\n\n{TRACE}")
    output = run_cli(f"run {SCALING}saved.csv --json")
    assert json.loads(output.out)["digest"] == result(f"{SCALING}trace.csv")[0]
    assert "skipped line 1 above the header on line 3" in output.err


@pytest.mark.parametrize("rows", ["45674.5\n45674.50003", "45674,5\n45674,50003", "45674\n46674"])
def test_serial_dates_without_a_unit_are_refused(run_cli, rows):
    Path("saved.csv").write_text(f"timestamp\n{rows}\n")
    [line] = run_cli(f"run {SCALING}saved.csv --until 1", 2).err.splitlines()
    assert line.endswith("name the unit in the header: time (s) or time (days)")


def test_serial_dates_are_read_with_the_unit_days(result):
    Path("saved.csv").write_text("time (days)\n45674.5\n45674.50000578704\n45674.50005497685\n")
    assert result(f"{SCALING}saved.csv") == result(f"{SCALING}times.csv")


def test_a_late_first_task_gives_a_warning(run_cli):
    Path("saved.csv").write_text("time\n7200\n7300\n")
    assert "unless the header names a unit" in run_cli(f"run {SCALING}saved.csv --until 1").err


def test_an_open_quote_is_an_error(run_cli):
    Path("saved.csv").write_text('time,note\n0,"one\n1,two\n')
    assert "line 2: a quote" in run_cli(f"run {SCALING}saved.csv", 2).err


# Ballots


def test_a_truncated_ballot_file_is_an_error_with_both_counts(run_cli):
    Path("short.soc").write_text(f"{HEADER}3: 2,1\n")
    assert "declares 7 voters, but its ballots add up to 3" in run_cli("run voting -p profile=short.soc", 2).err


def test_abstain_may_have_a_capital(result):
    assert result("voting -p 'profile=yes:2; no:1; Abstain:3' -p rule=simple")[1]["winner"] == "yes"


def test_a_multiplier_without_a_colon_is_an_error(run_cli):
    assert "write A>B:2 for 2 voters" in run_cli("run voting -p 'profile=A>B x2; B>A x3'", 2).err


@pytest.mark.parametrize(
    ("name", "text"),
    [("old.soc", "2\n1,Tea \n2,Cocoa \n7,7,2\n3,2,1\n4,1,2\n"), ("drinks.soc.txt", BALLOTS), ("~/b.soc", BALLOTS)],
    ids=["old-format", "extra-suffix", "home"],
)
def test_an_ordinary_ballot_file_gives_the_same_run_as_a_clean_one(result, name, text):
    Path(name).expanduser().write_text(text)
    assert result(f"voting -p profile={name}") == result("voting -p profile=drinks.soc")


def test_a_tie_is_reported_as_a_tie(run_cli):
    text = " ".join(run_cli("run voting -p 'profile=A:5; B:5'").out.split())
    assert "“A” wins by plurality after a tie, broken alphabetically" in text
    assert "every other rule" not in text


# Scripts


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    "data",
    [
        SCRIPT.replace("\n", "\r").encode(),
        SCRIPT.replace("\n", "\r\n").encode("utf-8-sig"),
        b"at 1 s crash 7.5 %\nat 2 s latency 80 ms\n",
    ],
    ids=["cr-line-ends", "byte-order-mark", "blank-before-unit"],
)
def test_an_ordinary_script_gives_the_same_run_as_a_clean_one(result, monkeypatch, data):
    expected = result("gossip --until 3 --script faults.txt")
    assert expected != result("gossip --until 3")
    Path("saved.txt").write_bytes(data)
    assert result("gossip --until 3 --script saved.txt") == expected
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(data)))
    assert result("gossip --until 3 --script -") == expected


def test_a_share_with_a_comma_is_an_error_that_offers_a_point(run_cli):
    Path("saved.txt").write_text("at 1s crash 7,5%\n")
    assert "line 1, column 13: '7,5%' is ambiguous: write 7.5%" in run_cli("run gossip --script saved.txt", 2).err
    for function in (swarmscope.simulate, swarmscope.sweep):
        with pytest.raises(swarmscope.CommandError, match=r"write 7\.5%"):
            function("gossip", script="crash 7,5%")


def test_a_count_and_a_share_survive_a_recording(run_cli):
    Path("saved.txt").write_text("at 1s crash 7, 5%\n")
    run_cli("run gossip --until 2 --script saved.txt --record a.swarm")
    assert "crash 7,5%" in Path("a.swarm").read_text(encoding="utf-8")
    run_cli("replay a.swarm --verify")


# Typed values


@pytest.mark.parametrize(
    ("typed", "clean"),
    [
        ("RAFT --until 1", "raft --until 1"),
        ("gossip --events 9 -p Agents=1,000", "gossip --events 9 -p agents=1000"),
        ("gossip --until 1 -p loss=5%", "gossip --until 1 -p loss=0.05"),
        ("gossip --until 1,5s -p Latency-Model=CONSTANT", "gossip --until 1.5 -p latency_model=constant"),
    ],
)
def test_an_ordinary_value_gives_the_same_run_as_a_clean_one(result, typed, clean):
    assert result(typed) == result(clean)


@pytest.mark.parametrize(
    ("values", "cause"),
    [("interval=1...5:3", "two dots"), ("loss=0,05", "commas separate values"), ("k=1,000", "commas separate")],
)
def test_an_ambiguous_range_is_an_error(run_cli, values, cause):
    assert cause in run_cli(f"sweep gossip -p {values} {ONE_RUN}", 2).err


def test_a_target_in_percent_gives_a_warning(run_cli):
    assert "for 70%, write target=0.7" in run_cli("run scaling -p target=70 --until 1").err
    assert run_cli("run scaling -p target=70 -p policy=queue-length --until 1").err == ""


def test_a_parameter_that_is_set_twice_gives_a_warning(run_cli):
    assert "-p agents=5 is ignored" in run_cli("run gossip -p agents=5 -p agents=6 --until 1").err


# Warnings reach every entry point


@pytest.mark.integration
@pytest.mark.parametrize(
    "command",
    [
        "bench {} --until 1",
        "check {}",
        "hunt {} --budget 1 --jobs 1",
        f"sweep {{}} {ONE_RUN}",
        "play {} --narrate --speed max",
        "replay a.swarm --verify",
        "export a.swarm --to csv -o -",
    ],
)
def test_every_command_prints_the_warnings_once(run_cli, command, monkeypatch):
    # These checks read the parameters again: unchanged, in other processes, and with other values.
    kept = ("undisturbed", "repeatable", "topologies")
    monkeypatch.setattr(checks, "CHECKS", [one for one in checks.CHECKS if one.name in kept])
    Path("late.csv").write_text("time\n0\n9\n")  # A recording keeps the late task, unlike an ignored column.
    arguments = f"{SCALING}late.csv -p horizon=1"
    run_cli(f"run {arguments} --until 1 --record a.swarm")
    assert run_cli(command.format(arguments)).err.count("skipped 1 of 2 tasks") == 1


@pytest.mark.integration
@pytest.mark.parametrize(
    ("function", "options"), [("simulate", {}), ("sweep", {"seeds": 1, "jobs": 1}), ("hunt", {"budget": 1, "jobs": 1})]
)
def test_the_python_api_issues_the_warnings(function, options):
    Path("wide.csv").write_text("time,tokens\n0,17\n")
    with pytest.warns(UserWarning, match="ignored column 'tokens'"):
        getattr(swarmscope, function)("scaling", {"arrivals": "trace", "trace": "wide.csv"}, **options)


@pytest.mark.integration
async def test_the_live_screen_shows_the_warnings():
    Path("wide.csv").write_text("time,[b]tokens\n0,17\n")
    async with open_live_screen({"arrivals": "trace", "trace": "wide.csv"}, scenario="scaling") as (screen, _):
        assert "ignored column '[b]tokens'" in " ".join(toasts(screen.app))


@pytest.mark.integration
def test_a_sweep_warns_only_about_parameters_that_no_run_uses(run_cli):
    command = f"sweep gossip -p agents=4 -p k=2 {ONE_RUN}"
    assert "k=2 has no effect" in run_cli(command).err
    assert run_cli(f"{command} -p protocol=anti-entropy,rumour").err == ""


# Script commands that only a run can refuse

REFUSED = "# faults\n\nat 100ms heal\nat 200ms crash zz\n"


@pytest.mark.integration
@pytest.mark.parametrize("command", ["run gossip", "run finality", "bench gossip", f"sweep gossip {ONE_RUN}"])
def test_an_unknown_agent_is_reported_with_its_file_and_line(run_cli, command):
    Path("wrong.txt").write_text(REFUSED)
    error = run_cli(f"{command} --script wrong.txt --until 1", 2).err
    assert "wrong.txt, line 4: at 200ms crash zz: no agent or role matches 'zz'" in error


@pytest.mark.parametrize(
    ("scenario", "line"),
    [
        ("gossip", "restart a-01"),
        ("gossip", "at event 3 byzantine a-01 nonsense"),
        ("gossip", "stop when zz crashed"),
        ("pow", "pay miner-1 zz 5"),
        ("finality", "at event 3 heal"),
    ],
)
def test_any_refused_command_is_reported_with_its_file_and_line(run_cli, scenario, line):
    Path("wrong.txt").write_text(f"# faults\n{line}\n")
    assert "wrong.txt, line 2" in run_cli(f"run {scenario} --script wrong.txt --until 1", 2).err


def test_the_events_pane_gives_the_file_and_line_of_a_refused_command():
    sim = launch("gossip", {}, 1, read_script(REFUSED, find("gossip"), "wrong.txt"))
    sim.restore(sim.checkpoint())
    run_safely(sim, SECOND, 1000)
    (note,) = [note for note in sim.trace.notes if note.kind == "refused"]
    assert note.data["text"].startswith("wrong.txt, line 4: crash zz: no agent")


def test_commands_from_different_lines_are_equal():
    first, second, third = read_script("at 1s heal\nat 1s heal\nat 2s heal", find("gossip"))
    assert (first == second, first != second, first != third) == (True, False, True)
    assert len({first, second, third}) == 2


# Input files that change or move


def test_a_recording_keeps_the_ballots_that_it_was_made_with(run_cli):
    run_cli("run voting -p profile=drinks.soc --record a.swarm")
    Path("drinks.soc").write_text(OTHER_BALLOTS)
    assert list(csv.DictReader(run_cli("export a.swarm --to csv -o -").out.splitlines()))[-1]["winner"] == "Tea"


def test_a_recording_verifies_after_its_trace_has_moved(run_cli):
    run_cli(f"run {SCALING}trace.csv --record a.swarm")
    Path("sent").mkdir()
    shutil.move("a.swarm", "sent")
    shutil.move("trace.csv", "sent")
    run_cli("replay sent/a.swarm --verify")


@pytest.mark.integration
def test_a_sweep_does_not_mix_two_versions_of_a_trace(run_cli):
    run_cli(f"sweep {SCALING}trace.csv {ONE_RUN} --out s")
    Path("trace.csv").write_text(TIMES)
    assert "trace.csv has changed" in run_cli(f"sweep {SCALING}trace.csv --seeds 2 --jobs 1 --out s", 2).err


# Output files


@pytest.mark.parametrize("name", ["results.csv", "results.parquet", "script.txt"])
def test_a_sweep_does_not_overwrite_a_file_of_the_user(run_cli, name):
    Path(name).write_text("mine")
    assert f"would overwrite {name}" in run_cli(f"sweep gossip --script faults.txt --out . {ONE_RUN}", 2).err
    assert Path(name).read_text() == "mine"
    assert not Path("results.jsonl").exists()


@pytest.mark.integration
def test_a_chart_gets_another_name_if_the_user_has_such_a_file(run_cli):
    Path("coverage.png").write_text("mine")
    for _ in range(2):
        run_cli(f"sweep gossip -p agents=3,4 --metric coverage --out . {ONE_RUN}")
    assert Path("coverage.png").read_text() == "mine"
    assert sorted(path.name for path in Path().glob("coverage*")) == [
        "coverage-2.png",
        "coverage-2.svg",
        "coverage.png",
    ]


@pytest.mark.parametrize(
    "command",
    [
        f"run {SCALING}trace.csv --trace trace.csv",
        f"run {SCALING}trace.csv --record link.csv",
        f"hunt {SCALING}trace.csv --record trace.csv",
        "export a.swarm --to csv -o trace.csv",
    ],
)
def test_an_input_is_never_overwritten(run_cli, command):
    os.link("trace.csv", "link.csv")
    run_cli(f"run {SCALING}trace.csv --record a.swarm")
    assert "is an input of this command" in run_cli(f"{command} --force", 2).err
    assert Path("trace.csv").read_text() == TRACE


@pytest.mark.integration
def test_a_tilde_is_the_home_directory(run_cli):
    run_cli(f"sweep gossip -p agents=3 --out=~/s {ONE_RUN}")
    run_cli("run gossip --until 1 --record=~/a.swarm")
    run_cli("replay ~/a.swarm --verify")
    assert len(swarmscope.sweep("~/s")) == 1
    assert (Path.home() / "s" / "results.csv").is_file()
    assert not Path("~").exists()


@pytest.mark.integration
def test_a_sweep_guards_formulas_in_its_table(run_cli):
    Path("formula.soc").write_text(BALLOTS.replace("Tea", "=2*3"))
    run_cli(f"sweep voting -p profile=formula.soc --out s {ONE_RUN}")
    [row] = csv.DictReader(Path("s/results.csv").read_text().splitlines())
    assert row["metrics.winner"] == "'=2*3"


# Limits


@pytest.mark.parametrize(
    ("command", "limit"),
    [
        ("run gossip --script big.soc", "a script is 5 MB"),
        (f"run {SCALING}big.soc", "a trace is 100 MB"),
        ("run voting -p profile=big.soc", "a ballot file is 100 MB"),
        ("replay big.soc --verify", "a recording is 500 MB"),
        ("run ./big.soc", "a scenario is 10 MB"),
    ],
)
def test_a_huge_file_is_refused_with_the_limit(run_cli, command, limit):
    Path("big.soc").touch()
    os.truncate("big.soc", 512 * 2**20)  # just over the largest limit, because Windows allocates all of it
    assert f"the limit for {limit}" in run_cli(command, 2).err


def test_too_many_voters_are_refused_before_the_orders_are_parsed(run_cli):
    Path("big.soc").write_text("an invalid line\n" + "1000: 1,2\n" * 251)
    assert "too many voters: the limit is 250,000" in run_cli("run voting -p profile=big.soc", 2).err


@pytest.mark.parametrize(
    "options",
    [
        "-p loss=0..1:1000000 -p interval=1..9:1000000",
        "--seeds 1000000000000",
        f"--seeds {10**30}",
        "-p loss=0..1 --lhs 1000000 --seeds 1000000",
    ],
)
def test_an_enormous_sweep_is_refused(run_cli, options):
    assert "the limit is 10,000,000" in run_cli(f"sweep gossip {options}", 2).err


def test_signed_generals_with_too_many_rounds_are_refused(run_cli):
    assert "use m=99 or less" in run_cli("run generals -p generals=1000 -p m=998 -p algorithm=sm", 2).err


def test_a_compressed_trace_is_named_as_such(run_cli):
    Path("t.csv.gz").write_bytes(gzip.compress(TRACE.encode()))
    assert "compressed with gzip" in run_cli(f"run {SCALING}t.csv.gz", 2).err
