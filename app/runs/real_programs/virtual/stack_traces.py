"""Finds the user's own line in a stack trace of Python or Node.js."""

import re
from pathlib import Path
from urllib.parse import unquote

from engine.base.printable import clean

_GUEST = str(Path(__file__).with_name("guest"))
_PYTHON_FRAME = re.compile(r'^  File "(/.*)", line (\d+) in ', re.MULTILINE)
_NODEJS_FRAME = re.compile(r"^ +at (?:.*? \(|async )?(file://)?(/.*?)(?:\?.*)?:(\d+):\d+\)?$", re.MULTILINE)
_LIBRARY = re.compile(r"/(lib(64)?/python3[^/]*|site-packages|dist-packages|node_modules)/")
_TYPESCRIPT = (".ts", ".mts", ".cts", ".tsx")
_INTERRUPTED = "KEYBOARD_INTERRUPT"  # This trace of Node.js ignores source maps, so its lines may be wrong.
_WAITING_THREAD = " in await_turn"


def locate(trace: str) -> str:
    """Return ` at FILE:LINE` for the innermost frame outside libraries, or else inside one, or an empty string.

    `trace` has the innermost frame first, and an empty line between threads.
    """
    running = "\n".join(thread for thread in trace.split("\n\n") if _WAITING_THREAD not in thread)
    frames = _PYTHON_FRAME.findall(running)
    frames += [(unquote(path) if scheme else path, line) for scheme, path, line in _NODEJS_FRAME.findall(running)]
    compiled = _TYPESCRIPT if _INTERRUPTED in trace else ()
    places = [
        f" in {path}" if path.endswith(compiled) else f" at {path}:{line}"
        for path, line in frames
        if not path.startswith(_GUEST)
    ]
    return clean(min(places, key=lambda place: bool(_LIBRARY.search(place)), default=""))
