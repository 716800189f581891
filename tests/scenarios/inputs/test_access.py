"""A visitor can name only the operator's files and the files in a private folder."""

from pathlib import Path

import pytest

from app.base.storage.files import check_new_file, expand_home
from engine.base.errors import FileError, SwarmscopeError
from engine.declarations.params import specs
from scenarios.inputs import access
from scenarios.inputs.text import FileType, read_bytes
from scenarios.launch import launch, launch_side
from scenarios.registry import find, names
from tests.support.examples import RELAY

pytestmark = pytest.mark.posix

ANY_FILE = FileType("file", 100_000)


@pytest.fixture(autouse=True)
def _visitor(tmp_path, monkeypatch):
    folder = tmp_path / "visitor"
    folder.mkdir()
    for name in ("shared.py", "secret.py", "visitor/own.py"):
        (tmp_path / name).write_text(RELAY, encoding="utf-8")
    (folder / "link").symlink_to(tmp_path / "secret.py")
    monkeypatch.chdir(folder)
    monkeypatch.setattr(access, "_visitor_files", access.VisitorFiles(folder, frozenset([tmp_path / "shared.py"])))


def test_shared_and_own_files_are_readable(tmp_path):
    assert read_bytes(tmp_path / "shared.py", ANY_FILE) == read_bytes("own.py", ANY_FILE) == RELAY.encode()


@pytest.mark.parametrize("name", ["../secret.py", "../secrat.py", "..", "link", "~", "~root/x", "missing", "a\0b"])
def test_every_other_name_gets_the_same_refusal(name):
    with pytest.raises(FileError) as raised:
        read_bytes(name, ANY_FILE)
    assert str(raised.value) == f"{name} cannot be read: {access.REFUSAL}"


def test_only_the_shared_scenario_file_runs():
    assert find("../shared.py").name == "relay"
    for name in ("../secret.py", "./own.py"):
        with pytest.raises(SwarmscopeError, match=access.REFUSAL):
            find(name)


@pytest.mark.parametrize("name", ["../run.swarm", "/run.swarm", "folder/run.swarm", "~root", ".home", ".."])
def test_an_output_is_a_plain_name(name):
    check_new_file("run.swarm", "a recording")
    with pytest.raises(FileError, match="downloaded by the browser"):
        check_new_file(expand_home(name), "a recording")


@pytest.mark.integration
@pytest.mark.parametrize("scenario", names())
def test_no_text_parameter_reveals_whether_a_file_exists(scenario, tmp_path):
    def outcome(parameter: str, file: Path) -> str:
        try:
            launch_side(find(scenario), {**selects_file.get(parameter, {}), parameter: str(file)}, 0, side=0)
        except SwarmscopeError as error:
            return str(error).replace(file.name, "FILE")
        return "ignored"

    selects_file = {"trace": {"arrivals": "trace"}}
    for spec in specs(find(scenario).Params):
        if spec.type == "text" or spec.accepts_file:
            assert outcome(spec.name, tmp_path / "secret.py") == outcome(spec.name, tmp_path / "secrat.py")


@pytest.mark.integration
@pytest.mark.parametrize(
    ("parameter", "content"),
    [("topology", "a b\nb c\n"), ("dataset", "<http://example.org/a> a <http://example.org/b> .\n")],
)
def test_a_valid_topology_or_dataset_is_read_only_if_it_is_shared(parameter, content, tmp_path):
    for name in ("shared.py", "secret.py"):  # the contents decide the format
        (tmp_path / name).write_text(content, encoding="utf-8")
    launch("knowledge", {parameter: "../shared.py"}, 0)
    for name in ("../secret.py", "../missing.py", "./link", str(tmp_path)):
        with pytest.raises(SwarmscopeError, match=f"cannot be read: {access.REFUSAL}$"):
            launch("knowledge", {parameter: name}, 0)


@pytest.mark.integration
@pytest.mark.parametrize("name", ["../secret.py", "../missing.py"])
def test_a_command_cannot_read_a_file(name):
    with pytest.raises(SwarmscopeError, match=access.REFUSAL):
        launch("workflow", {}, 0, f"at 1s redefine {name}")
