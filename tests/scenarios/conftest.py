"""Fixtures for the tests of the scenarios."""

import pytest

from engine.runtime.observers import meters
from engine.runtime.observers.meters import SERIES_POINTS
from tests.support.samples import FEW_SAMPLES


@pytest.fixture
def few_samples(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep few samples of each metric, in a test that looks at no chart."""
    monkeypatch.setattr(meters, "SERIES_POINTS", FEW_SAMPLES)


@pytest.fixture
def all_samples(few_samples: None, monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep the usual number of samples for a test of a chart, in a module that uses `few_samples`."""
    monkeypatch.setattr(meters, "SERIES_POINTS", SERIES_POINTS)
