"""The web server: the page, a WebSocket for each visitor, and downloads.

The page is at `/?token=TOKEN`, and everything that it uses is under `/TOKEN/`. No cookie is set, because a browser
would send it to every other port of the same host.
"""

import asyncio
import json
import os
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from pathlib import Path
from string import Template
from urllib.parse import quote

import textual_serve
from aiohttp import WSCloseCode, WSMsgType, hdrs, web
from aiohttp.typedefs import Handler

from app.base.reports.plaintext import print_error
from app.base.storage.files import FileError
from app.base.system.interrupts import handle_termination_signals
from app.entry.serve.offer import Offer
from app.entry.serve.process import VisitorProcess
from app.entry.serve.site import ServeError, Site
from app.program import EXIT_SIGNAL_BASE
from styles import FONT

PAGE = Path(__file__).with_name("page")
TERMINAL = Path(textual_serve.__file__).with_name("static")
STATIC_FILES = {
    "page.css": PAGE / "page.css",
    "page.js": PAGE / "page.js",
    "textual.js": TERMINAL / "js" / "textual.js",
    "xterm.css": TERMINAL / "css" / "xterm.css",
    "font.ttf": FONT,
}
SECURITY_HEADERS = {
    "Content-Security-Policy": (
        "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; base-uri 'self'; "
        "form-action 'none'; frame-ancestors 'none'"
    ),
    "Referrer-Policy": "no-referrer",
    "X-Content-Type-Options": "nosniff",
    "Cache-Control": "no-store",
}

DEFAULT_SIZE = (80, 24)  # columns and rows
MAX_SIZE = (500, 200)
MAX_MESSAGE_BYTES = 1_000_000
HEARTBEAT_S = 30
CLOSE_TIMEOUT_S = 2
RETRY_S = 10


class Server:
    """Serves `offer` to at most `max_visitors` browser tabs at a time."""

    def __init__(self, site: Site, offer: Offer, max_visitors: int) -> None:
        self.site = site
        self._offer = offer
        self._max_visitors = max_visitors
        self._visitors: dict[VisitorProcess, web.Request] = {}

    @asynccontextmanager
    async def listening(self) -> AsyncIterator[None]:
        """Listen during the block, then disconnect all visitors. `site` gets the real port. Raises ServeError."""
        runner = web.AppRunner(self._create_application(), access_log=None)  # a log would contain the token
        await runner.setup()
        try:
            try:
                await web.TCPSite(runner, self.site.host, self.site.port).start()
            except (OSError, UnicodeError) as error:
                raise ServeError(
                    f"cannot listen on {self.site.host}, port {self.site.port}: {_describe(error)}; "
                    "choose another --port or --host"
                ) from None
            self.site = self.site._replace(port=runner.addresses[0][1])
            yield
        finally:
            await runner.cleanup()

    def _create_application(self) -> web.Application:
        application = web.Application(middlewares=[self._authorize])
        application.router.add_get("/", self._send_page)
        application.router.add_get("/{token}/static/{name}", self._send_static_file)
        application.router.add_get("/{token}/ws", self._serve_visitor, allow_head=False)
        application.router.add_get("/{token}/download/{key:[0-9a-f]{32}}", self._send_download)
        application.on_response_prepare.append(_add_security_headers)
        application.on_shutdown.append(self._disconnect_visitors)
        return application

    @web.middleware
    async def _authorize(self, request: web.Request, handler: Handler) -> web.StreamResponse:
        if not self.site.accepts_host(request.headers.get(hdrs.HOST, "")):
            raise web.HTTPForbidden(text="This server does not answer to that host name. Start it with --public-url.")
        if not self.site.accepts_origin(request.headers.get(hdrs.ORIGIN)):
            raise web.HTTPForbidden(text="This server does not accept requests from other sites.")
        if not self.site.accepts_token(request.match_info.get("token") or request.query.get("token", "")):
            raise web.HTTPForbidden(text="The token is missing or wrong. Open the link that swarmscope serve printed.")
        return await handler(request)

    def _require_free_place(self) -> None:
        if len(self._visitors) >= self._max_visitors:
            raise web.HTTPServiceUnavailable(
                text=f"The server is full: its visitor limit is {self._max_visitors}. "
                f"This page tries again every {RETRY_S} seconds.",
                headers={"Refresh": str(RETRY_S), hdrs.RETRY_AFTER: str(RETRY_S)},
            )

    async def _send_page(self, request: web.Request) -> web.Response:
        self._require_free_place()
        page = Template((PAGE / "index.html").read_text(encoding="utf-8"))
        return web.Response(text=page.substitute(token=self.site.token), content_type="text/html")

    async def _send_static_file(self, request: web.Request) -> web.FileResponse:
        if request.match_info["name"] not in STATIC_FILES:
            raise web.HTTPNotFound
        return web.FileResponse(STATIC_FILES[request.match_info["name"]])

    async def _send_download(self, request: web.Request) -> web.FileResponse:
        """Send a download. Its key is random, and only the tab that asked for it has been told."""
        for visitor in self._visitors:
            if file := visitor.find_download(request.match_info["key"]):
                headers = {
                    "Content-Type": "application/octet-stream",
                    "Content-Disposition": f"attachment; filename*=UTF-8''{quote(file.name, safe='')}",
                }
                return web.FileResponse(file, headers=headers)
        raise web.HTTPNotFound(text="This download has expired. Save or export the run again.")

    async def _serve_visitor(self, request: web.Request) -> web.WebSocketResponse:
        """Run an application for as long as the WebSocket is open."""
        self._require_free_place()
        websocket = web.WebSocketResponse(
            timeout=CLOSE_TIMEOUT_S, heartbeat=HEARTBEAT_S, max_msg_size=MAX_MESSAGE_BYTES
        )
        try:
            visitor = VisitorProcess(self._offer, websocket)
        except FileError as error:
            print_error(str(error))
            raise web.HTTPServiceUnavailable(text="The server cannot start a session.") from None
        self._visitors[visitor] = request  # before the first await, so that simultaneous requests are counted
        try:
            await websocket.prepare(request)
            await visitor.start(*_terminal_size(request.query.get("width"), request.query.get("height")))
            await _relay_input(websocket, visitor)
        except ConnectionError:
            pass  # the tab has closed
        except OSError as error:
            print_error(f"cannot start a visitor's session: {error.strerror or error}")
        finally:
            try:
                await visitor.stop()
            finally:
                del self._visitors[visitor]
        return websocket

    async def _disconnect_visitors(self, application: web.Application) -> None:
        """Drop the connections, which ends their handlers. A closing handshake would wait for a stalled browser."""
        for request in list(self._visitors.values()):
            if request.transport is not None:
                request.transport.abort()


