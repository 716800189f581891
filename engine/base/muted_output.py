"""Discards what one thread prints, while other threads keep printing."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, TextIO

_IS_MUTED = ContextVar("is_muted", default=False)


class _FilteredStream:
    def __init__(self, stream: TextIO) -> None:
        self._stream = stream

    def write(self, text: str) -> int:
        return len(text) if _IS_MUTED.get() else self._stream.write(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


@contextmanager
def muted_output() -> Iterator[None]:
    """Discard what the block writes to standard output and standard error.

    `redirect_stdout` would discard the output of other threads too, and for good if two of them overlap.
    """
    streams = {name: getattr(sys, name) for name in ("stdout", "stderr")}
    originals = {name: stream for name, stream in streams.items() if not isinstance(stream, _FilteredStream)}
    token = _IS_MUTED.set(True)
    for name, stream in originals.items():
        setattr(sys, name, _FilteredStream(stream))
    try:
        yield
    finally:
        _IS_MUTED.reset(token)
        for name, stream in originals.items():
            setattr(sys, name, stream)
