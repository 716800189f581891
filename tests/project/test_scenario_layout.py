"""Every built-in scenario has the same layers. The contract in pyproject.toml checks the imports within one."""

import ast
import re
import tomllib

import pytest

from scenarios.registry import names
from tests.support.paths import ROOT, SCENARIO_TESTS

pytestmark = [pytest.mark.codebase, pytest.mark.parametrize("name", names())]

LAYERS = ("protocol", "queries", "checks", "commentary", "screen")


def modules_in(folder):
    return [path for path in sorted(folder.rglob("*.py")) if path.name != "__init__.py"]


def layer_folders(package):
    return {path.parent.name for path in package.glob("*/__init__.py")}


def test_the_import_contract_covers_the_scenario(name):
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))
    contracts = project["tool"]["importlinter"]["contracts"]
    (contract,) = [one for one in contracts if one["name"] == "Layers of a scenario"]
    assert f"scenarios.{name}" in contract["containers"]
    assert [layer.strip("()") for layer in contract["layers"]] == ["scenario", *reversed(LAYERS)]
    assert contract["exhaustive"] and "ignored_imports" not in contract


def test_a_layer_of_one_file_is_a_module(name):
    package = ROOT / "scenarios" / name
    assert [layer for layer in layer_folders(package) if len(modules_in(package / layer)) < 2] == []


def test_the_tests_have_only_folders_that_the_scenario_has(name):
    assert layer_folders(SCENARIO_TESTS / name) <= layer_folders(ROOT / "scenarios" / name)


def test_the_protocol_imports_only_the_protocol_of_another_scenario(name):
    package = ROOT / "scenarios" / name
    files = [*package.glob("protocol.py"), *modules_in(package / "protocol")]
    imported = [
        f"{node.module}.{alias.name}".split(".")
        for path in files
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8")))
        if isinstance(node, ast.ImportFrom)
        for alias in node.names
    ]
    of_scenarios = [parts for parts in imported if parts[0] == "scenarios" and parts[1] in names()]
    assert [".".join(parts) for parts in of_scenarios if parts[2] != "protocol"] == []


def test_the_map_of_the_protocol_names_files_that_exist(name):
    folder = ROOT / "scenarios" / name / "protocol"
    if not folder.is_dir():
        pytest.skip("its protocol is one module, or that of other scenarios")
    tree = ast.parse((folder / "__init__.py").read_text(encoding="utf-8"))
    named = re.findall(r"[\w/]+\.py\b", ast.get_docstring(tree))
    assert len(tree.body) == 1, "keep only the docstring in this file"
    assert named, "say which files hold the rules of each paper"
    assert [file for file in named if not (folder / file).exists() and not (ROOT / file).exists()] == []


def test_no_story_asks_for_the_kind_of_fault(name):
    files = [path for path in modules_in(ROOT / "scenarios" / name) if "stories" in (path.stem, path.parent.name)]
    files += (ROOT / "scenarios" / name).glob("commentary/stories/__init__.py")
    assert not [path for path in files if re.search(r"FaultKind|change\.(started|ended)\b", path.read_text())]
