"""Fixtures for the tests of the scenarios."""

import pytest

from engine.runtime.observers import meters
from engine.runtime.observers.meters import SERIES_POINTS


@pytest.fixture
def few_samples(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep 32 samples of each metric for the charts. Sampling does not change a run, but can take half of its time."""
    monkeypatch.setattr(meters, "SERIES_POINTS", 32)


@pytest.fixture
def all_samples(few_samples: None, monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep the usual number of samples for a test of a chart, in a module that uses `few_samples`."""
    monkeypatch.setattr(meters, "SERIES_POINTS", SERIES_POINTS)
