"""The folder, the pins, the packs and the errors of `swarmscope site`."""

import json
import marshal
import re
from compression.zstd import decompress
from pathlib import Path
from zipfile import ZipFile

import pytest

from app.base.storage.files import FileError, replace_file
from app.entry.site import downloads, folder
from app.entry.site.browser_python import BROWSER_PYTHON
from app.entry.site.bytecode import CompiledFiles
from app.entry.site.importer import PackImporter
from app.entry.site.packs import build_packs
from app.entry.site.site import collect_scenarios
from app.entry.site.sources import PYODIDE_LICENCE_WHEEL, collect_sources
from tests.support.cli import command_error
from tests.support.endless_loop import ENDLESS_LOOP
from tests.support.paths import ROOT

SITE = Path("public")
ELECTION = ROOT / "docs" / "examples" / "election.py"


@pytest.fixture(autouse=True)
def without_tools(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))


def site_files():
    return {file: file.read_bytes() for file in SITE.rglob("*") if file.is_file()}


def test_a_new_site_replaces_the_old_one_and_keeps_other_files():
    folder.write_site(SITE, {"old.js": b"old"}, b"")
    (SITE / "CNAME").touch()
    folder.write_site(SITE, {"page.js": b"new"}, b"")
    assert sorted(file.name for file in site_files()) == ["CNAME", "index.html", "licences.txt", "page.js"]
    script = re.search(r'src="(.*?)"', (SITE / "index.html").read_text(encoding="utf-8"))[1]
    assert (SITE / script).read_bytes() == b"new"


@pytest.mark.parametrize("failing", ["b.js", "index.html"])
@pytest.mark.parametrize("error", [FileError, KeyboardInterrupt])
@pytest.mark.parametrize("content", [b"old", b"new"])
def test_a_failed_write_leaves_the_old_site_whole(monkeypatch, failing, error, content):
    def write_or_fail(file, data):
        if file.name == failing:
            raise error("the disk is full")
        replace_file(file, data)

    folder.write_site(SITE, {"a.js": b"old", "b.js": b"old"}, b"old")
    before = site_files()
    monkeypatch.setattr(folder, "replace_file", write_or_fail)
    with pytest.raises(error):
        folder.write_site(SITE, {"a.js": content, "b.js": content}, content)
    assert site_files() == before


@pytest.mark.parametrize("file", ["public", "public/index.html", "public/notes/week-1.md"])
def test_a_folder_that_is_not_a_site_is_refused(capsys, write, file):
    write(file, "mine")
    assert "name a new or an empty folder" in command_error(capsys, "site", "public")
    assert Path(file).read_bytes() == b"mine"


@pytest.mark.posix
@pytest.mark.parametrize(
    ("tools", "message"),
    [
        ({}, "needs node, which is not on PATH; install Node.js"),
        ({"node": "echo v24.1.0"}, "Node.js v24.1.0 is too old"),
        ({"node": "echo v26.1.0"}, "needs npm, which is not on PATH"),
        ({"node": "echo v26.1.0", "npm": "echo EINTEGRITY >&2; exit 1"}, "JavaScript packages: EINTEGRITY"),
    ],
)
def test_a_missing_or_failing_tool_is_reported(run_cli, write, monkeypatch, tools, message):
    monkeypatch.setattr("app.entry.site.tools.is_installed", lambda module: True)  # uv's environments lack pip
    for name, script in tools.items():
        Path(write(f"bin/{name}", f"#!/bin/sh\n{script}\n")).chmod(0o755)
    assert message in run_cli("site public", status=2).err
    assert not SITE.exists() and not list(downloads.cache_folder().glob("*"))


@pytest.mark.parametrize(
    ("file", "name", "message"),
    [
        ("mine.py", "Raft", "already has a scenario named 'Raft'"),
        ("mine.py", "election", "already has a scenario named 'election'"),
        ("mine.py", "why?", "cannot be part of a link"),
        ("election.py", "mine", "already has a scenario file named election.py"),
    ],
)
def test_a_scenario_needs_a_name_of_its_own(capsys, write, file, name, message):
    write(file, ELECTION.read_text(encoding="utf-8").replace('name = "election"', f'name = "{name}"'))
    assert message in command_error(capsys, "site", "public", "--scenario", str(ELECTION), "--scenario", file)


