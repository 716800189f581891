"""The comparison with published values rejects wrong rows and inconclusive ones."""

from pathlib import Path
from unittest.mock import Mock

import pytest

from tests.support.fidelity import PROPERTY, Line, Row, agree, markdown, mean, pytest_terminal_summary, table


def test_a_wrong_row_fails(request: pytest.FixtureRequest) -> None:
    agree(request, "set-up", [mean("figure", [9.0, 10.0, 11.0] * 20, 10.0)])
    with pytest.raises(AssertionError, match=r"^set-up: figure should be 12, and is 10 over 60 trials, further than"):
        agree(request, "set-up", [mean("figure", [9.0, 10.0, 11.0] * 20, 12.0)])


def test_a_row_with_a_wide_bound_fails_although_it_agrees(request: pytest.FixtureRequest) -> None:
    row = mean("figure", [0.0, 20.0] * 20, 10.0)
    assert row.holds
    with pytest.raises(
        AssertionError, match=r"^set-up: figure is too weak to tell: the bound of 6.4 over 40 trials is"
    ):
        agree(request, "set-up", [row])
    agree(request, "set-up", [mean("figure", [0.0, 20.0] * 20, 10.0, exempt="the source says about ten")])


def test_a_row_without_observations_fails(request: pytest.FixtureRequest) -> None:
    row = mean("rare", [0.0] * 50, "4e-6", least_sd=0.01)
    assert row.holds
    with pytest.raises(
        AssertionError, match=r"^set-up: rare is too weak to tell: not one event was seen in 50 trials$"
    ):
        agree(request, "set-up", [row])


@pytest.mark.parametrize(
    ("row", "weak"),
    [
        (Row("exact", 4.0, 4.0, 0.0, 1), False),
        (Row("exact", 0.0, 0.0, 0.0, 1), False),
        (Row("distance", 0.0, 0.02, 0.08, 600), False),
        (Row("distance", 0.0, 0.02, 0.3, 40), True),
        (Row("negative", -2.0, -2.1, 0.4, 40), False),
        (Row("negative", -2.0, -2.1, 0.6, 40), True),
    ],
)
def test_a_bound_is_compared_with_the_expected_value_or_with_one(row: Row, weak: bool) -> None:
    assert bool(row.weakness) == weak


def test_the_table_includes_an_exempt_row() -> None:
    found = [("source", "set-up", "figure", 10.0, 10.0, 6.0, 40, "why")]
    assert table(found)[1].split()[-1] == "holds"


def test_the_page_names_a_source_and_a_quantity_once_and_marks_a_value_that_differs() -> None:
    lines = [
        Line("Lamport 2006", "basic", "delays", "4", "4", "±0", "5", "holds"),
        Line("Lamport 2006", "basic", "rounds", "2", "2", "±0", "5", "holds"),
        Line("Lamport 2006", "fast", "delays", "2", "3", "±0", "5", "DIFFERS"),
        Line("Lamport 2006", "two clients", "collisions", "0.5", "0.51", "±0.02", "900", "holds"),
        Line("Lamport 2006", "two clients", "recoveries", "1", "1", "±0", "9", "holds"),
    ]
    page = markdown({"paxos": lines})
    assert "| [paxos](#paxos) | 4 of 5 | Lamport 2006 |" in page
    assert [line for line in page.partition("## paxos")[2].splitlines() if line and "---" not in line] == [
        "### Lamport 2006",
        "| setup | delays | rounds | trials |",
        "| basic | 4 | 2 | 5 |",
        "| fast | 3 (2 ±0) **DIFFERS** |  | 5 |",
        "| setup | quantity | result | trials |",
        "| two clients | collisions | 0.51 (0.5 ±0.02) | 900 |",
        "|  | recoveries | 1 | 9 |",
    ]


def test_the_page_has_a_section_for_each_scenario_wherever_its_test_is(tmp_path: Path) -> None:
    properties = [(PROPERTY, ("source", "set-up", "figure", 4.0, 4.0, 0.0, 1, ""))]
    files = ["tests/scenarios/raft/checks/test_fidelity.py", "tests/scenarios/messaging/test_scenario.py"]
    reporter = Mock(stats={"passed": [Mock(fspath=file, user_properties=properties) for file in files]})
    reporter.config.stash = pytest.Stash()
    reporter.config.getoption.return_value = page = tmp_path / "fidelity.md"
    pytest_terminal_summary(reporter)
    lines = page.read_text(encoding="utf-8").splitlines()
    assert [line for line in lines if line.startswith("## ")] == ["## messaging", "## raft"]
