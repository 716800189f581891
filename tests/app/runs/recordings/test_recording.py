"""Writing, reading, replaying and comparing recordings, and the errors for invalid ones."""

import json
import os
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from textual.widgets import Input

import swarmscope
from app import program
from app.base.storage.files import FileError, shell_quote
from app.base.system.interrupts import defer_signals
from app.base.system.platforms import IS_WINDOWS
from app.entry.commandline import cli
from app.runs.live.pacing.driver import Driver
from app.runs.recordings.check import check
from app.runs.recordings.diff import compare, differing_metrics
from app.runs.recordings.divergence import find_divergence
from app.runs.recordings.format import MAGIC, split_branch_suffix
from app.runs.recordings.reader import parse_recording, read
from app.runs.recordings.recorder import Recorder
from app.runs.recordings.recording import Recording, RecordingError
from app.runs.recordings.replay import start_replay
from app.runs.recordings.source import hash_source
from app.runs.recordings.tracefile import TraceWriter, to_json_types
from engine.base.commands.grammar import parse
from engine.base.commands.vocabulary import Crash, ScheduledCommand
from engine.base.duration import NEVER
from engine.base.errors import SwarmscopeError
from engine.base.streams import Stream
from scenarios.gossip.scenario import Gossip
from scenarios.launch import launch
from tests.support.app import Clock, forward, open_live_screen, press, screen_text, settle, toasts
from tests.support.disk import file_size_limit
from tests.support.recordings import assert_reproduces, header_of

SCRIPT = "at 2s crash a-03\nat 4s restart a-03\n"
Write = Callable[[str, str], str]


@pytest.fixture
def recorded(tmp_path: Path, write: Write) -> str:
    """The path of a recording of a short run of gossip."""
    path = tmp_path / "run.swarm"
    script = write("faults.txt", SCRIPT)
    arguments = ["run", "gossip", "-p", "agents=40", "--seed", "3", "--script", script, "--record", str(path)]
    assert cli.main(arguments) == 0
    return str(path)


def text_of(path: str) -> str:
    return Path(path).read_text(encoding="utf-8")


def with_branches(recording: Recording, *branches) -> Recording:
    return recording._replace(runs=(recording.runs[0]._replace(branches=branches),))


def parse_error(text: str) -> str:
    with pytest.raises(SwarmscopeError) as raised:
        parse_recording(text, "run.swarm")
    return str(raised.value)


# --- written and read -----------------------------------------------------------------------------


def test_a_recording_is_a_few_lines_of_text(recorded: str) -> None:
    lines = text_of(recorded).splitlines()
    assert lines[:3] == [f"{MAGIC} 3", f"program {swarmscope.__version__}", "scenario gossip"]
    assert {"seed 3", "param agents=40", "param loss=0.0"} <= set(lines)
    assert [line for line in lines if line.startswith("at ")] == ["at 2s crash a-03", "at 4s restart a-03"]
    assert lines[-1].startswith("end ")


def test_what_was_written_is_read_back(recorded: str) -> None:
    recording = read(recorded)
    assert recording.kind is Gossip
    assert (recording.seed, recording.params, recording.whole) == (3, {}, True)
    (branch,) = recording.branches
    assert [timed.at for timed in branch.commands] == [2_000_000, 4_000_000]
    assert isinstance(branch.commands[0].command, Crash)
    assert recording.source == hash_source(Gossip)


@pytest.mark.integration
def test_it_replays_to_the_same_digests(recorded: str) -> None:
    recording = read(recorded)
    assert_reproduces(recording)


