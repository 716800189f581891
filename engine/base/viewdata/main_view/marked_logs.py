"""Logs that mark the subject of a story. Only built-in scenarios use them."""

from __future__ import annotations

from engine.base.viewdata.main_view.replicas import Logs


class MarkedLogs(Logs, frozen=True):
    """Logs with brackets around the name of the `server` and around the `entry`, whose index has the `label`.

    The defaults mark nothing.
    """

    server: int = -1
    entry: int = 0
    label: str = ""
