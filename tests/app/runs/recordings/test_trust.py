"""A recording can name a Python file, but that file runs only with the user's consent."""

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from app.base.config.settings_file import settings_file
from app.entry.commandline import cli
from app.runs.recordings import trust
from app.runs.recordings.reader import find_built_in, read
from app.runs.recordings.recording import RecordingError
from app.runs.recordings.source import hash_of_file
from app.runs.recordings.trust import Trust

SCENARIO = """
from pathlib import Path
Path({mark!r}).touch()

from swarmscope import Agent, Scenario

class Nobody(Agent):
    pass

class Lonely(Scenario):
    name, title = "lonely", "Lonely"

    def population(self):
        return [("a", "agent"), ("b", "agent")]

    def create(self, name, role):
        return Nobody()
"""


class Workspace:
    """A folder with a recording and its scenario, which creates a marker file when it is loaded."""

    def __init__(self, folder: Path) -> None:
        self.mark, self.file, self.recording = (folder / name for name in ("ran", "lonely.py", "run.swarm"))
        self.file.write_text(SCENARIO.format(mark=str(self.mark)), encoding="utf-8")
        assert cli.main(["run", str(self.file), "--record", str(self.recording)]) == 0
        self.mark.unlink()

    def forget(self) -> None:
        """Change the file, so that the next load runs its code again as a new process would."""
        self.file.write_text(self.file.read_text(encoding="utf-8") + "\n# again\n", encoding="utf-8")

    def has_run(self) -> bool:
        return self.mark.exists()


@pytest.fixture
def workspace(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Workspace]:
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    workspace = Workspace(tmp_path)
    workspace.forget()
    recorded = workspace.recording.read_text(encoding="utf-8").splitlines()
    source = hash_of_file(workspace.file.read_bytes())
    lines = [f"source {source}" if line.startswith("source ") else line for line in recorded]
    workspace.recording.write_text("\n".join(lines) + "\n", encoding="utf-8")
    yield workspace


