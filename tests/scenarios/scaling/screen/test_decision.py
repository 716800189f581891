"""The line about the autoscaler's decision keeps its result at 80 columns."""

import re

import pytest

from engine.base.duration import SECOND
from scenarios.scaling.queries import cluster
from scenarios.scaling.screen.decision import autoscaler_caption
from tests.support.told_stories import start_demo
from widgets.kit.text import clip_clauses

pytestmark = pytest.mark.integration

PANE_CELLS = 76


@pytest.mark.parametrize(
    ("seed", "script", "expected"),
    [
        (92731, "at 8s spike x5 for 10s", "limited to 8"),
        (37158, "at 4s crash w-1; at 15s restart w-1", "no change, because"),
        (19684, "at 4s slow w-1 5x", "but it keeps"),
    ],
)
def test_a_narrow_pane_shows_the_desired_size_or_why_it_stays(seed: int, script: str, expected: str) -> None:
    driver, lines = start_demo("scaling", seed, script), []
    for seconds in range(5, 40):
        driver.go_to_time(seconds * SECOND)
        line = clip_clauses(autoscaler_caption(driver.sim), PANE_CELLS)
        if "no change" in line:
            assert re.search(r"no change, (because .* (idle|busy)|close to target)", line)
        else:
            assert line.split("; ")[0].endswith(f" {cluster.desired_size(driver.sim)}")
        lines.append(line)
    assert any(expected in line for line in lines)


@pytest.mark.parametrize("seed", [1, 7])
def test_a_narrow_pane_shows_the_whole_forecast_and_its_result(seed: int) -> None:
    driver = start_demo("scaling", seed, policy="predictive")
    for seconds in range(3, 60, 2):
        driver.go_to_time(seconds * SECOND)
        formula = autoscaler_caption(driver.sim).split("; ")[0]
        assert len(formula) <= PANE_CELLS and formula.endswith(f" {cluster.desired_size(driver.sim)}")
