"""The installed wheel, used in a folder whose modules have the same names as the packages of the checkout."""

import json
import os
import re
import shutil
import subprocess
import sys
from contextlib import contextmanager
from inspect import ismodule

import pytest

import swarmscope
from app.runs.sweeps.fingerprint import installation_fingerprint
from engine.base.module_names import PACKAGES
from scenarios.registry import names
from tests.support.paths import RELEASES, ROOT
from tests.support.serve import run_server
from tests.support.visitor_tab import open_tab
from tests.support.wheel import install_swarmscope, site_packages

EXAMPLES = ROOT / "docs" / "examples"
LATEST_RELEASE = RELEASES / "c3a8b3b4"


@pytest.fixture
def folder(tmp_path):
    """A user's project. Importing one of its modules fails the test."""
    project = tmp_path / "project"
    project.mkdir()
    for name in PACKAGES:
        (project / f"{name}.py").write_text(f"raise SystemExit('the wrong {name}')\n")
    return project


@pytest.fixture
def run(wheel_programs, folder):
    """Run `python` or `swarmscope` of the wheel in the project, check the exit status, and return the process."""

    def run(program, *arguments, status=0, programs=wheel_programs, **options):
        command = [programs / program, *map(str, arguments)]
        environment = {**os.environ, "PYTHONPATH": str(folder)}
        process = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, **options)
        assert process.returncode == status, process.stdout + process.stderr
        assert "the wrong" not in process.stderr
        return process

    return run


def type_check(programs, folder, target):
    """Return what mypy prints for `target` in `folder`, with the packages of the Python in `programs`."""
    mypy = [sys.executable, "-m", "mypy", "--strict", "--python-executable", programs / "python", target]
    return subprocess.run(mypy, cwd=folder, capture_output=True, text=True).stdout


def top_level_names(environment):
    return {path.name.partition("-")[0] for path in site_packages(environment).iterdir() if path.is_dir()}


def test_the_wheel_installs_one_package(wheel_programs):
    assert top_level_names(wheel_programs.parent) == {"swarmscope"}


def test_a_git_url_installs_one_package(run, tmp_path):
    environment = tmp_path / "from-git"
    install_swarmscope(environment, f"git+{ROOT.as_uri()}")
    assert top_level_names(environment) == {"swarmscope"}
    output = run("python", "-m", "swarmscope", "run", "gossip", "--json", programs=environment / "bin").stdout
    assert json.loads(output)["scenario"] == "gossip"


def test_a_users_folder_named_app_can_be_imported(run, folder):
    (folder / "app.py").unlink()
    (folder / "app").mkdir()
    (folder / "app" / "models.py").write_text("NAME = 'mine'\n")
    code = "import swarmscope; swarmscope.simulate('gossip'); from app.models import NAME; print(NAME)"
    assert run("python", "-c", code).stdout == "mine\n"


def test_a_scenario_in_a_users_module_named_scenarios_is_checked_as_the_users(run, folder):
    (folder / "scenarios.py").write_text("from swarmscope import Scenario\nclass Mine(Scenario):\n    teaches = 'x'\n")
    assert "description" in run("python", "-c", "import scenarios", status=1).stderr


def test_every_scenario_has_the_digest_and_the_metrics_of_the_checkout(run):
    code = (
        "import swarmscope, sys\n"
        "for name in sys.argv[1:]:\n"
        "    sim = swarmscope.simulate(name, preset='demo', seed=3, events=3000, script='at 1s loss 10%')\n"
        "    print(name, sim.digest, sim.metrics())\n"
    )
    single = [name for name in names() if name not in ("delegation", "finality")]
    expected = subprocess.run([sys.executable, "-c", code, *single], cwd=ROOT, capture_output=True, text=True)
    assert len(expected.stdout.splitlines()) == len(single), expected.stderr
    assert run("python", "-c", code, *single).stdout == expected.stdout


def test_the_source_has_the_hashes_of_the_checkout(run):
    code = "from swarmscope.app.runs.sweeps.fingerprint import installation_fingerprint as get; print(get())"
    assert run("python", "-c", code).stdout == f"{installation_fingerprint()}\n"


def test_the_screen_tells_the_same_story_as_in_the_checkout(run, run_cli, folder):
    (folder / "faults.txt").write_text("at 2s crash primary\n")
    run("swarmscope", "run", "pbft", "--preset=demo", "--until=4", "--script=faults.txt", "--record=run.swarm")
    run("swarmscope", "export", "run.swarm", "--to", "svg", "-o", "wheel.svg")
    run_cli(f"export {folder}/run.swarm --to svg -o {folder}/checkout.svg")
    assert (folder / "wheel.svg").read_text(encoding="utf-8") == (folder / "checkout.svg").read_text(encoding="utf-8")


@pytest.mark.parametrize("program", sorted(LATEST_RELEASE.glob("programs/*.py")), ids=lambda path: path.stem)
def test_a_program_that_follows_a_guide_of_the_latest_release_runs(run, folder, program):
    (folder / "scenarios.py").unlink()  # The release has a folder of that name.
    shutil.copytree(LATEST_RELEASE, folder, dirs_exist_ok=True)
    run("python", program)