async def _relay_input(websocket: web.WebSocketResponse, visitor: VisitorProcess) -> None:
    """Pass the messages of textual-serve's script to the application. Any other message closes the connection."""
    async for message in websocket:
        try:
            fields = json.loads(message.data) if message.type == WSMsgType.TEXT else None
        except ValueError, RecursionError:
            fields = None
        match fields:
            case ["stdin", str(text)]:
                await visitor.send_bytes(text.encode(errors="replace"))
            case ["resize", {"width": width, "height": height}]:
                await visitor.set_terminal_size(*_terminal_size(width, height))
            case ["ping", str(stamp)]:
                await websocket.send_json(["pong", stamp])
            case ["focus"]:
                await visitor.focus()
            case ["blur"]:
                await visitor.blur()
            case _:
                await websocket.close(code=WSCloseCode.UNSUPPORTED_DATA)


def _terminal_size(width: object, height: object) -> tuple[int, int]:
    """Return the columns and rows that a browser asks for, within `MAX_SIZE`."""
    try:
        columns, rows = int(str(width)), int(str(height))
    except ValueError:
        return DEFAULT_SIZE
    return min(max(columns, 1), MAX_SIZE[0]), min(max(rows, 1), MAX_SIZE[1])


async def _add_security_headers(request: web.Request, response: web.StreamResponse) -> None:
    response.headers.update(SECURITY_HEADERS)


def _describe(error: OSError | UnicodeError) -> str:
    if isinstance(error, OSError) and error.errno is not None and error.errno > 0:  # resolver errors are negative
        return os.strerror(error.errno)
    return "unknown host"


def serve(server: Server, announce: Callable[[Site], None]) -> int:
    """Run `server` until a termination signal arrives, and return the exit status. Raises ServeError.

    `announce` is called when the server is ready.
    """

    async def run() -> int:
        signals: asyncio.Queue[int] = asyncio.Queue()
        handle_termination_signals(signals.put_nowait)
        async with server.listening():
            announce(server.site)
            return EXIT_SIGNAL_BASE + await signals.get()

    return asyncio.run(run())
