"""Passes one HTTP request to the upstream server, and its response back."""

import asyncio
import json
import re
from collections.abc import Mapping
from contextlib import suppress
from functools import cached_property
from http import HTTPStatus
from typing import Any, NamedTuple

import aiohttp
from aiohttp import web
from yarl import URL

from app.base.config.watch_limits import MAX_MESSAGE_BYTES
from app.runs.real_programs.watch.proxy.blind_spots import bypassing_card, unreachable_card
from app.runs.real_programs.watch.proxy.bodies import describe_unread, parse_body, read_up_to_limit
from app.runs.real_programs.watch.proxy.connections import explain_failure, forward_proxy_for
from app.runs.real_programs.watch.proxy.event_stream import EventStream, is_open_ended
from app.runs.real_programs.watch.proxy.gateway import Gateway
from app.runs.real_programs.watch.proxy.oauth.resource import ProtectedResource
from app.runs.real_programs.watch.proxy.observer import Observed
from app.runs.real_programs.watch.proxy.parsing import Parsed
from app.runs.real_programs.watch.proxy.streams import StreamTable
from app.runs.real_programs.watch.proxy.upstream import ANY_ADDRESS, Upstream, host_of
from engine.protocols.wire import is_json_rpc, unbatch
from engine.protocols.wire.a2a import GET_AGENT_CARD
from engine.protocols.wire.fields import as_object, as_text
from scenarios.real_programs.proxy.failures import Failure

# RFC 9110, section 7.6.1
HOP_BY_HOP = frozenset(
    ("connection", "keep-alive", "proxy-authorization", "proxy-connection", "te", "transfer-encoding", "upgrade")
)
RECOMPUTED = frozenset(("host", "content-length", "accept-encoding", "expect"))
CARD_OPERATIONS = (GET_AGENT_CARD, "GetExtendedAgentCard")
UNHEARD_TIMEOUT_S = 300.0  # for a request whose response nobody waits for
UPSTREAM_ERRORS = (aiohttp.ClientError, OSError)


class ProxyContext(NamedTuple):
    """The objects that the exchanges of one proxy share."""

    gateway: Gateway
    session: aiohttp.ClientSession
    upstream: Upstream
    resource: ProtectedResource
    streams: StreamTable
    background: set[asyncio.Task[None]]
    """The tasks that send duplicates, and delayed requests whose client has left."""