@pytest.mark.integration
def test_a_scenario_that_would_freeze_the_menu_is_refused(capsys, write):
    write("spin.py", re.sub(r"(def on_timer.*\n)", rf"\1        {ENDLESS_LOOP}\n", ELECTION.read_text("utf-8")))
    assert "spin.py would freeze the site" in command_error(capsys, "site", "public", "--scenario", "spin.py")
    assert not SITE.exists()


@pytest.mark.parametrize("value", ["frozendict(a=1)", "sentinel('UNSET')"])
def test_a_handler_may_not_use_a_builtin_that_the_browser_lacks(capsys, write, value):
    write("mine.py", f"def on_rare_message():\n    return {value}\n{ELECTION.read_text('utf-8')}")
    error = command_error(capsys, "site", "public", "--scenario", "mine.py")
    assert error.startswith(f"mine.py, line 2: the browser has Python 3.14, which lacks {value.partition('(')[0]};")


@pytest.mark.parametrize(
    "head", ["def read(table: frozendict) -> frozendict: ...", "type Table = frozendict", "sentinel = 1\nsentinel + 1"]
)
def test_a_newer_builtin_may_be_an_annotation_or_a_name_of_the_author(write, head):
    assert collect_scenarios([Path(write("mine.py", f"{head}\n{ELECTION.read_text('utf-8')}"))])


def test_the_manual_names_the_python_of_the_browser():
    assert f"Python {BROWSER_PYTHON}" in (ROOT / "docs" / "browser.md").read_text(encoding="utf-8")


def test_the_wheels_have_hashes_and_the_versions_of_the_terminal():
    def normalize(pin):
        return re.sub(r"[._]", "-", pin.lower())

    constraints = set(map(normalize, re.findall(r"\S+==[\w.]+", (ROOT / "constraints.txt").read_text("utf-8"))))
    for line in re.findall(r"^[^#\n].*", downloads.REQUIREMENTS.read_text("utf-8"), re.MULTILINE):
        pin = re.fullmatch(r"(\S+) --hash=sha256:[0-9a-f]{64}", line)[1]
        assert normalize(pin) in constraints or pin.startswith(PYODIDE_LICENCE_WHEEL)


def test_the_npm_packages_have_hashes_and_name_no_registry():
    manifest, lock = [json.loads(file.read_bytes()) for file in downloads.NPM_FILES]
    assert lock["packages"].pop("")["dependencies"] == manifest["dependencies"]
    for package in lock["packages"].values():
        assert package["integrity"].startswith("sha512-") and "resolved" not in package


@pytest.mark.integration
def test_the_site_has_every_file_of_the_scenarios(tmp_path):
    Path("pyodide").mkdir()
    ZipFile("pyodide/python_stdlib.zip", "w").close()
    collected = collect_sources(tmp_path, {})
    files = [file for file in (ROOT / "scenarios").rglob("[!.]*.*") if file.parent.name != "__pycache__"]
    assert {f"/swarmscope/{file.relative_to(ROOT).as_posix()}" for file in files} <= set(collected)
    assert not [path for path in collected if path.endswith((".pyc", ".ttf"))]


def test_a_scenario_is_downloaded_on_first_use_and_again_after_a_failure():
    raft = "/swarmscope/scenarios/raft/__init__.py"
    files = {"/swarmscope/app/menu.py": b"name = 'menu'", raft: b"name = 'source'"}
    bytecode = {raft: marshal.dumps(compile("name = 'bytecode'", raft, "exec"))}
    packs = build_packs(CompiledFiles(files, bytecode, b"", frozenset(), frozenset(["app.menu"])))
    requested = []

    def read_pack(name):
        requested.append(name)
        if len(requested) == 2:
            raise ConnectionError
        return marshal.loads(decompress(packs[name]))

    importer = PackImporter(read_pack)
    assert "menu" in importer.get_code("app.menu").co_consts
    assert importer.find_spec("scenarios.raft").submodule_search_locations == ["/swarmscope/scenarios/raft"]
    assert importer.find_spec("scenarios.pow") is None
    with pytest.raises(ConnectionError):
        importer.get_code("scenarios.raft")
    for _ in range(2):
        assert "bytecode" in importer.get_code("scenarios.raft").co_consts
    assert requested == ["start", "scenarios-raft", "scenarios-raft"]