@pytest.mark.integration
def test_a_long_run_has_digests_along_the_way(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("app.runs.rewinding.branches.MAX_MARK_INTERVAL", 2_000)
    path = str(tmp_path / "long.swarm")
    assert cli.main(["run", "gossip", "-p", "agents=40", "--until", "80", "--record", path]) == 0
    recording = read(path)
    assert len(recording.branches[0].marks) > 3
    assert_reproduces(recording)


def test_the_first_digest_that_differs_is_named(recorded: str) -> None:
    recording = read(recorded)
    (branch,) = recording.branches
    wrong = branch.end._replace(digest="0" * 32)
    (mismatch,) = check(with_branches(recording, branch._replace(marks=((2, wrong),)))).report.mismatches
    assert (mismatch.recorded, mismatch.replayed) == (wrong, branch.end)


def test_comments_and_blank_lines_do_not_count(recorded: str) -> None:
    text = text_of(recorded).replace("at 2s", "# the trouble begins\n\n  at 2s")
    assert parse_recording(text) == read(recorded)


@pytest.mark.integration
def test_a_truncated_recording_verifies_up_to_its_end(recorded: str) -> None:
    text = text_of(recorded)
    for length in range(text.index("at 2s"), len(text) - 1):
        recording = parse_recording(text[:length])
        assert len(recording.branches[0].commands) <= 2
        assert not recording.whole
    assert parse_recording(text[:-1]) == read(recorded)  # an editor took the end of the last line away


# --- the command line -----------------------------------------------------------------------------


@pytest.mark.integration
def test_verify_prints_its_result_and_exits_with_0_or_1(
    recorded: str, capsys: pytest.CaptureFixture[str], write: Write
) -> None:
    assert cli.main(["replay", recorded, "--verify"]) == 0
    assert "the replay matches 1 recorded digest, up to event" in capsys.readouterr().out
    later = write("later.swarm", text_of(recorded).replace("at 4s", "at 4100ms"))
    assert cli.main(["replay", later, "--verify"]) == 1
    assert "differs from the recorded run" in capsys.readouterr().err


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    ("line", "status", "words"),
    [
        ("at 9s crash a-01", 1, "no checksum covers line 1 and below"),
        ("at 9s crash nobody", 1, "no agent or role matches 'nobody'"),
        ("param foo=1", 2, "no parameter 'foo'"),
    ],
)
def test_a_recording_without_a_digest_is_still_replayed(
    line: str, status: int, words: str, recorded: str, capsys: pytest.CaptureFixture[str], write: Write
) -> None:
    head, commands = text_of(recorded).split("\n\n", 1)
    kept = [one for one in commands.splitlines() if not one.startswith(("end", "digest"))]
    lines = [*head.splitlines(), line, "", *kept] if line.startswith("param") else [*head.splitlines(), "", *kept, line]
    assert cli.main(["replay", write("cut.swarm", "\n".join([*lines, ""])), "--verify"]) == status
    said = capsys.readouterr()
    assert words in said.out + said.err


@pytest.mark.parametrize("option", ["--record", "--trace"])
def test_two_outputs_cannot_share_standard_output(option: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["run", "gossip", option, "-", "--json"]) == 2
    said = capsys.readouterr()
    assert "standard output" in said.err
    assert not said.out


@pytest.mark.parametrize("name", ["run.swarm", "my run.swarm", "-x", "a'b", "x$(id).swarm"])
@pytest.mark.posix
def test_file_names_in_messages_are_quoted_for_the_shell(name: str, tmp_path: Path) -> None:
    (tmp_path / name).write_text("found", encoding="utf-8")
    found = subprocess.run(f"cat {shell_quote(name)}", shell=True, cwd=tmp_path, capture_output=True, check=True)
    assert found.stdout == b"found"


def test_a_recording_is_never_overwritten(recorded: str, capsys: pytest.CaptureFixture[str]) -> None:
    before = text_of(recorded)
    assert cli.main(["run", "gossip", "--record", recorded]) == 2
    assert "already exists" in capsys.readouterr().err
    assert text_of(recorded) == before


@pytest.mark.integration
def test_diff_reports_the_divergence_and_the_metrics(
    recorded: str, write: Write, capsys: pytest.CaptureFixture[str]
) -> None:
    assert cli.main(["diff", recorded, recorded]) == 0
    later = write("later.swarm", text_of(recorded).replace("at 4s", "at 4100ms").replace("agents=40", "agents=41"))
    assert cli.main(["diff", recorded, later]) == 1
    lines = capsys.readouterr().out.splitlines()
    assert "agents: 40 | 41" in lines
    assert any("they share" in line for line in lines)


