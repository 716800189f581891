"""Serves a headless real-time run."""

import asyncio

from app.base.system.interrupts import handle_termination_signals
from app.runs.real_programs.realtime.run import RealTimeRun


def serve_headless(run: RealTimeRun) -> int:
    """Serve `run` until it ends. Return the number of the signal that ended it, or 0. The caller checks `run.error`."""
    received: list[int] = []

    def end_by_signal(number: int) -> None:
        received.append(number)
        run.finish()

    async def serve() -> None:
        handle_termination_signals(end_by_signal)
        await run.serve()

    asyncio.run(serve())
    return received[0] if received else 0
