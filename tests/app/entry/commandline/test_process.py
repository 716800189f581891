"""The program as a separate process: its imports, pipes, signals and shadowing packages."""

import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from app.version import __version__
from tests.support.paths import ROOT

START = "import sys; from swarmscope import main; sys.exit(main())"
"""Equivalent to the installed command, but `-c` puts the working directory first on `sys.path`."""

pytestmark = pytest.mark.posix


def environment(*path: str, **others: str) -> dict[str, str]:
    return {**os.environ, "PYTHONPATH": os.pathsep.join([*path, str(ROOT)]), **others}


def program(
    *args: str, cwd: Path, path: tuple[str, ...] = (), start: tuple[str, ...] = ("-c", START)
) -> tuple[int, str, str]:
    """Run the program and return its exit status, standard output and standard error."""
    done = subprocess.run(
        [sys.executable, *start, *args],
        cwd=cwd,
        env=environment(*path),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    return done.returncode, done.stdout, done.stderr


# --- what is imported -----------------------------------------------------------------------------


HEAVY = ["asyncio", "networkx", "numpy", "rich", "textual"]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("args", "unwanted"),
    [
        (["--help"], [*HEAVY, "engine.simulation", "msgspec"]),
        (["run", "--help"], [*HEAVY, "engine.simulation", "msgspec"]),
        (["run", "gossip", "--until", "1s", "--json"], HEAVY),
        (["run", "gossip", "--until", "1s"], HEAVY),
        (["describe", "gossip"], [*HEAVY, "scenarios.pbft"]),
        (["list"], [*HEAVY, "scenarios.gossip"]),
        (["list", "--json"], [*HEAVY, "scenarios.gossip"]),
    ],
)
def test_a_command_imports_only_what_it_needs(args: list[str], unwanted: list[str], tmp_path: Path) -> None:
    code = "import sys; from swarmscope import main; main(); "
    code += f"print(*sys.modules.keys() & {unwanted}, file=sys.stderr)"
    status, out, err = program(*args, cwd=tmp_path, start=("-c", code))
    assert (status, err) == (0, "\n")
    assert out


PLAY_HEADLESS = """
import sys
from functools import partialmethod
from textual.app import App
import app.entry.commandline.screen
from swarmscope import main

async def quit_after_some_events(pilot):
    while not hasattr(pilot.app.screen, "panes") or pilot.app.screen.run.sim.events < 50:
        await pilot.pause(0.05)
    pilot.app.exit()

app.entry.commandline.screen.has_terminal = lambda: True
App.run = partialmethod(App.run, headless=True, auto_pilot=quit_after_some_events)
main()
print(*sys.modules)
"""