@pytest.mark.integration
@pytest.mark.posix
def test_a_recording_replays_after_the_process_is_killed_at_any_moment(tmp_path: Path) -> None:
    path = tmp_path / "killed.swarm"
    arguments = ["run", "gossip", "-p", "agents=300", "-p", "rumours=0", "--until", "100000", "--record", str(path)]
    process = subprocess.Popen(
        [sys.executable, "-m", "app", *arguments], env=os.environ, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    )
    try:
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline and (not path.exists() or path.read_text().count("digest") < 4):
            time.sleep(0.02)
    finally:
        process.kill()
        process.wait()
    recording = read(str(path))
    assert not recording.whole
    assert len(recording.branches[0].marks) >= 4
    assert_reproduces(recording)


def has_events(path: Path) -> bool:
    """Whether events have been recorded."""
    return path.exists() and re.search("^digest [1-9]", path.read_text(), re.MULTILINE) is not None


@pytest.mark.integration
@pytest.mark.posix
def test_ctrl_c_ends_a_recording_between_two_events(tmp_path: Path) -> None:
    path = tmp_path / "stopped.swarm"
    arguments = ["run", "gossip", "-p", "agents=300", "-p", "rumours=0", "--until", "100000", "--record", str(path)]
    with subprocess.Popen([sys.executable, "-m", "app", *arguments], stderr=subprocess.PIPE, text=True) as process:
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline and not has_events(path):
            time.sleep(0.02)
        process.send_signal(signal.SIGINT)
        _, err = process.communicate(timeout=60)
    assert process.returncode == program.EXIT_INTERRUPTED
    assert err.startswith("swarmscope: interrupted at ")
    recording = read(str(path))
    assert recording.whole
    assert_reproduces(recording)


def test_the_second_ctrl_c_does_not_wait() -> None:
    with defer_signals() as interrupted:
        assert not interrupted()
        signal.raise_signal(signal.SIGINT)
        assert interrupted()
        with pytest.raises(KeyboardInterrupt):
            signal.raise_signal(signal.SIGINT)


