"""The advice for a package that is not installed."""

import shlex
import sys
import tomllib

import pytest
from packaging.requirements import Requirement

from engine.base.errors import SwarmscopeError
from engine.base.install import missing_package, require_extra
from tests.support.paths import ROOT

PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]


@pytest.fixture(autouse=True)
def _linux_environment(monkeypatch):
    monkeypatch.setattr(sys, "platform", "linux")
    monkeypatch.setattr(sys, "executable", "/my tools/bin/python")
    monkeypatch.setattr("engine.base.install.find_spec", lambda name: name == "pip" or None)


def command_in(message):
    return message.partition("install it with: ")[2]


@pytest.mark.parametrize("extra", ["dask", "parquet", "rdf", "serve", "wasm", "watch"])
def test_the_command_installs_the_packages_of_an_extra_into_the_running_python(extra):
    words = shlex.split(command_in(missing_package("this", "that", extra)))
    assert words[:4] == ["/my tools/bin/python", "-m", "pip", "install"]
    assert set(map(Requirement, words[4:])) == set(map(Requirement, PROJECT["optional-dependencies"][extra]))


def test_an_environment_without_pip_gets_a_command_for_uv(monkeypatch):
    monkeypatch.setattr("engine.base.install.find_spec", lambda name: None)
    assert command_in(missing_package("this", "other")) == "uv pip install --python '/my tools/bin/python' other"


def test_a_required_package_keeps_its_range_and_loses_its_marker():
    requirement = Requirement(shlex.split(command_in(missing_package("JSONata", "jlens")))[-1])
    assert (requirement.name, requirement.marker, len(requirement.specifier)) == ("jlens", None, 2)


def test_windows_gets_double_quotes(monkeypatch):
    monkeypatch.setattr(sys, "platform", "win32")
    monkeypatch.setattr(sys, "executable", "C:/venv/python.exe")
    command = command_in(missing_package("Parquet", "pyarrow", "parquet"))
    assert command == 'C:/venv/python.exe -m pip install "pyarrow>=27.0.0"'


def test_a_feature_names_the_first_module_that_it_lacks():
    require_extra("serve", "serve", "pip")
    with pytest.raises(SwarmscopeError, match=r"^serve needs the package aiohttp; install it with: "):
        require_extra("serve", "serve", "pip", "aiohttp")
