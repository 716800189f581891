"""The scenarios and scripts that users wrote for each release still run, with the results that the release reported."""

import json
import os
import re
import runpy
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import swarmscope
from app.entry.commandline.cli import main
from app.program import EXIT_FAILED
from app.runs.recordings.loader import open_recording
from app.runs.recordings.trust import Trust
from engine.base.duration import SECOND, parse_duration

HERE = Path(__file__).parent
LOCK_SERVICE = HERE / "lock_service.py"
WITH_DEFAULT_RUNS = ("fd11aa0", "71bdb66", "b20f924f")  # Later releases set parameters and a time limit.
WITHOUT_RECORDING = {HERE / "d4389ff5/scenarios/bells.py"}  # The program of its release runs it.
VIOLATING = {"own-parcels", "own-rumours", "own-batons"}  # These scripts violate an invariant on purpose.

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning")


def files(pattern, unless=()):
    paths = [path for path in sorted(HERE.glob(pattern)) if path not in unless]
    return pytest.mark.parametrize("path", paths, ids=lambda path: str(path.relative_to(HERE)))


def run(capsys, scenario, script, *options):
    status = main(["run", *map(str, (scenario, "--script", script, *options)), "--json"])
    output = capsys.readouterr()
    assert status == (EXIT_FAILED if script.stem in VIOLATING else 0), output.err
    return json.loads(output.out)


@pytest.mark.integration(everywhere=True)
@files("*/scenarios/*.py", unless=WITHOUT_RECORDING)
def test_a_users_scenario_gives_the_released_result(path, tmp_path, capsys):
    release = path.parents[1]
    script = release / "scripts" / f"own-{path.stem}.txt"
    name = f"own-{path.stem}.swarm"
    recording, _ = open_recording(str(release / name), Trust(str(path)))
    end = recording.last_digest(1)
    if not script.exists():
        script = tmp_path / "script.txt"
        script.write_text("".join(re.findall(r"^at .*\n", (release / name).read_text("utf-8"), re.MULTILINE)))
    options = ["--seed", recording.seed]
    if release.name not in WITH_DEFAULT_RUNS:
        options += ["--until", f"{end.now}us", *(f"-p{key}={value}" for key, value in recording.params.items())]
    result = run(capsys, path, script, *options)
    expected = {"events": end.events, "digest": end.digest}
    expected |= json.loads((release / "expected.json").read_text("utf-8")).get(name, {})
    assert {key: result[key] for key in expected} == expected


@pytest.mark.integration
@files("*/programs/*.py")
def test_a_users_program_runs(path, tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(path.parents[1], tmp_path / "release"))
    runpy.run_path(str(path), run_name="__main__")


@pytest.mark.integration
@files("*/scripts/*.txt")
def test_a_users_script_runs_to_its_last_command(path, capsys):
    name, _, rest = path.stem.partition("-")
    scenario = path.parents[1] / "scenarios" / f"{rest}.py" if name == "own" else name
    lines = path.read_text("utf-8").splitlines()
    last_time = re.match(r"at (\d\S*)", lines[-1])
    limit = ["--until", f"{parse_duration(last_time[1]) + SECOND}us"] if last_time else []
    result = run(capsys, scenario, path, *limit)
    sides = [result] if "commands" in result else result.values()
    assert max(len(side["commands"]) for side in sides) == len(lines)  # A side skips the commands that it lacks.


def test_a_byzantine_mode_for_the_wrong_role_warns_and_the_script_continues(capsys, tmp_path):
    script = tmp_path / "script.txt"
    script.write_text((HERE / "fd11aa0/scripts/pbft-role.txt").read_text("utf-8") + "at 2s crash r3\n")
    assert main(["run", "pbft", "--script", str(script), "--until", "3", "--json"]) == 0
    output = capsys.readouterr()
    assert json.loads(output.out)["commands"] == ["at 1s byzantine c-2 silent", "at 2s crash r3"]
    warning = "at 1s: skipped c-2: the Byzantine mode silent applies only to the role replica"
    assert output.err == f"swarmscope: warning: {warning}\n"
    with pytest.warns(UserWarning, match=warning):
        swarmscope.simulate("pbft", until=3, script=script.read_text())


LOCK_SERVICE_RESULTS = [
    ({}, "", 1280, "9eb5e7fd6999e8f0df8643b8069f21e4"),
    ({}, "at 1s stop c-1", 1216, "80c745373f761f25a8bb7dd06e4a45f3"),
    ({}, "at 1s crash s\nat 3s restart s", 1280, "50f33190f21cc742b8c63be312e8188e"),
    ({}, "at 1s byzantine c-1 eager\nat 2s byzantine c-1 honest", 1344, "1891694fccebfe9f6c76a65a97187e1e"),
    ({}, "at 1s join client", 1600, "719c6be6bac63b891c70a2083d5d803c"),
    ({"clients": 300}, "", 1544625, "98e048aa89f9ad41a9d5ffc310b0cfac"),
]
"""Parameters, script, events and digest with seed 3, as fd11aa0 reports them."""


@pytest.mark.integration
@pytest.mark.parametrize(("params", "script", "events", "digest"), LOCK_SERVICE_RESULTS)
def test_a_scenario_that_uses_the_whole_first_api_gives_the_same_run(params, script, events, digest):
    sim = swarmscope.simulate(LOCK_SERVICE, params, seed=3, script=script)
    assert (sim.events, sim.digest, sim.failures) == (events, digest, ())


def test_its_metrics_are_the_same():
    sim = swarmscope.simulate(LOCK_SERVICE, seed=3)
    assert sim.over == "enough grants"
    assert sim.metrics() == {
        "grants": 30,
        "timeouts": 0,
        "latency": 0.10030730172413788,
        "last": 4,
        "root": 113,
        "boots": 1,
    }


@pytest.mark.integration
@pytest.mark.parametrize(("setting", "is_shown"), [("", False), ("default::DeprecationWarning", True)])
def test_the_command_line_shows_deprecation_warnings_only_on_request(setting, is_shown):
    command = [sys.executable, swarmscope.__file__, "run", str(LOCK_SERVICE)]
    done = subprocess.run(command, capture_output=True, text=True, env=os.environ | {"PYTHONWARNINGS": setting})
    assert done.returncode == 0
    warnings = [line for line in done.stderr.splitlines() if "is deprecated" in line]
    assert bool(warnings) == bool(done.stderr) == is_shown
    assert all(line.startswith(str(LOCK_SERVICE)) for line in warnings if "message handler" not in line)
