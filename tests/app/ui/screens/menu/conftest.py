"""Fixtures for tests of the menu."""

import pytest

from app.ui.screens.menu.preview import Preview


@pytest.fixture
def without_previews(monkeypatch):
    """Start no preview runs, which take most of the time of a test that visits many entries."""
    monkeypatch.setattr(Preview, "play", lambda *_arguments, **_options: None)