def test_no_file_is_left_if_one_of_two_outputs_cannot_be_created(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("there").touch()
    for record, trace, said in (
        ("new", "there", "there already exists"),
        ("there", "new", "there already exists"),
        ("new", "new", "cannot be both the recording and the trace"),
    ):
        assert cli.main(["run", "gossip", "--until", "1", "--record", record, "--trace", trace]) == 2
        assert said in capsys.readouterr().err
        assert [file.name for file in tmp_path.iterdir()] == ["there"]


@pytest.mark.parametrize(
    ("command", "said"),
    [
        (["run", "gossip", "--script", "read", "--record", "./read"], "./read is an input of this command"),
        (["run", "gossip", "--script", "read", "--trace", "link"], "link is an input of this command"),
        (["export", "read#2", "--to", "csv", "-o", "read"], "read is an input of this command"),
        (["run", "gossip", "--record", ""], "file name is empty"),
        (["run", "gossip", "--trace", ""], "file name is empty"),
        (["export", "read", "--to", "csv", "-o", ""], "file name is empty"),
    ],
)
def test_an_output_cannot_be_an_input_or_have_an_empty_name(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], command: list[str], said: str
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("read").write_text("heal\n", encoding="utf-8")
    (Path("link").hardlink_to if IS_WINDOWS else Path("link").symlink_to)("read")
    assert cli.main([*command, "--force"]) == 2
    assert said in capsys.readouterr().err
    assert Path("read").read_text(encoding="utf-8") == "heal\n"


@pytest.mark.integration
async def test_the_screen_continues_after_a_write_error(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "s", "enter")
        recorder = screen.lifecycle.recording._recorder
        assert recorder is not None

        def fail() -> None:
            raise FileError("the disk is full")

        pilot.app.clear_notifications()
        monkeypatch.setattr(recorder, "write_updates", fail)
        screen.run_command("crash a-02")
        await settle(pilot)
        assert toasts(pilot.app) == ["the disk is full"]
        screen.run_command("crash a-03")
        assert not screen.lifecycle.recording.is_active


# --- on the screen --------------------------------------------------------------------------------


@pytest.mark.integration
async def test_s_saves_the_run_and_never_overwrites_a_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    async with open_live_screen() as (screen, pilot):
        forward(screen, 200)
        screen.run_command("crash a-02")
        await press(pilot, "s", "enter")
        saved = read("gossip-7.swarm")
        assert (saved.seed, len(saved.branches[0].commands), saved.whole) == (7, 1, False)
        assert_reproduces(saved)
        await press(pilot, "s")
        field = screen.app.screen.query_one("#save-file", Input)
        assert field.value == "gossip-7-2.swarm"
        field.value = "gossip-7.swarm"
        await press(pilot, "enter")
        assert "already exists" in screen_text(screen.app)
        field.value = ""
        await press(pilot, "enter")
        assert "needs a file name" in screen_text(screen.app)
        await press(pilot, "escape")
    assert [file.name for file in tmp_path.iterdir()] == ["gossip-7.swarm"]


# --- branches -------------------------------------------------------------------------------------


def branched() -> Driver:
    """A run with three branches: cut and healed; not healed, but something crashed; nothing done at all."""
    driver = Driver(launch("gossip", {"agents": 6}, 7, record=True), paused=True, clock=Clock())
    driver.history.advance(1_000_000, NEVER)
    driver.apply(command("partition a-01,a-02,a-03 | a-04,a-05,a-06"))
    driver.history.advance(2_000_000, NEVER)
    driver.apply(command("heal"))
    driver.history.advance(3_000_000, NEVER)
    driver.go_to_time(1_500_000)
    driver.apply(command("crash a-04"))
    driver.apply(command("at 9s restart a-04"))
    driver.history.advance(4_000_000, NEVER)
    driver.go_to_time(500_000)
    driver.branch_off()
    driver.history.advance(2_500_000, NEVER)
    return driver


def command(text: str) -> ScheduledCommand:
    timed = parse(text)
    assert timed is not None
    return timed


def written(driver: Driver, path: Path) -> Recording:
    Recorder.create_file(str(path), [driver.history], header_of(driver.history, "gossip", {"agents": 6})).finish()
    return read(str(path))


@pytest.mark.integration
def test_all_branches_are_written_and_read_and_verified(tmp_path: Path) -> None:
    driver = branched()
    recording = written(driver, tmp_path / "three.swarm")
    assert recording.whole
    assert [(one.number, one.parent, one.now) for one in recording.branches] == [
        (1, 0, 0), (2, 1, 1_500_000), (3, 1, 500_000),
    ]  # fmt: skip
    assert [[str(one) for one in branch.later] for branch in recording.branches] == [[], ["at 9s restart a-04"], []]
    assert_reproduces(recording)
    first, second, third = recording.branches
    wrong = second.end._replace(digest="0" * 32)
    second = second._replace(marks=((len(second.commands), wrong),))
    (mismatch,) = check(with_branches(recording, first, second, third)).report.mismatches
    assert (mismatch.place, mismatch.recorded) == ("branch 2", wrong)


@pytest.mark.integration
def test_a_recording_of_a_replay_is_the_same_recording(tmp_path: Path) -> None:
    first = written(branched(), tmp_path / "first.swarm")
    replayed = start_replay(first)
    for number in (1, 2, 3):
        replayed.seek_start(replayed.tree.branches[number])
        replayed.seek_step(index=first.last_digest(number).events, now=first.last_digest(number).now)
    Recorder.create_file(
        str(tmp_path / "second.swarm"), [replayed], header_of(replayed, "gossip", {"agents": 6})
    ).finish()
    assert read(str(tmp_path / "second.swarm")) == first


@pytest.mark.integration
def test_a_replay_keeps_scheduled_commands(tmp_path: Path) -> None:
    history = start_replay(written(branched(), tmp_path / "three.swarm"), 2)
    history.advance(10_000_000, NEVER)
    assert history.sim.commands[-1] == "at 9s restart a-04"


@pytest.mark.integration
def test_skipped_commands_are_omitted_when_a_replay_is_recorded(tmp_path: Path) -> None:
    recording = written(branched(), tmp_path / "three.swarm")
    (first, *_) = recording.branches
    refused = first._replace(commands=(*first.commands[:1], command("at 1200ms restart a-05"), *first.commands[1:]))
    history = start_replay(with_branches(recording, refused))
    history.advance(3_500_000, NEVER)
    assert not history.is_behind
    history.apply(command("crash a-06"))
    history.advance(5_000_000, NEVER)
    digest = history.sim.digest
    history.go_to_time(1_100_000)
    history.go_to_time(5_000_000)
    assert history.sim.digest == digest
    Recorder.create_file(str(tmp_path / "again.swarm"), [history], header_of(history, "gossip", {"agents": 6})).finish()
    again = read(str(tmp_path / "again.swarm"))
    assert [str(one.command) for one in again.branches[0].commands[1:]] == ["heal", "crash a-06"]
    assert_reproduces(again)


@pytest.mark.integration
def test_a_branch_can_be_left_before_its_recorded_end(tmp_path: Path) -> None:
    """Later recorded commands belong to the old branch, not to the new one."""
    history = start_replay(written(branched(), tmp_path / "three.swarm"))
    driver = Driver(history, paused=True, clock=Clock())
    driver.go_to_time(1_200_000)
    assert history.sim.network.cuts
    driver.apply(command("crash a-01"))
    history.advance(6_000_000, NEVER)
    assert history.branch.number == 4
    assert history.sim.network.cuts


@pytest.mark.integration
def test_a_live_recording_can_be_truncated_anywhere(tmp_path: Path) -> None:
    path = tmp_path / "run.swarm"
    driver = Driver(launch("gossip", {"agents": 6}, 7, record=True), paused=True, clock=Clock())
    recorder = Recorder.create_file(str(path), [driver.history], header_of(driver.history, "gossip", {"agents": 6}))
    driver.observers = [recorder.write_updates]
    seen = []
    for text in ("partition a-01,a-02,a-03 | a-04,a-05,a-06", "heal"):
        driver.history.advance(driver.sim.now + 1_000_000, NEVER)
        driver.apply(command(text))
        seen.append(read(str(path)).branches[0].commands[-1].command)
    assert [str(one).split()[0] for one in seen] == ["partition", "heal"]
    driver.go_to_time(1_500_000)
    driver.apply(command("crash a-04"))
    driver.switch(1)
    driver.go_to_end()
    driver.apply(command("crash a-05"))
    recording = read(str(path))
    assert [[str(one.command) for one in branch.commands] for branch in recording.branches] == [
        [str(seen[0]), "heal", "crash a-05"],
        ["crash a-04"],
    ]
    text = text_of(str(path))
    cuts = [parse_recording(text[:length]) for length in range(text.index("partition"), len(text), 7)]
    for cut in {repr(cut.branches): cut for cut in cuts}.values():
        for branch in cut.branches:
            start_replay(cut, branch.number).advance(4_000_000, NEVER)
    recorder.finish()
    assert_reproduces(read(str(path)))


@pytest.mark.integration
def test_a_branch_is_named_after_its_file(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = str(tmp_path / "three.swarm")
    written(branched(), tmp_path / "three.swarm")
    assert split_branch_suffix(path) == (path, 1)
    assert split_branch_suffix(f"{path}#2") == (path, 2)
    assert cli.main(["diff", path, f"{path}#2"]) == 1
    assert "and diverge at" in capsys.readouterr().out
    assert cli.main(["diff", f"{path}#2", f"{path}#2"]) == 0
    assert cli.main(["diff", path, f"{path}#7"]) == 2
    assert "has no branch 7; it has 3, counted from 1" in capsys.readouterr().err
    assert cli.main(["replay", path, "--verify"]) == 0
    assert "the replay matches 3 recorded digests in 3 branches" in capsys.readouterr().out


# --- what is not right ----------------------------------------------------------------------------

BEGUN = "branch 2 of 1 at event 5 1s after 0 commands\n"
HEAD = f"{MAGIC} 1\nprogram 0.1.0\nscenario gossip\nsource {'a' * 32}\nseed 7\n"


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("", "is not a recording"),
        ("hello\n", "its first line should be"),
        (f"{MAGIC} 4\n", "upgrade Swarmscope"),
        (f"{MAGIC} 1\n", "does not name its scenario"),
        (HEAD.replace("gossip", "gosip"), "did you mean 'gossip'"),
        (HEAD.replace("seed 7", "seed x"), "has no valid seed"),
        (HEAD.replace("a" * 32, "abc"), "needs the line “source"),
        (HEAD + "seed 8\n", "line 6: “seed” appears twice"),
        (HEAD + "param agents\n", "should be NAME=VALUE"),
        (HEAD + "input profile\n", "line 6: expected “input PARAMETER"),
        (HEAD + "data AAAA\n", "line 6: a “data” line must follow"),
        (HEAD + "crash a-01\n", "line 6: “crash a-01” has no time"),
        (HEAD + "digest 5 soon abc\n", "line 6: expected a digest"),
        (HEAD + f"digest 50 2s {'0' * 32}\ndigest 5 3s {'0' * 32}\n", "line 7: this digest is earlier"),
        (HEAD + f"end 5 2s {'0' * 32}\nat 3s heal\n", "line 7: there is text after the “end” line"),
        (HEAD + "side PoW\n", "line 6: gossip has no side 'PoW'"),
        (HEAD + "results soon\n", "line 6: expected a line such as “results"),
        (HEAD + "metric a = 1\n", "line 6: “metric” must follow"),
        (HEAD + "results 1 1s\nmetric a = one\n", "line 7: the value of the metric a is not valid JSON"),
        (HEAD + "branch two\n", "line 6: expected a branch"),
        (HEAD + "branch 2 of 1 at event 5 soon\n", "line 6: expected a branch"),
        (HEAD + "branch 2\n", "line 6: there is no branch 2 to continue"),
        (HEAD + "branch 3 of 1 at event 5 1s after 0 commands\n", "line 6: the next branch is number 2, not 3"),
        (HEAD + "branch 2 of 7 at event 5 1s after 0 commands\n", "line 6: the parent, branch 7, does not exist"),
        (HEAD + BEGUN + "branch 2 of 1 at event 6 2s after 0 commands\n", "line 7: branch 2 is started twice"),
        (HEAD + BEGUN + f"digest 4 1s {'0' * 32}\n", "line 7: this digest is earlier"),
        (HEAD + BEGUN.replace(" 0 ", " 1 "), "line 6: branch 1 has 0 commands up to here, not 1"),
        (HEAD + BEGUN + "at 500ms heal\n", "line 7: this command is earlier"),
        (HEAD + BEGUN + "at event 4 heal\n", "line 7: this command is earlier"),
        (HEAD + "at 3s heal\nat 2s heal\n", "line 7: this command is earlier"),
        (HEAD + f"at 3s heal\nend 9 2s {'0' * 32}\n", "line 7: this digest is earlier"),
        (HEAD + "param agents=8\nparam agents=9\n", "line 7: the parameter agents appears twice"),
        (HEAD + "later crash a-01\n", "line 6: “crash a-01” has no time"),
    ],
)
def test_an_invalid_recording_gives_a_one_line_error(text: str, said: str) -> None:
    assert said in parse_error(text)


