"""The server's side of one visitor: a private folder, and a process group that runs the application."""

import asyncio
import os
import pickle
import signal
import site
import sys
from asyncio.subprocess import PIPE
from contextlib import suppress
from pathlib import Path

from aiohttp import web
from textual_serve.app_service import AppService
from textual_serve.download_manager import DownloadManager

from app.base.storage.files import replace_file
from app.base.storage.temporary import temporary_folder
from app.base.system import sandbox
from app.entry.serve.offer import DOWNLOADS_FOLDER, OFFER_FILE, Offer
from app.program import VISITOR_VARIABLE
from engine.base.module_names import IMPORT_ROOT, PREFIX
from scenarios.inputs.access import VisitorFiles

INHERITED_VARIABLES = ("DYLD_LIBRARY_PATH", "LD_LIBRARY_PATH", "PYTHONHOME", "PYTHONPYCACHEPREFIX", "TZ")
"""The rest of the server's environment may hold secrets, and is not passed on."""


class VisitorProcess(AppService):
    """textual-serve's relay between a WebSocket and an application, with a confined process in place of its shell."""

    def __init__(self, offer: Offer, websocket: web.WebSocketResponse) -> None:
        super().__init__(
            "",
            write_bytes=websocket.send_bytes,
            write_str=websocket.send_str,
            close=self._close_websocket,
            download_manager=DownloadManager(),
        )
        self.websocket = websocket
        self._offer = offer
        self._temporary = temporary_folder()
        self._folder = Path(self._temporary.name).resolve()
        self._relay: asyncio.Task[None] | None = None

    @property
    def stdin(self) -> asyncio.StreamWriter:
        """The standard input of the application, once it has started."""
        assert self._process is not None and self._process.stdin is not None
        return self._process.stdin

    def find_download(self, key: str) -> Path | None:
        """Return the file that this visitor's application has offered under the hexadecimal `key`."""
        return next((self._folder / DOWNLOADS_FOLDER / key).glob("*"), None)

    async def start(self, width: int, height: int) -> None:
        """Start the application in the private folder, with a terminal of this size."""
        replace_file(self._folder / OFFER_FILE, pickle.dumps(self._offer))
        self._process = await asyncio.create_subprocess_exec(
            *(sys.executable, "-m", f"{PREFIX}app.entry.serve.visitor", str(width), str(height)),
            stdin=PIPE,
            stdout=PIPE,
            stderr=PIPE,
            cwd=self._folder,
            env=visitor_environment(VisitorFiles(self._folder, self._offer.shared_files)),
            start_new_session=True,
        )
        self._relay = asyncio.create_task(self.run())

    async def run(self) -> None:
        """Relay the application's output, and disconnect the browser when the application exits or dies."""
        await super().run()
        await self._close_websocket()

    async def stop(self) -> None:
        """Kill the application with its exports and searches, and remove the folder.

        Nothing outlives the folder, so a clean exit would save nothing, and a busy application could delay it.
        """
        try:
            if self._process is not None:
                with suppress(ProcessLookupError, PermissionError):  # macOS raises the latter for a group of zombies
                    os.killpg(self._process.pid, signal.SIGKILL)
                if self._relay is not None:
                    self._relay.cancel()
                    await asyncio.wait([self._relay])
                self.stdin.close()
                await self._process.communicate()
        finally:
            self._temporary.cleanup()

    async def _close_websocket(self) -> None:
        await self.websocket.close(drain=False)


def visitor_environment(files: VisitorFiles) -> dict[str, str]:
    """Return an environment that confines Swarmscope, and puts its settings, state and cache in the private folder."""
    import_path = [Path(entry).resolve() for entry in os.environ.get("PYTHONPATH", "").split(os.pathsep) if entry]
    return {
        **{name: os.environ[name] for name in INHERITED_VARIABLES if name in os.environ},
        VISITOR_VARIABLE: sandbox.encode(files),
        "HOME": str(files.folder / ".home"),
        "TMPDIR": str(files.folder),
        "PYTHONPATH": os.pathsep.join(map(str, [IMPORT_ROOT, *import_path])),
        "PYTHONUSERBASE": site.getuserbase(),  # `pip install --user` depends on the real home directory
        "PYTHONSAFEPATH": "1",  # never import from the working directory, where a visitor chooses file names
        "PYTHONDONTWRITEBYTECODE": "1",
        "PYTHONUTF8": "1",
        "TERM": "xterm-256color",
        "COLORTERM": "truecolor",
        "TEXTUAL_COLOR_SYSTEM": "truecolor",
    }