class Exchange:
    """Serves one request. If the client disconnects, `serve` is cancelled and the upstream is closed.

    A dropped request or response leaves the connection open, because the client would notice a closed one.
    """

    def __init__(self, context: ProxyContext, request: web.BaseRequest, body: bytes) -> None:
        self._gateway = context.gateway
        self._observer = context.gateway.observer
        self._session = context.session
        self._upstream = context.upstream
        self._resource = context.resource
        self._streams = context.streams
        self._background = context.background
        self._request = request
        self._body = body
        self._mcp_session = request.headers.get("Mcp-Session-Id") or self._streams.session_at(request.raw_path)
        self._first_delivery: asyncio.Future[Failure | None] = asyncio.get_running_loop().create_future()
        self._stream: web.StreamResponse | None = None  # once its headers have been sent
        self._events: EventStream | None = None
        self._is_answered = False
        self._is_recorded = False

    async def serve(self) -> web.StreamResponse:
        if self._gateway.is_transparent:
            self._deliver_request(None)
            asyncio.get_running_loop().call_later(0, self._record_request)  # while the server works
        else:
            self._offer_request()
        try:
            if failure := await self._first_delivery:
                self._observer.requests.close(self._call.message.number)
                return _error_response(self._call, failure)
            async with self._send() as response:
                self._record_request()
                return await self._pass_response(response)
        except UPSTREAM_ERRORS as error:
            return self._pass_failure(error)
        except asyncio.CancelledError:
            self._report_close("before closing the connection")
            raise

    # The request

    @cached_property
    def _calls(self) -> list[Observed]:
        """The messages in the request. Only a JSON-RPC batch has several."""
        request = self._request
        return [
            self._observer.http_request(
                request.method, request.raw_path, request.headers.items(), one, self._mcp_session
            )
            for one in _unbatch_json_rpc(parse_body(self._body, request.headers).value)
        ]

    @property
    def _call(self) -> Observed:
        return self._calls[0]

    def _offer_request(self) -> None:
        if len(self._calls) > 1:  # a fault would have to rewrite the batch
            self._record_request()
            self._deliver_request(None)
        else:
            self._is_recorded = True
            self._gateway.offer(self._call, len(self._body), self._deliver_request)

    def _record_request(self) -> None:
        """Record a request that has been forwarded, unless that is done already."""
        if not self._is_recorded:
            self._is_recorded = True
            for call in self._calls:
                self._gateway.record(call)

    def _deliver_request(self, failure: Failure | None) -> None:
        if not self._first_delivery.done():
            self._first_delivery.set_result(failure)
        elif failure is None:
            task = asyncio.create_task(self._send_unheard())
            self._background.add(task)
            task.add_done_callback(self._background.discard)

    def _send(self) -> Any:
        request = self._request
        headers = _end_to_end(request.headers, RECOMPUTED)
        headers.append(("Accept-Encoding", "identity"))  # a compressed stream cannot be split into events
        if self._upstream.authorization and "Authorization" not in request.headers:
            headers.append(("Authorization", self._upstream.authorization))
        path, _, query = request.raw_path.partition("?")
        url = URL(self._upstream.url_for(path, query), encoded=True)
        return self._session.request(
            request.method,
            url,
            headers=headers,
            data=self._body or None,
            allow_redirects=False,
            proxy=forward_proxy_for(self._upstream.origin),
        )

    async def _send_unheard(self) -> None:
        """Send the request and discard the response. Closing the connection early would cancel the work."""
        await asyncio.sleep(0)  # the original goes first
        with suppress(*UPSTREAM_ERRORS):
            async with asyncio.timeout(UNHEARD_TIMEOUT_S), self._send() as response:
                async for _ in response.content.iter_any():
                    pass

    # The response

    async def _pass_response(self, response: aiohttp.ClientResponse) -> web.StreamResponse:
        if response.status == 401:
            self._resource.explain_refusal(self._request.path, self._request.headers, self._own_origin)
        is_compressed = response.headers.get("Content-Encoding", "identity") != "identity"
        if response.content_type == "text/event-stream" and response.status == 200 and not is_compressed:
            return await self._pass_events(response)
        is_metadata = self._request.method == "GET" and self._resource.is_metadata(self._request.path)
        length = response.content_length
        is_bounded = ("json" in response.content_type or is_metadata) if length is None else length <= MAX_MESSAGE_BYTES
        is_read = is_bounded and self._request.method != "HEAD"
        body = await read_up_to_limit(response.content) if is_read else b""
        is_whole = is_read and len(body) <= MAX_MESSAGE_BYTES
        is_card = self._call.summary.operation in CARD_OPERATIONS
        if is_whole and not (is_card or is_metadata) and self._gateway.is_transparent:
            return await self._pass_and_record(response, body)
        parsed = parse_body(body, response.headers) if is_whole else Parsed(describe_unread(response))
        if error := await self._offer_response(response, parsed, len(body)):
            return error
        if not is_whole:
            return await self._pass_bytes(response, body)
        headers = self._response_headers(response, without="content-length")
        rewrite = self._rewritten_card if is_card else self._rewritten_metadata
        if (is_card or is_metadata) and (rewritten := rewrite(parsed.value)):
            body, headers = rewritten, [header for header in headers if header[0].lower() != "content-encoding"]
        return web.Response(status=response.status, reason=response.reason, headers=headers, body=body)

    async def _pass_and_record(self, response: aiohttp.ClientResponse, body: bytes) -> web.Response:
        """Send a response to which no fault can apply, and decode it afterwards."""
        headers = self._response_headers(response, without="content-length")
        passed = web.Response(status=response.status, reason=response.reason, headers=headers, body=body)
        try:
            with suppress(ConnectionError):  # the client has left
                await passed.prepare(self._request)
                await passed.write_eof()
        finally:
            self._record_replies(response, self._replies_in(response, parse_body(body, response.headers)))
        return passed

    async def _offer_response(self, response: aiohttp.ClientResponse, body: Parsed, size: int) -> web.Response | None:
        """Wait until the response is delivered. Return the error that replaces it, if there is one."""
        replies = self._replies_in(response, body)
        if len(replies) != 1 or _is_redirect(response):
            self._record_replies(response, replies)
            return None
        async for failure in self._gateway.offer(replies[0], size).deliveries():
            self._is_answered = True
            return _error_response(self._call, failure) if failure else None
        await _keep_open()
        return None

    def _record_replies(self, response: aiohttp.ClientResponse, replies: list[Observed]) -> None:
        """Record the messages of a response to which no fault applies."""
        if len(replies) != 1:  # a single reply holds the status and the headers itself
            self._record_headers(response)
        for reply in replies:
            self._gateway.record(reply)

    def _record_headers(self, response: aiohttp.ClientResponse) -> None:
        headers = self._observer.response_headers(response.status, response.headers.items(), self._call)
        if not self._call.message.is_reply:
            self._gateway.report_response(self._call, headers)

    def _replies_in(self, response: aiohttp.ClientResponse, body: Parsed) -> list[Observed]:
        """Return the messages in a response with this `body`."""
        value = body.value
        is_receipt = response.status == 202 and value is None and self._call.summary.id is not None
        is_unasked = self._call.summary.kind == "notification" and is_json_rpc(value)
        if response.status < 400 and (is_receipt or self._call.summary.kind != "request") and not is_unasked:
            return []  # any reply comes on another stream
        if len(batch := _unbatch_json_rpc(value)) > 1:
            replies = [self._observer.message("server", item, self._mcp_session, self._call) for item in batch]
            return [reply.with_flaw(body.flaw) for reply in replies]
        reply = self._observer.http_response(response.status, response.headers.items(), batch[0], self._call)
        if _is_redirect(response) and response.status != HTTPStatus.SEE_OTHER:  # which names the result of the work
            return [self._observer.redirect(reply)]
        is_known_call = self._call.summary.protocol != "unknown" or self._call.summary.id is not None
        claims_json = "json" in response.content_type or not isinstance(value, str)
        return [reply.with_flaw(body.flaw) if is_known_call and claims_json and response.status < 300 else reply]

    def _response_headers(self, response: aiohttp.ClientResponse, without: str = "") -> list[tuple[str, str]]:
        headers = _end_to_end(response.headers, frozenset((without,)))
        return [(name, self._rewritten_header(name.lower(), value)) for name, value in headers]

    def _rewritten_header(self, name: str, value: str) -> str:
        """Return the value of a response header with the proxy's address in place of the upstream's."""
        if name in ("location", "content-location"):
            return self._through_proxy(value)
        if name == "link":
            return re.sub(r"(?<=<)[^<>]*(?=>)", lambda url: self._through_proxy(url[0]), value)
        return self._resource.rewrite_challenge(value, self._own_origin) if name == "www-authenticate" else value

    def _through_proxy(self, url: str) -> str:
        return self._upstream.through_proxy(url, self._own_origin)

    @property
    def _own_origin(self) -> str:
        return f"http://{self._request.host}"

    def _rewritten_card(self, value: Any) -> bytes:
        """Return the agent card in `value` with the proxy's address, or nothing if it needs no change."""
        card = as_object(as_object(value).get("result", value))
        original = json.dumps(value)
        addresses = self._upstream.rewrite_card(card, self._own_origin)
        for url in addresses.bypassing:
            self._gateway.report_blind_spot(bypassing_card(self._shown(url)))
        for url in addresses.replaced:
            if host_of(url) in ANY_ADDRESS:
                self._gateway.report_blind_spot(unreachable_card(self._shown(url)))
        if (rewritten := json.dumps(value)) == original:
            return b""
        if card.get("signatures"):
            self._gateway.notify("The agent card now names the proxy, so its signature is no longer valid")
        return rewritten.encode()

    def _shown(self, url: str) -> str:
        return as_text(self._observer.redactor.text(self._observer.redactor.url(url)))

    def _rewritten_metadata(self, value: Any) -> bytes:
        """Return the OAuth metadata in `value` with the proxy's address, or nothing if it needs no change."""
        rewritten = self._resource.rewrite_metadata(as_object(value), self._own_origin)
        return json.dumps(rewritten).encode() if rewritten != as_object(value) else b""

    async def _start_stream(self, response: aiohttp.ClientResponse, without: str = "") -> web.StreamResponse:
        headers = self._response_headers(response, without)
        self._stream = web.StreamResponse(status=response.status, reason=response.reason, headers=headers)
        await self._stream.prepare(self._request)
        return self._stream

    async def _pass_bytes(self, response: aiohttp.ClientResponse, start: bytes) -> web.StreamResponse:
        """Pass on a body that is not decoded."""
        stream = await self._start_stream(response)
        await stream.write(start)
        async for chunk in response.content.iter_any():
            await stream.write(chunk)
        return stream

    def _pass_failure(self, error: Exception) -> web.StreamResponse:
        """Tell the client that the connection to the upstream failed."""
        reason, advice = explain_failure(error, "the upstream server")
        if advice:
            self._gateway.advise(advice)
        self._report_close(f"because {reason}")
        if self._stream is None:
            text = f"Swarmscope got no response, because {reason}.\n"
            return web.Response(status=502, text=f"{text}{advice}.\n" if advice else text)
        if self._request.transport is not None:
            self._request.transport.close()  # without the last chunk, so that the client sees the failure too
        return self._stream

    async def _pass_events(self, response: aiohttp.ClientResponse) -> web.StreamResponse:
        if is_open_ended(self._call) and (error := await self._offer_response(response, Parsed(None), 0)):
            return error
        last_event_id = self._request.headers.get("Last-Event-ID", "")
        events = self._events = EventStream(
            self._gateway, self._streams, self._call, self._mcp_session, last_event_id, self._through_proxy
        )
        stream = await self._start_stream(response, without="content-length")
        if not is_open_ended(self._call):
            self._record_headers(response)
        await events.forward(response.content, stream)
        if events.is_reply_missing:
            await _keep_open()
        self._report_close("before the server closed it", is_stream=True)
        return stream

    def _report_close(self, reason: str, *, is_stream: bool = False) -> None:
        self._record_request()
        if self._events is not None:
            self._events.report_close(reason, is_stream=is_stream)
        elif not self._is_answered and self._call.summary.kind == "request":
            self._gateway.report_close(self._call, reason, is_stream=is_stream)


def _unbatch_json_rpc(value: Any) -> list[Any]:
    """Return the messages of a JSON-RPC batch, or a list of `value` alone. Any other array is one message."""
    items = unbatch(value)
    return items if all("jsonrpc" in as_object(item) for item in items) else [value]


def _end_to_end(headers: Mapping[str, str], without: frozenset[str]) -> list[tuple[str, str]]:
    named = {name.strip() for name in headers.get("Connection", "").lower().split(",")}
    excluded = HOP_BY_HOP | without | named
    return [(name, value) for name, value in headers.items() if name.lower() not in excluded]


def _is_redirect(response: aiohttp.ClientResponse) -> bool:
    return 300 <= response.status < 400 and "Location" in response.headers


def _error_response(call: Observed, failure: Failure) -> web.Response:
    status = failure.http_status(is_json_rpc=call.summary.kind == "request" and call.summary.id is not None)
    return web.Response(status=status, body=call.injected_error(failure), headers=failure.http_headers)


async def _keep_open() -> None:
    """Keep the connection open until the client closes it."""
    await asyncio.Event().wait()