def test_a_missing_or_binary_file_is_refused(tmp_path: Path) -> None:
    with pytest.raises(RecordingError, match="cannot be read"):
        read(str(tmp_path / "nothing"))
    with pytest.raises(RecordingError, match="is a folder"):
        read(str(tmp_path))
    with pytest.raises(RecordingError, match="it contains a NUL"):
        read(f"{tmp_path}/run\0.swarm")
    (tmp_path / "noise").write_bytes(b"\xff\xfe\x00")
    with pytest.raises(RecordingError, match="save the recording as UTF-8"):
        read(str(tmp_path / "noise"))


@pytest.mark.posix
def test_a_pipe_or_a_device_is_refused(tmp_path: Path) -> None:
    os.mkfifo(tmp_path / "pipe")  # which nobody writes to: to open it would take for ever
    with pytest.raises(RecordingError, match="is not a regular file"):
        read(str(tmp_path / "pipe"))
    with pytest.raises(RecordingError, match="is not a regular file"):
        read("/dev/zero")


@pytest.mark.slow
def test_ten_thousand_mutated_files_give_no_traceback(recorded: str) -> None:
    original = text_of(recorded)
    draws = Stream(1, "mutations")
    letters = [*sorted(set(original)), "\x00", "é", "\t", "\r"]
    told = 0
    for _ in range(10_000):
        text = list(original)
        for _ in range(draws.between(1, 4)):
            at = draws.below(len(text))
            match draws.below(3):
                case 0:
                    text[at] = draws.choice(letters)
                case 1:
                    del text[at : at + draws.between(1, 20)]
                case _:
                    text.insert(at, draws.choice(letters))
        try:
            launch_of(parse_recording("".join(text)))
        except SwarmscopeError as error:
            told += 1
            assert "\n" not in str(error)
    assert told > 1_000


