"""Helpers that run a command in the process of the test."""

import pytest

from app.entry.commandline.cli import main

ERRORS = 2


def command_output(capsys: pytest.CaptureFixture[str], *args: str, status: int = 0) -> str:
    """Run a command and return its output. It must exit with `status` and print nothing on standard error."""
    found = main(args)
    out, err = capsys.readouterr()
    assert (found, err) == (status, "")
    return out


def command_error(capsys: pytest.CaptureFixture[str], *args: str) -> str:
    """Run a command that must exit with status 2, and return its one-line error message."""
    status = main(args)
    out, err = capsys.readouterr()
    assert (status, out) == (ERRORS, "")
    assert err.startswith("swarmscope: ") and err.count("\n") == 1
    return err.removeprefix("swarmscope: ").rstrip("\n")
