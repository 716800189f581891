"""Fixtures for tests in a pseudo-terminal."""

from collections.abc import Callable, Iterator
from typing import Any

import pytest

from tests.app.ui.terminal.support import Terminal


@pytest.fixture
def terminal() -> Iterator[Callable[..., Terminal]]:
    """Opens terminals, and closes them at the end."""
    opened: list[Terminal] = []

    def open_one(*arguments: str, **options: Any) -> Terminal:
        opened.append(Terminal(*arguments, **options))
        return opened[-1]

    yield open_one
    for one in opened:
        one.__exit__(None, None, None)