def launch_of(recording: Recording) -> None:
    """What `replay` does with it before it runs."""
    if len(recording.params.get("agents", "")) < 4:
        for branch in recording.branches:
            start_replay(recording, branch.number).advance(50_000, 50)


@pytest.mark.integration
@given(st.text(max_size=200))
@settings(max_examples=200)
def test_arbitrary_text_gives_no_traceback(text: str) -> None:
    for whole in (text, HEAD + text):
        try:
            parse_recording(whole)
        except SwarmscopeError as error:
            assert str(error)


# --- comparing and tracing ------------------------------------------------------------------------


@pytest.mark.integration
def test_runs_diverge_at_the_first_different_event(recorded: str) -> None:
    one = read(recorded)
    (branch,) = one.branches
    other = with_branches(one, branch._replace(commands=branch.commands[:1]))
    apart = find_divergence(start_replay(one), start_replay(other), (10_000, 10_000))
    assert apart is not None
    assert apart.moment == 4_000_000
    assert "restart a-03" in apart.left
    straight = start_replay(one)
    straight.go_to(apart.shared)
    assert straight.sim.now <= 4_000_000
    assert compare(one, one) == []
    assert any("restart" in line for line in compare(one, other))
    assert compare(one, one._replace(scenario="pow")) == ["the scenarios differ: gossip | pow"]


