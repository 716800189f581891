"""A scenario file inside a package opens by its path."""

import pickle
import sys

import pytest

from engine.base.errors import ScenarioError
from scenarios import packages
from scenarios.registry import find

MODEL = """\
from swarmscope import Scenario
{statement}

class One(Scenario):
    name = "one"
    title = TITLE
"""


@pytest.fixture
def model(tmp_path, monkeypatch):
    """Return a function that writes a package with a scenario in a subpackage, and returns the scenario's path."""
    monkeypatch.setattr(packages._FINDER, "folders", {})

    def write(top, statement, title="Locks", init=""):
        folder = tmp_path / top / "inner"
        folder.mkdir(parents=True)
        (folder / "__init__.py").touch()
        (folder.parent / "__init__.py").write_text(init)
        (folder.parent / "limits.py").write_text(f"TITLE = {title!r}")
        (folder / "model.py").write_text(MODEL.format(statement=statement))
        return str(folder / "model.py")

    yield write
    for name in [name for name in sys.modules if name.partition(".")[0] in packages._FINDER.folders]:
        del sys.modules[name]


@pytest.mark.parametrize(
    ("top", "statement"),
    [
        ("locks", "from ..limits import TITLE"),
        ("locks", "from locks.limits import TITLE"),
        ("app", "from ..limits import TITLE"),
        ("json", "from ..limits import TITLE"),
    ],
)
def test_a_file_imports_from_its_package(model, top, statement):
    search_path = list(sys.path)
    scenario = find(model(top, statement))
    assert scenario.title == "Locks" and pickle.loads(pickle.dumps(scenario)) is scenario
    assert sys.path == search_path


def test_two_packages_with_the_same_name_stay_apart(model):
    paths = [model(f"{title}/locks", "from ..limits import TITLE", title) for title in ("Old", "New")]
    assert [find(path).title for path in paths] == ["Old", "New"]


def test_a_package_is_imported_only_if_the_file_needs_it(model):
    scenario = find(model("unused", "TITLE = 'Alone'", init="raise ValueError('broken')"))
    assert pickle.loads(pickle.dumps(scenario)).title == "Alone"
    with pytest.raises(ScenarioError, match=r"model\.py, line 2: ValueError: broken"):
        find(model("used", "from ..limits import TITLE", init="raise ValueError('broken')"))


def test_the_failed_import_of_a_file_beside_the_scenario_says_how_to_allow_it(tmp_path):
    (tmp_path / "titles_beside.py").write_text("TITLE = 'One'\n")
    (tmp_path / "one.py").write_text(MODEL.format(statement="from titles_beside import TITLE"))
    with pytest.raises(ScenarioError, match=r"No module named 'titles_beside'; .* a folder with an __init__\.py"):
        find(str(tmp_path / "one.py"))
