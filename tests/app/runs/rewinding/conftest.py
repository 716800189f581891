import pytest

from scenarios.gossip.scenario import Gossip
from tests.support.commentary import set_stories


@pytest.fixture(autouse=True)
def without_stories(monkeypatch):
    """Leave out the stops, which a seek to a key event visits too. tests/scenarios/test_stories.py covers them."""
    set_stories(monkeypatch, Gossip, None)