def test_metrics_that_agree_are_not_listed() -> None:
    left, right = (launch("gossip", {"agents": 5}, 1) for _ in range(2))
    assert list(differing_metrics(left, right)) == []


@pytest.mark.integration
def test_the_trace_has_every_event_with_its_cause(tmp_path: Path, write: Write) -> None:
    path = tmp_path / "events.jsonl"
    script = write("faults.txt", SCRIPT)
    arguments = ["run", "gossip", "-p", "agents=60", "--seed", "3", "--until", "60", "--script", script]
    assert cli.main([*arguments, "--trace", str(path)]) == 0
    lines = [json.loads(line) for line in path.read_text(encoding="utf-8").splitlines()]
    events = [line for line in lines if line["note"] is None]
    sim = launch("gossip", {"agents": 60}, 3, SCRIPT)
    sim.run(until=60)
    assert len(events) == sim.events > 5_000
    assert [line["index"] for line in events] == list(range(1, sim.events + 1))
    assert [line["index"] for line in lines] == sorted(line["index"] for line in lines)
    assert all((line["cause"] or 0) < line["index"] for line in events)
    assert [line["time"] for line in events] == sorted(line["time"] for line in events)
    assert sum(line["note"] is not None for line in lines) == sim.trace.note_count
    crash = next(line for line in lines if line["kind"] == "crash")
    assert (crash["agent"], crash["time"]) == ("a-03", 2_000_000)
    assert len({tuple(line) for line in lines}) == 1, "each line has all fields, in one order"
    mail = [line["message"] for line in lines if line["kind"] in ("deliver", "lost", "cut", "dropped")]
    assert len(mail) > 1_000 and all(one["type"] and one["body"] is not None for one in mail)
    assert all(line["message"] is None for line in lines if line["kind"] in ("timer", "crash", "command"))


