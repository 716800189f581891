"""The reverse proxy of `swarmscope watch http`."""

import asyncio
from collections.abc import Collection

import aiohttp
from aiohttp import web

from app.base.config.watch_limits import DEFAULT_BODY_CHARS, MAX_MESSAGE_BYTES
from app.base.reports.plaintext import print_error
from app.runs.real_programs.realtime.run import RealTimeRun
from app.runs.real_programs.watch.listener import MAX_HEADER_BYTES, Listener, Refusal
from app.runs.real_programs.watch.proxy.bodies import read_up_to_limit
from app.runs.real_programs.watch.proxy.exchange import Exchange, ProxyContext
from app.runs.real_programs.watch.proxy.gateway import Gateway
from app.runs.real_programs.watch.proxy.oauth.endpoints import OAuthEndpoints
from app.runs.real_programs.watch.proxy.oauth.resource import ProtectedResource
from app.runs.real_programs.watch.proxy.oauth.servers import AuthorizationServers
from app.runs.real_programs.watch.proxy.streams import StreamTable
from app.runs.real_programs.watch.proxy.upstream import Upstream
from app.runs.real_programs.watch.redaction import Redactor
from engine.base.errors import SwarmscopeError

CONNECT_TIMEOUT_S = 30.0
KEEPALIVE_S = 1.0  # below that of common servers, so that a request is not sent on a connection that is closing


class ReverseProxy(Gateway):
    """Listens on `host` and `port`, and passes requests to `upstream`, and logins to its authorization server.

    Raise SwarmscopeError if one of `authorization_servers` cannot be used.
    """

    def __init__(
        self,
        upstream: Upstream,
        redactor: Redactor,
        port: int,
        host: str,
        allowed_origins: Collection[str] = (),
        authorization_servers: Collection[str] = (),
        *,
        body_limit: int = DEFAULT_BODY_CHARS,
    ) -> None:
        super().__init__(redactor, body_limit=body_limit)
        self.listener = Listener(self._handle, port, host, allowed_origins, self._report_refusal)
        self._upstream = upstream
        self._session: aiohttp.ClientSession | None = None
        self._servers = AuthorizationServers(upstream, authorization_servers, host)
        self._context: ProxyContext
        self._oauth: OAuthEndpoints
        self._background: set[asyncio.Task[None]] = set()

    async def open(self, run: RealTimeRun) -> None:
        await super().open(run)
        if self._upstream.is_at(self.listener.url):
            raise SwarmscopeError("--port is the upstream's own port; choose another one for the proxy")
        self._session = aiohttp.ClientSession(
            connector=aiohttp.TCPConnector(limit=0, keepalive_timeout=KEEPALIVE_S),
            timeout=aiohttp.ClientTimeout(total=None, sock_connect=CONNECT_TIMEOUT_S),
            cookie_jar=aiohttp.DummyCookieJar(),
            skip_auto_headers=("Accept", "Content-Type", "User-Agent"),
            auto_decompress=False,
            max_line_size=MAX_HEADER_BYTES,
            max_field_size=MAX_HEADER_BYTES,
        )
        resource = ProtectedResource(self._upstream, self._servers, self.advise)
        self._context = ProxyContext(self, self._session, self._upstream, resource, StreamTable(), self._background)
        self._oauth = OAuthEndpoints(self, self._session, self._servers, resource)
        await self.listener.open()
        url = self.observer.redactor.url(self.listener.url + self._upstream.path)
        self.notify(f"Listening on {url}")
        if run.is_headless:
            print_error(f"listening on {url}; press Ctrl+C to stop")

    async def close(self) -> None:
        await self.listener.close()
        await super().close()
        for task in self._background:
            task.cancel()
        await asyncio.gather(*self._background, return_exceptions=True)
        if self._session is not None:
            await self._session.close()

    def _report_refusal(self, request: web.BaseRequest, refusal: Refusal) -> None:
        self.notify(f"The proxy refused a request: {refusal}")

    async def _handle(self, request: web.BaseRequest) -> web.StreamResponse:
        if request.method == "CONNECT" or not request.raw_path.startswith("/"):
            return web.Response(status=400, text="Swarmscope is a reverse proxy; use its address as the server's.\n")
        is_too_large = (request.content_length or 0) > MAX_MESSAGE_BYTES
        if not is_too_large and request.headers.get("Expect", "").lower() == "100-continue" and request.transport:
            request.transport.write(b"HTTP/1.1 100 Continue\r\n\r\n")
        body = b"" if is_too_large else await read_up_to_limit(request.content)
        if is_too_large or len(body) > MAX_MESSAGE_BYTES:
            reason = f"a request of more than {MAX_MESSAGE_BYTES // 1_000_000} MB, which is the limit"
            self.notify(f"The proxy refused {reason}")
            return web.Response(status=413, text=f"Swarmscope refused {reason}.\n")
        if self._oauth.serves(request):
            return await self._oauth.serve(request, body)
        return await Exchange(self._context, request, body).serve()