@pytest.mark.parametrize("command", [["replay", "--verify"], ["replay"], ["export", "--to", "csv"], ["diff"]])
def test_no_command_runs_the_file_that_a_recording_names(
    workspace: Workspace, command: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    files = [str(workspace.recording)] * (2 if command == ["diff"] else 1)
    assert cli.main([command[0], *files, *command[1:]]) == 2
    assert not workspace.has_run()
    error = capsys.readouterr().err
    assert error.count("\n") == 1 and "--scenario" in error and "[trust] folders" in error


def test_the_file_runs_if_the_user_names_it(workspace: Workspace) -> None:
    assert cli.main(["replay", str(workspace.recording), "--verify", "--scenario", str(workspace.file)]) == 0
    assert workspace.has_run()


def test_a_changed_file_needs_allow_changed(workspace: Workspace, capsys: pytest.CaptureFixture[str]) -> None:
    workspace.forget()
    assert cli.main(["replay", str(workspace.recording), "--verify", "--scenario", str(workspace.file)]) == 2
    assert not workspace.has_run()
    assert "another version" in capsys.readouterr().err
    assert (
        cli.main(["replay", str(workspace.recording), "--verify", "--allow-changed", "--scenario", str(workspace.file)])
        == 0
    )
    assert workspace.has_run()


@pytest.mark.posix
def test_a_file_in_a_trusted_folder_runs_but_a_symlink_out_of_it_does_not(workspace: Workspace, tmp_path: Path) -> None:
    folder = tmp_path / "trusted"
    folder.mkdir()
    with pytest.raises(RecordingError):
        read(str(workspace.recording), Trust(folders=[str(folder)]).find)
    (folder / workspace.file.name).symlink_to(workspace.file)
    text = workspace.recording.read_text(encoding="utf-8")
    through = text.replace(str(workspace.file), str(folder / workspace.file.name))
    workspace.recording.write_text(through, encoding="utf-8")
    with pytest.raises(RecordingError):
        read(str(workspace.recording), Trust(folders=[str(folder)]).find)
    assert not workspace.has_run()
    workspace.recording.write_text(text, encoding="utf-8")
    assert read(str(workspace.recording), Trust(folders=[str(tmp_path)]).find).kind.name == "lonely"


def test_a_recording_finds_its_file_from_wherever_it_is_replayed(
    workspace: Workspace, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for folder in ("runs", "else/where"):
        (tmp_path / folder).mkdir(parents=True)
    monkeypatch.chdir(tmp_path)
    assert cli.main(["run", "./lonely.py", "--record", "runs/one.swarm"]) == 0
    trusting = Trust(folders=[str(tmp_path)])
    for start, recording in ((".", "runs/one.swarm"), ("runs", "one.swarm"), ("else/where", "../../runs/one.swarm")):
        monkeypatch.chdir(tmp_path / start)
        assert Path(read(recording, trusting.find).scenario).samefile(workspace.file)
    monkeypatch.chdir(tmp_path)
    workspace.file.unlink()
    with pytest.raises(
        RecordingError, match=r"lonely\.py, which does not exist; give its location with .*--scenario FILE"
    ):
        read("runs/one.swarm", trusting.find)


@pytest.mark.posix
def test_a_link_to_a_scenario_and_a_copy_of_it_are_the_same_version(workspace: Workspace, tmp_path: Path) -> None:
    link, copy = tmp_path / "link.py", tmp_path / "copy.py"
    link.symlink_to(workspace.file)
    copy.write_bytes(workspace.file.read_bytes())
    recording = str(tmp_path / "link.swarm")
    assert cli.main(["run", str(link), "--record", recording]) == 0
    for file in (link, copy, workspace.file):
        assert cli.main(["replay", recording, "--verify", "--scenario", str(file)]) == 0


def test_the_settings_say_which_folders_are_trusted(workspace: Workspace, tmp_path: Path) -> None:
    settings = settings_file()
    settings.parent.mkdir(parents=True)
    settings.write_text(f'[trust]\nfolders = ["{tmp_path.as_posix()}"]', encoding="utf-8")
    assert cli.main(["replay", str(workspace.recording), "--verify"]) == 0


@pytest.mark.parametrize("answer", [True, False])
def test_the_user_is_prompted_at_a_terminal(
    workspace: Workspace, monkeypatch: pytest.MonkeyPatch, answer: bool
) -> None:
    questions: list[str] = []
    monkeypatch.setattr(trust, "can_ask", lambda: True)
    monkeypatch.setattr(trust, "ask", lambda question: questions.append(question) or answer)
    assert cli.main(["replay", str(workspace.recording), "--verify"]) == (0 if answer else 2)
    assert workspace.has_run() is answer
    assert len(questions) == 1 and str(workspace.file) in questions[0]


def test_there_is_no_prompt_without_a_terminal() -> None:
    assert not trust.can_ask() or os.isatty(0)


@pytest.mark.parametrize("name", ["./x.py", "/etc/passwd", "../../x.py", "x\\y", "a\0b.py", "~/x.py"])
def test_without_trust_only_built_in_scenarios_are_found(name: str) -> None:
    with pytest.raises(RecordingError):
        find_built_in("run.swarm", name, "0" * 32)
    with pytest.raises(RecordingError):
        Trust(folders=["/nowhere"]).find("run.swarm", name, "0" * 32)


def test_a_recording_of_a_built_in_scenario_accepts_no_scenario_file(workspace: Workspace, tmp_path: Path) -> None:
    other = tmp_path / "gossip.swarm"
    assert cli.main(["run", "gossip", "--until", "1", "--record", str(other)]) == 0
    assert cli.main(["replay", str(other), "--verify", "--scenario", str(workspace.file)]) == 2
    assert cli.main(["replay", str(other), "--verify"]) == 0
    assert not workspace.has_run()