@pytest.mark.integration
@pytest.mark.parametrize("option", ["--record", "--trace"])
def test_output_can_go_to_standard_output_or_a_pipe(
    option: str, tmp_path: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    arguments = ["run", "gossip", "--until", "3", option]
    assert cli.main([*arguments, str(tmp_path / "plain")]) == 0
    expected = (tmp_path / "plain").read_text(encoding="utf-8")
    capfd.readouterr()
    assert cli.main([*arguments, "-"]) == 0
    assert capfd.readouterr().out == expected
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    with ThreadPoolExecutor() as pool:
        heard = pool.submit(pipe.read_text, encoding="utf-8")
        assert cli.main([*arguments, str(pipe)]) == 0
        assert heard.result(timeout=60) == expected
    assert pipe.exists() and cli.main([*arguments, "/dev/null"]) == 0


def test_force_overwrites_an_existing_file(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file = tmp_path / "run.swarm"
    file.write_text("mine", encoding="utf-8")
    arguments = ["run", "gossip", "--until", "1", "--record", str(file)]
    assert cli.main(arguments) == 2
    assert file.read_text(encoding="utf-8") == "mine"
    assert "--force" in capsys.readouterr().err
    assert cli.main([*arguments, "--force"]) == 0
    assert read(str(file)).whole


@pytest.mark.parametrize("option", ["--record", "--trace"])
def test_a_script_that_stops_at_an_error_leaves_no_file(option: str, tmp_path: Path, write: Write) -> None:
    file, script = tmp_path / "out", write("s.txt", "at 2s crash nobody")
    assert cli.main(["run", "gossip", "--script", script, option, str(file)]) == 2
    assert not file.exists()


@pytest.mark.skipif(not Path("/dev/full").exists(), reason="needs /dev/full")
@pytest.mark.parametrize("option", ["--record", "--trace"])
@pytest.mark.posix
def test_a_full_disk_leaves_no_empty_file_that_takes_the_name(
    option: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    file = tmp_path / "out"
    with file_size_limit(0):
        assert cli.main(["run", "gossip", "--until", "1", option, str(file)]) == 2
    assert not file.exists()
    assert "cannot be written: File too large" in capsys.readouterr().err
    assert cli.main(["run", "gossip", "--until", "1", option, "/dev/full"]) == 2


@pytest.mark.integration
def test_the_trace_has_every_note_however_many_come_at_once(tmp_path: Path) -> None:
    path = tmp_path / "events.jsonl"
    sim = launch("gossip", {"agents": 5}, 3)
    with TraceWriter(sim, str(path)) as writer:
        sim.apply("join 6000")
        writer.write_new_events()
    lines = [json.loads(line) for line in path.read_text(encoding="utf-8").splitlines()]
    assert sum(line["note"] is not None for line in lines) == sim.trace.note_count > 6000
    assert sum(line["kind"] == "join" for line in lines) == 6000


def test_any_data_of_a_note_becomes_json() -> None:
    assert json.dumps(to_json_types({"a": (1, b"x"), 2: {3}, "c": Crash}))
