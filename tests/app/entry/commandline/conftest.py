"""Fixtures for tests of the command line."""

import sys
from types import ModuleType
from typing import Any

import pytest


@pytest.fixture
def screen(monkeypatch: pytest.MonkeyPatch) -> list[tuple[Any, ...]]:
    """Fake a terminal and replace the application with a stub. Return the list of its calls."""
    calls: list[tuple[Any, ...]] = []
    application = ModuleType("app.ui.application")
    application.run_app = lambda *args: calls.append(args) or 0  # type: ignore[attr-defined]
    monkeypatch.setitem(sys.modules, "app.ui.application", application)
    monkeypatch.setattr("app.entry.commandline.screen.has_terminal", lambda: True)
    monkeypatch.setenv("TERM", "xterm-256color")
    return calls
