"""An HTTP server for programs on this machine. It refuses requests that a web page could have made."""

import asyncio
import ipaddress
import logging
from collections.abc import Awaitable, Callable, Collection
from functools import lru_cache
from typing import NamedTuple
from urllib.parse import urlsplit

from aiohttp import web

from app.base.system.platforms import describe_socket_error
from engine.base.errors import SwarmscopeError

LOOPBACK = "127.0.0.1"
MAX_HEADER_BYTES = 64_000  # some bearer tokens exceed aiohttp's default
SHUTDOWN_TIMEOUT_S = 0.1  # open streams would otherwise delay the exit

Handler = Callable[[web.BaseRequest], Awaitable[web.StreamResponse]]

# aiohttp logs malformed requests with their content, which may hold credentials and would disturb the screen.
_SILENT_LOGGER = logging.Logger("swarmscope.watch", logging.CRITICAL + 1)


class Refusal(NamedTuple):
    """Why a request is refused. It never quotes the request."""

    reason: str
    remedy: str

    def __str__(self) -> str:
        return f"{self.reason}. {self.remedy}"


_OTHER_ORIGIN = Refusal("its Origin is not this machine", "Add --allow-origin to accept it")
_OTHER_HOST = Refusal("its Host is not a loopback address", "Connect to localhost or 127.0.0.1, or give --host")


class Listener:
    """Passes each accepted request to `handler`, which is cancelled if its client disconnects.

    The handler reads `request.content` itself, and so applies its own size limit. Bodies are not decompressed.
    `on_refusal` is told of each other request.
    """

    def __init__(
        self,
        handler: Handler,
        port: int,
        host: str = LOOPBACK,
        allowed_origins: Collection[str] = (),
        on_refusal: Callable[[web.BaseRequest, Refusal], None] = lambda request, refusal: None,
    ) -> None:
        self.host = host
        self.port = port
        """After `open`, the real port, even if 0 was requested."""
        self._handler = handler
        self._on_refusal = on_refusal
        self._allowed_origins = {origin.rstrip("/").lower() for origin in allowed_origins}
        self._runner: web.ServerRunner | None = None

    @property
    def url(self) -> str:
        return f"http://[{self.host}]:{self.port}" if ":" in self.host else f"http://{self.host}:{self.port}"

    async def open(self) -> None:
        """Start listening. Raise SwarmscopeError if the address is not available."""
        server = web.Server(
            self._handle,
            handler_cancellation=True,
            auto_decompress=False,
            access_log=None,
            logger=_SILENT_LOGGER,
            max_line_size=MAX_HEADER_BYTES,
            max_field_size=MAX_HEADER_BYTES,
            loop=asyncio.get_running_loop(),
        )
        self._runner = web.ServerRunner(server, shutdown_timeout=SHUTDOWN_TIMEOUT_S)
        await self._runner.setup()
        try:
            await web.TCPSite(self._runner, self.host, self.port).start()
        except OSError as error:
            reason = describe_socket_error(error)
            raise SwarmscopeError(f"cannot listen on {self.url}: {reason}; choose another --port or --host") from None
        self.port = self._runner.addresses[0][1]

    async def close(self) -> None:
        """Stop listening, and cancel the requests in progress."""
        if self._runner is not None:
            runner, self._runner = self._runner, None
            await runner.cleanup()

    async def _handle(self, request: web.BaseRequest) -> web.StreamResponse:
        if refusal := self._refusal(request):
            self._on_refusal(request, refusal)
            return web.Response(status=403, text=f"Swarmscope refused this request: {refusal}.\n")
        return await self._handler(request)

    def _refusal(self, request: web.BaseRequest) -> Refusal | None:
        """Return why `request` is refused, if it is."""
        for origin in request.headers.getall("Origin", ()):
            if origin.lower() not in self._allowed_origins and not is_loopback(_host_of(origin)):
                return _OTHER_ORIGIN
        # After DNS rebinding, a page's own GET requests have no Origin, but they carry the page's host name.
        if is_loopback(self.host) and not is_loopback(_host_of("//" + request.headers.get("Host", ""))):
            return _OTHER_HOST
        return None


@lru_cache(maxsize=64)
def is_loopback(host: str) -> bool:
    """Return whether `host` is `localhost` or a loopback address. Names are not resolved."""
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host.lower() == "localhost"


@lru_cache(maxsize=64)
def _host_of(url: str) -> str:
    try:
        return urlsplit(url).hostname or ""
    except ValueError:
        return ""
