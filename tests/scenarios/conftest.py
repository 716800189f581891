"""Fixtures for the tests of the scenarios."""

from collections.abc import Iterator

import pytest

from tests.support.float_sums import forbid_float_sums
from tests.support.samples import Sampling, use_sampling


@pytest.fixture(autouse=True)
def _no_float_sums() -> Iterator[None]:
    """Fail a test in which the engine or a scenario adds floats with `sum()`."""
    with forbid_float_sums():
        yield


@pytest.fixture
def few_samples(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep few samples of each metric, in a test that looks at no chart."""
    use_sampling(Sampling.FEW, monkeypatch)


@pytest.fixture
def all_samples(few_samples: None, monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep the usual number of samples for a test of a chart, in a module that uses `few_samples`."""
    use_sampling(Sampling.ALL_VALUES, monkeypatch)