def test_every_import_that_the_manual_shows_works_and_has_types(run, folder, wheel_programs):
    pages = [ROOT / "README.md", *(ROOT / "docs").rglob("*.md"), *EXAMPLES.glob("*.py")]
    statement = re.compile(r"(?m)^ *(from swarmscope[\w.]* import (?:\([^)]*\)|[\w, ]+)$|import swarmscope[\w.]*$)")
    imports = {line for page in pages for line in statement.findall(page.read_text(encoding="utf-8"))}
    assert len(imports) > 10
    exports = f"from swarmscope import {', '.join(dir(swarmscope))}"
    modules = [name for name in dir(swarmscope.protocols) if ismodule(getattr(swarmscope.protocols, name))]
    imports |= {f"import swarmscope.protocols.{name}" for name in modules}
    (folder / "mine.py").write_text("\n".join([*sorted(imports), exports, ""]), encoding="utf-8")
    run("python", "mine.py")

    with (folder / "mine.py").open("a", encoding="utf-8") as file:
        file.write("from swarmscope import Agnet\nfrom swarmscope.protocols import ledger\n")
        file.write("count: int = simulate('gossip').digest\nname: str = ledger.MAX_AMOUNT\n")
    output = type_check(wheel_programs, folder, "mine.py")
    assert re.findall(r"error: .*\[([\w-]+)\]", output) == ["attr-defined", "assignment", "assignment"], output


def test_a_copy_of_raft_needs_only_public_names_and_has_the_same_digest(run, run_cli, folder, wheel_programs):
    """Follows "Start from this Raft" in the manual."""
    page = (ROOT / "docs" / "scenarios" / "raft.md").read_text(encoding="utf-8")
    copy, scenario = re.findall(r"(?ms)^```python\n(.*?)^```$", page)
    run("python", "-c", copy)

    originals, copies = (sorted(one.glob("*.py")) for one in (ROOT / "scenarios/raft/protocol", folder / "myraft"))
    source = re.compile(r"(?m)^ *from (\S+) import ")
    for original, copied in zip(originals, copies, strict=True):
        code = copied.read_text(encoding="utf-8")
        assert source.sub("", code) == source.sub("", original.read_text(encoding="utf-8"))
        assert [name for name in source.findall(code) if set(name.split(".")) & set(PACKAGES)] == []

    (folder / "myraft" / "scenario.py").write_text(scenario, encoding="utf-8")
    (folder / "faults.txt").write_text("at 1s crash s1,s2\nat 2s loss 20%\nat 3s restart s1,s2\nat 4s crash s3,s4\n")
    options = f"--seed 7 --until 6 -p snapshot_every=5 -p reads=read-index --script {folder}/faults.txt --json"
    result = json.loads(run("swarmscope", "run", "myraft/scenario.py", *options.split()).stdout)
    assert result["digest"] == json.loads(run_cli(f"run raft {options}").out)["digest"]
    assert type_check(wheel_programs, folder, "myraft").startswith("Success")


def test_check_starts_its_processes(run):
    run("swarmscope", "check", EXAMPLES / "two_phase_commit.py")


@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_a_sweep_and_a_hunt_start_their_workers(run, method):
    code = (
        "import swarmscope\n"
        "from swarmscope.app.base.system import worker_pool\n"
        f"worker_pool.START_METHOD = {method!r}\n"
        "print([row['digest'] for row in swarmscope.sweep('gossip', seeds=8, jobs=2)])\n"
        "print(len(swarmscope.hunt('raft', budget=20, jobs=2)))\n"
    )
    digests = [row["digest"] for row in swarmscope.sweep("gossip", seeds=8, jobs=1)]
    assert run("python", "-c", code).stdout == f"{digests}\n0\n"


@contextmanager
def dask_cluster(programs, folder):
    """Run a scheduler and one worker on the loopback interface, with the Python in `programs`. Yield the address."""
    code = (
        "import distributed, sys\n"
        "options = dict(host='127.0.0.1', protocol='tcp://', dashboard_address=None, silence_logs='CRITICAL')\n"
        "with distributed.LocalCluster(processes=False, n_workers=1, threads_per_worker=1, **options) as cluster:\n"
        "    print(cluster.scheduler_address, flush=True)\n"
        "    sys.stdin.read()\n"
    )
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([programs / "python", "-c", code], cwd=folder, text=True, **pipes) as process:
        yield process.stdout.readline().strip()


def test_a_sweep_runs_on_dask_and_names_a_mix_of_installations(run, run_cli, folder, wheel_programs):
    with dask_cluster(wheel_programs, folder) as address:
        run("swarmscope", "sweep", "gossip", "--seeds", 4, "--cluster", address, "--out", "rows")
        error = run_cli(f"sweep gossip --seeds 4 --cluster {address} --out {folder}/refused", status=2).err
    assert len(swarmscope.sweep(str(folder / "rows"))) == 4
    assert "only one of them has an editable installation" in error


async def test_a_visitor_of_the_server_exports_an_animation(folder, wheel_programs):
    with run_server(folder, "gossip", "--seed", "3", "--paused", installed=wheel_programs / "swarmscope") as server:
        async with open_tab(server) as tab:
            await tab.wait_for("PAUSED")
            await tab.type("...e", until="gossip-3.gif")
            await tab.type("\r")
            name, animation = await tab.download()
    assert (name, animation[:6]) == ("gossip-3.gif", b"GIF89a")


def test_watch_redacts_a_long_body_in_its_worker(run, folder):
    server = "import sys\nfor _ in sys.stdin: pass"
    text = "word " * 5000 + "the last words"
    message = json.dumps({"jsonrpc": "2.0", "method": "notifications/message", "params": {"data": text}})
    run("swarmscope", "watch", "mcp", "--record", "mcp.swarm", "--", sys.executable, "-c", server, input=f"{message}\n")
    assert "the last words" in (folder / "mcp.swarm").read_text(encoding="utf-8")


def test_a_node_in_virtual_time_has_the_digest_of_the_checkout(run, run_cli):
    node = EXAMPLES / "nodes" / "broadcast.py"
    command = f"node -w broadcast --virtual-time --seed 7 --time-limit 2 --json -- {sys.executable} {node}"
    digest = json.loads(run("swarmscope", *command.split()).stdout)["digest"]
    assert digest == json.loads(run_cli(command).out)["digest"]
