"""The Makefile finds a suitable Python under any of its usual names."""

import shutil
import subprocess

import pytest

from tests.support.paths import ROOT

pytestmark = [pytest.mark.posix, pytest.mark.skipif(not shutil.which("make"), reason="needs make")]


def chosen_python(folder, *arguments, old, new):
    """Return the Python that make selects from the programs named in `old` (before 3.15) and `new`."""
    for name in (*old, *new):
        (folder / name).write_text(f"#!/bin/sh\nexit {int(name in old)}\n", encoding="utf-8")
        (folder / name).chmod(0o755)
    (folder / "show.mk").write_text("$(info $(CHOSEN_PYTHON))\nshow: ; @:\n", encoding="utf-8")
    command = [shutil.which("make"), "-f", ROOT / "Makefile", "-f", "show.mk", "show", *arguments]
    return subprocess.run(command, cwd=folder, env={"PATH": str(folder)}, capture_output=True, text=True).stdout.strip()


@pytest.mark.parametrize("name", ["python3.15", "python3.18", "python"])
def test_another_python_is_used_if_python3_is_too_old(name, tmp_path):
    assert chosen_python(tmp_path, old=["python3"], new=[name]) == name


def test_python3_is_preferred(tmp_path):
    assert chosen_python(tmp_path, old=[], new=["python3", "python3.15"]) == "python3"


def test_the_named_python_comes_first_unless_it_is_too_old(tmp_path):
    assert chosen_python(tmp_path, "PYTHON=mine", old=[], new=["python3", "mine"]) == "mine"
    assert chosen_python(tmp_path, "PYTHON=mine", old=["mine"], new=["python3"]) == "python3"
