"""Turns a copy of the fork server into Node.js, which cannot be forked itself."""

from __future__ import annotations

import os
from typing import NoReturn

from app.runs.real_programs.virtual.guest.server import RunNode


def prepare(command: list[str]) -> RunNode:
    """Return the function that runs `command`."""

    def run_node() -> NoReturn:
        os.execv(command[0], command)

    return run_node
