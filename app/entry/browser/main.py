"""The functions that the web worker calls."""

import asyncio
import gc
import json
import os
from collections.abc import Callable
from functools import partial
from pathlib import Path

import msgspec

from app.base.storage.state import state_directory
from app.entry.browser.host import AnyEvent, Host
from app.entry.browser.loop import BlockingLoop, SteppedLoop
from app.entry.browser.primitives import NoblePrimitives
from app.entry.commandline import cli
from app.program import GC_THRESHOLDS
from engine.protocols.primitives import use_primitives
from scenarios.inputs.access import VisitorFiles, restrict_to

SCENARIO_INDEX = Path("/swarmscope/site-scenarios.json")
"""Maps the name of each of the site's own scenarios to its file in the home folder."""
EXERCISE_INDEX = SCENARIO_INDEX.with_name("site-exercises.json")


def set_up(call_primitive: Callable[..., str | None]) -> None:
    """Prepare the interpreter to run Swarmscope."""
    gc.set_threshold(*GC_THRESHOLDS)
    use_primitives(NoblePrimitives(call_primitive))
    asyncio._set_running_loop(None)  # Pyodide's loop counts as running at all times.
    asyncio.run = partial(asyncio.runners.run, loop_factory=BlockingLoop)
    for folder in (state_directory(), Path(os.environ["TMPDIR"])):
        folder.mkdir(parents=True, exist_ok=True)
    files = tuple(site_scenarios().values())
    restrict_to(VisitorFiles(Path.home(), frozenset([Path(file).resolve() for file in files]), files))


def site_scenarios() -> dict[str, str]:
    """Return the files of the site's own scenarios, by name."""
    return msgspec.json.decode(SCENARIO_INDEX.read_bytes(), type=dict[str, str])


def site_exercises() -> list[str]:
    """Return the site's exercise files, which are in the home folder."""
    return msgspec.json.decode(EXERCISE_INDEX.read_bytes(), type=list[str])


def run_command(arguments_json: str) -> int:
    """Run the command line, and return its exit status."""
    return cli.main(json.loads(arguments_json))


class BrowserTab:
    """The running application. The worker calls `step` when it is due, and after each `receive`."""

    def __init__(self, host: Host, address: str, columns: int, rows: int) -> None:
        from app.entry.browser.application import BrowserApp

        self._host = host
        self._decoder = msgspec.json.Decoder(AnyEvent)
        self.loop = SteppedLoop()
        self.app = BrowserApp(host, address, site_scenarios(), site_exercises())
        self._task = self.loop.create_task(self._run((columns, rows)))

    async def _run(self, size: tuple[int, int]) -> None:
        app = self.app
        try:
            await app.run_async(size=size)
        except Exception as error:
            app.errors.add(error)
        self._host.exit("\n".join(filter(None, [*app.exit_messages, app.errors.format()])))

    def step(self) -> float:
        """Run the application for a moment, and return the seconds until the next step is due."""
        return self.loop.step()

    def receive(self, event_json: str) -> None:
        self.app.page_events.put_nowait(self._decoder.decode(event_json))
