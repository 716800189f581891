"""The application that one visitor sees.

The server runs `python -m app.entry.serve.visitor COLUMNS ROWS` in the visitor's folder.
"""

import gc
import os
import pickle
import secrets
import shutil
import signal
import sys
from pathlib import Path
from typing import Any, BinaryIO, TextIO

from textual.driver import Driver
from textual.drivers.web_driver import WebDriver
from textual.events import Resize
from textual.message import Message
from textual.messages import InBandWindowResize

from app.base.recovery.internal_errors import describe_error
from app.base.storage.files import replace_file
from app.entry.serve.offer import DOWNLOADS_FOLDER, OFFER_FILE, Offer
from app.program import GC_THRESHOLDS
from app.ui.application import SwarmscopeApp
from engine.base.printable import clean
from scenarios.inputs.access import is_visitor

KEPT_DOWNLOADS = 10


class VisitorDriver(WebDriver):
    """Textual's driver for textual-serve, with downloads that the server reads from the visitor's folder."""

    def deliver_binary(self, binary: BinaryIO | TextIO, *, save_path: Path, **_: Any) -> None:
        """Store a download and make the browser fetch it. Raises FileError.

        Textual would stream it through standard output from a second thread, where it can interleave with a frame, and
        textual-serve would truncate it if the application is busy for a few seconds.
        """
        key = secrets.token_hex(16)
        folder = Path(DOWNLOADS_FOLDER, key)
        with binary:
            content = binary.read()
        replace_file(folder / save_path.name, content.encode() if isinstance(content, str) else content)
        for old in sorted(folder.parent.iterdir(), key=lambda path: path.stat().st_mtime_ns)[:-KEPT_DOWNLOADS]:
            shutil.rmtree(old)
        self.open_url(f"download/{key}")

    def process_message(self, message: Message) -> None:
        """Drop a size that arrives as an escape sequence. Sizes come from the server, which limits them."""
        if not isinstance(message, Resize | InBandWindowResize):
            super().process_message(message)

    def run_input_thread(self) -> None:
        """Dispatch input. If it ends because the server was killed, clean up in the server's place."""
        super().run_input_thread()
        if not self.exit_event.is_set():
            shutil.rmtree(Path.cwd(), ignore_errors=True)
            os.killpg(os.getpid(), signal.SIGKILL)


class VisitorApp(SwarmscopeApp):
    """The application in a browser."""

    def get_driver_class(self) -> type[Driver]:
        return VisitorDriver

    def record_error(self, error: BaseException, *, is_fatal: bool) -> None:
        """Pass the traceback of a new error to the server at once, because the process is killed in the end."""
        known = len(self.errors.reports)
        super().record_error(error, is_fatal=is_fatal)
        if len(self.errors.reports) > known:
            lines = describe_error(error).traceback.splitlines()
            print(*map(clean, lines), sep="\n", file=sys.__stderr__, flush=True)


def main() -> None:
    """Run the application until the visitor quits."""
    if not is_visitor():
        sys.exit("this module is internal; use swarmscope serve")
    gc.set_threshold(*GC_THRESHOLDS)
    offer: Offer = pickle.loads(Path(OFFER_FILE).read_bytes())  # written by the server, before the visitor could type
    columns, rows = map(int, sys.argv[1:])
    VisitorApp(offer.session, viewing=offer.viewing).run(size=(columns, rows))


if __name__ == "__main__":
    main()
