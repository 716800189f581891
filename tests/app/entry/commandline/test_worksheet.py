"""Worksheets, and verifying the recordings that students submit."""

from pathlib import Path

import pytest

from app.entry.commandline.cli import main

SCRIPT = "at 5s partition a-0*,a-1*,a-20 | *\nat 6s rumour a-01 the bridge is closed\nat 15s heal\n"


def printed(capsys: pytest.CaptureFixture[str], *args: str, status: int = 0) -> str:
    assert main(args) == status
    out, err = capsys.readouterr()
    return out or err


@pytest.fixture
def submission(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Path:
    """A recording with all the commands of gossip's partition tutorial."""
    (tmp_path / "script.txt").write_text(SCRIPT, encoding="utf-8")
    file = tmp_path / "mine.swarm"
    printed(capsys, "run", "gossip", "--seed", "9", "--script", str(tmp_path / "script.txt"), "--record", str(file))
    return file


def test_a_worksheet_has_each_step_with_its_keys_its_question_and_answer_lines(
    capsys: pytest.CaptureFixture[str],
) -> None:
    text = printed(capsys, "worksheet", "gossip", "partition", "--to", "md")
    assert text.startswith("# Partition and heal\n")
    assert "    swarmscope play gossip --tutorial partition\n" in text
    assert [line for line in text.splitlines() if line.startswith("## ")][1] == "## 2. Partition the network"
    assert "Press `p` (partition)." in text
    assert "- [ ] near half\n" in text
    assert text.count("_" * 60) > 10
    assert "Solutions" not in text and "20 of 40 agents" not in text


@pytest.mark.integration
def test_solutions_come_from_a_real_run(capsys: pytest.CaptureFixture[str]) -> None:
    _, _, text = printed(capsys, "worksheet", "gossip", "partition", "--solutions").partition("# Solutions")
    assert "Where will the curve stop? **near half**" in text
    assert "20 of 40 agents" in text and "{" not in text
    assert "Command: `heal`" in text


@pytest.mark.uses()
def test_an_ambiguous_or_unknown_tutorial_is_refused(capsys: pytest.CaptureFixture[str]) -> None:
    assert "`worksheet gossip crash` or `worksheet pbft crash`" in printed(capsys, "worksheet", "crash", status=2)
    assert "`swarmscope tutorials gossip` lists the tutorials" in printed(capsys, "worksheet", "gossip", status=2)
    assert "did you mean" in printed(capsys, "worksheet", "gossip", "partitoin", status=2)


@pytest.mark.integration
def test_verifying_a_submission_lists_its_commands_and_completed_steps(
    submission: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    text = printed(capsys, "replay", str(submission), "--verify", "--tutorial", "partition")
    assert "is complete and was not changed" in text
    assert "commands  at 5s partition a-0*,a-1*,a-20 | *\n" in text
    assert "tutorial  Partition and heal (partition), 5 of 5 steps completed" in text


@pytest.mark.integration
def test_an_unfinished_submission_completes_fewer_steps(submission: Path, capsys: pytest.CaptureFixture[str]) -> None:
    script = submission.with_name("script.txt")
    script.write_text(SCRIPT.replace("at 15s heal", ""), encoding="utf-8")
    half = str(submission.with_name("half.swarm"))
    printed(capsys, "run", "gossip", "--script", str(script), "--until", "20", "--record", half)
    assert "4 of 5 steps completed" in printed(capsys, "replay", half, "--verify", "--tutorial", "partition")
    assert "did you mean" in printed(capsys, "replay", half, "--verify", "--tutorial", "partitoin", status=2)


@pytest.mark.integration
def test_an_edited_submission_is_detected(submission: Path, capsys: pytest.CaptureFixture[str]) -> None:
    submission.write_text(submission.read_text(encoding="utf-8").replace("at 6s", "at 7s"), encoding="utf-8")
    assert "was changed after it was recorded" in printed(capsys, "replay", str(submission), "--verify", status=1)
    lines = submission.read_text(encoding="utf-8").splitlines()
    submission.write_text(
        "\n".join([line for line in lines if not line.startswith(("end", "digest"))]) + "\n", encoding="utf-8"
    )
    assert "no checksum covers" in printed(capsys, "replay", str(submission), "--verify", status=1)


def test_an_unknown_key_is_reported_with_its_step(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    text = Path("docs/examples/two_phase_commit.py").read_text(encoding="utf-8")
    file = tmp_path / "mine.py"
    file.write_text(text.replace('happens.",', 'happens.", keys="crush",', 1), encoding="utf-8")
    error = printed(capsys, "worksheet", str(file), "dies", status=2)
    assert error.strip().endswith("tutorial 'dies', step 1: there is no key 'crush'; did you mean 'crash'?")


@pytest.mark.integration(everywhere=True)
def test_a_submission_with_a_wrong_action_stops_at_that_step(tmp_path, capsys) -> None:
    script, file = tmp_path / "script.txt", str(tmp_path / "wrong.swarm")
    script.write_text(SCRIPT.replace("a-0*,a-1*,a-20", "a-0*"), encoding="utf-8")
    printed(capsys, "run", "gossip", "--script", str(script), "--until", "20", "--record", file)
    assert "1 of 5 steps completed" in printed(capsys, "replay", file, "--verify", "--tutorial", "partition")
