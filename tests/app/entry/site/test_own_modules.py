"""A site has only the file of a user's scenario, so it refuses a file that needs another of the user's modules."""

import sys

import pytest

from app.entry.site.site import collect_scenarios
from app.entry.site.tools import SiteError
from tests.support.edited_scenario import SOURCE

pytestmark = pytest.mark.integration


@pytest.fixture
def collect(write, tmp_path, monkeypatch):
    monkeypatch.setattr("scenarios.packages._FINDER.folders", {})
    write("site_office/__init__.py", "")
    write("site_office/rules.py", "STEP = 1")

    def collect_with(statement):
        write("site_office/tickets.py", f"{SOURCE}\n{statement}\n")
        return collect_scenarios([tmp_path / "site_office/tickets.py"])

    yield collect_with
    for name in ("site_office", "site_office.rules"):  # Loading the scenario completes a lazy import.
        sys.modules.pop(name, None)


@pytest.mark.parametrize("statement", ["lazy from . import rules", "def step():\n    from .rules import STEP"])
def test_an_import_that_would_fail_only_in_a_visitors_browser_is_refused(collect, statement):
    with pytest.raises(SiteError, match=r"tickets\.py imports your module site_office\.rules, but .* one file"):
        collect(statement)


@pytest.mark.parametrize("condition", ["TYPE_CHECKING", '__name__ == "__main__"'])
def test_an_import_that_no_run_executes_is_accepted(collect, condition):
    files = collect(f"from typing import TYPE_CHECKING\nif {condition}:\n    from . import rules")
    assert "/home/visitor/tickets.py" in files