@pytest.mark.integration
def test_playing_a_scenario_imports_no_optional_part(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TERM", "xterm")
    _, out, err = program("play", "gossip", cwd=tmp_path, start=("-c", PLAY_HEADLESS))
    modules = set(out.split())
    assert "widgets.main_view.pane" in modules, err
    optional = {"app.entry.browser", "app.entry.serve", "app.entry.site", "app.runs.real_programs"}
    assert not modules & {*optional, "scenarios.real_programs"}


# --- pipes, signals and no terminal ---------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("output", [("--json",), ("--record", "-"), ("--trace", "-")])
def test_a_closed_output_pipe_is_not_an_error(relay: str, tmp_path: Path, output: tuple[str, ...]) -> None:
    command = [sys.executable, "-c", START, "run", relay, *output]
    with subprocess.Popen(
        command,
        cwd=tmp_path,
        env=environment(),
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    ) as process:
        assert process.stdout and process.stderr
        process.stdout.close()
        assert process.stderr.read() == ""
        assert process.wait(60) == 141


@pytest.mark.integration
def test_a_missing_standard_output_is_not_an_error(relay: str, tmp_path: Path) -> None:
    command = f'exec "$0" -c "$1" run {relay} --json >&- 2>errors'
    done = subprocess.run(
        ["sh", "-c", command, sys.executable, START], cwd=tmp_path, env=environment(), timeout=60, check=False
    )
    assert done.returncode == 0
    assert (tmp_path / "errors").read_text() == ""


@pytest.mark.integration
@pytest.mark.skipif(not Path("/dev/full").exists(), reason="needs /dev/full")
def test_a_full_disk_gives_a_one_line_error(relay: str, tmp_path: Path) -> None:
    command = f'exec "$0" -c "$1" run {relay} --json >/dev/full 2>errors'
    done = subprocess.run(
        ["sh", "-c", command, sys.executable, START], cwd=tmp_path, env=environment(), timeout=60, check=False
    )
    assert done.returncode == 2
    assert (tmp_path / "errors").read_text() == "swarmscope: standard output: No space left on device\n"


@pytest.mark.integration
@pytest.mark.skipif(not Path("/dev/full").exists(), reason="needs /dev/full")
@pytest.mark.parametrize(
    ("command", "unbuffered"),
    [
        ("run {relay} --json", True),
        ("run {relay}", False),
        ("list", True),
        ("describe gossip", False),
        ("commands", True),
        ("completion bash", False),
        ("--help", True),
        ("--help", False),
    ],
)
def test_a_full_disk_prints_only_the_error(relay: str, tmp_path: Path, command: str, unbuffered: bool) -> None:
    variables = {name: value for name, value in environment().items() if name != "PYTHONUNBUFFERED"}
    if unbuffered:
        variables["PYTHONUNBUFFERED"] = "1"
    arguments = command.format(relay=relay)
    for errors, expected in (("errors", "swarmscope: standard output: No space left on device\n"), ("/dev/full", "")):
        done = subprocess.run(
            ["sh", "-c", f'exec "$0" -c "$1" {arguments} >/dev/full 2>{errors}', sys.executable, START],
            cwd=tmp_path, env=variables, stdin=subprocess.DEVNULL, timeout=60, check=False,
        )  # fmt: skip
        assert done.returncode == 2
        assert not expected or (tmp_path / errors).read_text() == expected


@pytest.mark.integration
def test_unencodable_characters_are_replaced(relay: str, tmp_path: Path) -> None:
    done = subprocess.run(
        [sys.executable, "-c", START, "run", relay],
        cwd=tmp_path,
        env=environment(PYTHONIOENCODING="latin-1"),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        timeout=60,
        check=False,
    )
    assert (done.returncode, done.stderr) == (0, b"")
    assert b"? OK" in done.stdout


@pytest.mark.integration
@pytest.mark.parametrize("arguments", [(), ("play", "gossip"), ("hunt", "gossip", "--budget", "1")])
def test_a_python_without_zstd_is_refused_at_the_start(arguments: tuple[str, ...], tmp_path: Path) -> None:
    start = ("-c", f"import sys; sys.modules['_zstd'] = None; {START}")
    status, out, err = program(*arguments, cwd=tmp_path, start=start)
    assert (status, out, err.count("\n")) == (2, "", 1)
    assert "compression.zstd" in err and "libzstd" in err and sys.executable in err


@pytest.mark.integration
def test_ctrl_c_in_the_middle_of_a_run(relay: str, tmp_path: Path) -> None:
    started = tmp_path / "started"
    source = Path(relay).read_text(encoding="utf-8")
    endless = source.replace(
        "        if self.id == 0:", f"        open({str(started)!r}, 'w').close()\n        if self.id == 0:"
    )
    (tmp_path / "endless.py").write_text(endless, encoding="utf-8")
    with subprocess.Popen(
        [sys.executable, "-c", START, "run", "./endless.py", "--until", "100000h", "--json"],
        cwd=tmp_path,
        env=environment(),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    ) as process:
        for _ in range(6000):
            if started.exists() or process.poll() is not None:
                break
            time.sleep(0.01)
        process.send_signal(signal.SIGINT)
        out, err = process.communicate(timeout=60)
    assert (process.returncode, out) == (130, "")
    assert err.startswith("swarmscope: interrupted at ")
    assert err.count("\n") == 1


@pytest.mark.integration
def test_play_without_a_terminal(tmp_path: Path) -> None:
    status, out, err = program("play", "gossip", cwd=tmp_path)
    assert (status, out) == (2, "")
    assert err.startswith("swarmscope: play needs a terminal") and err.count("\n") == 1


# --- folders that hold packages of the same names as ours -----------------------------------------


@pytest.fixture
def crowded(tmp_path: Path, relay: str) -> Path:
    """A folder with an `engine`, an `app` and a `scenarios` of its own."""
    for name in ("engine", "scenarios", "styles", "widgets"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "__init__.py").write_text(f"raise SystemExit('the wrong {name}')\n")
    (tmp_path / "relay.py").write_text(Path(relay).read_text(encoding="utf-8"), encoding="utf-8")
    return tmp_path


@pytest.mark.integration
@pytest.mark.parametrize("path", [(), (".",)])
def test_the_command_uses_its_own_packages(crowded: Path, path: tuple[str, ...]) -> None:
    (crowded / "app").mkdir()
    (crowded / "app" / "__init__.py").write_text("raise SystemExit('the wrong app')\n")
    status, out, err = program("run", "./relay.py", "--json", cwd=crowded, path=path)
    assert (status, err) == (0, "")
    assert json.loads(out)["scenario"] == "relay"


@pytest.mark.integration(everywhere=True)
def test_the_version_is_available_beside_another_app_package(crowded: Path) -> None:
    (crowded / "app").mkdir()
    (crowded / "app" / "__init__.py").write_text("raise SystemExit('the wrong app')\n")
    code = "from swarmscope import __version__; print(__version__)"
    assert program(cwd=crowded, start=("-c", code)) == (0, f"{__version__}\n", "")


@pytest.mark.integration
def test_python_m_app_uses_its_own_packages(crowded: Path) -> None:
    status, out, err = program("run", "./relay.py", "--json", cwd=crowded, start=("-m", "app"))
    assert (status, err) == (0, "")
    assert json.loads(out)["scenario"] == "relay"


@pytest.mark.parametrize(
    "use",
    [
        "from swarmscope import Scenario",
        "import swarmscope; swarmscope.Agent",
        "import swarmscope; swarmscope.simulate('gossip')",
    ],
)
def test_the_library_names_a_shadowing_package(crowded: Path, use: str) -> None:
    code = f"try:\n    {use}\nexcept ImportError as error:\n    print(error)"
    status, out, err = program(cwd=crowded, start=("-c", code))
    assert (status, err) == (0, "")
    assert out.startswith(f"another 'engine' shadows Swarmscope's own package of that name: {crowded / 'engine'}; ")
    assert out.count("\n") == 1


def test_the_library_names_an_already_imported_package(tmp_path: Path) -> None:
    (tmp_path / "engine.py").write_text("")
    attempt = "try:\n    swarmscope.Agent\nexcept ImportError as error:\n    print(error)"
    code = f"import engine, swarmscope\n{attempt}"
    _, out, _ = program(cwd=tmp_path, start=("-c", code))
    assert str(tmp_path / "engine.py") in out


def test_the_command_names_an_already_imported_package(tmp_path: Path) -> None:
    (tmp_path / "engine.py").write_text("")
    status, out, err = program("list", cwd=tmp_path, start=("-c", f"import engine; {START}"))
    assert (status, out) == (2, "")
    assert err.startswith("swarmscope: another 'engine' shadows") and err.count("\n") == 1
