"""Serves the OAuth endpoints under the proxy's address. Of their queries and bodies, only errors are recorded."""

import json
import re
from base64 import b64decode
from collections.abc import Callable, Mapping
from typing import Any
from urllib.parse import parse_qsl, quote_plus, unquote_plus

import aiohttp
from aiohttp import web
from yarl import URL

from app.runs.real_programs.watch.proxy.bodies import parse_body, read_up_to_limit
from app.runs.real_programs.watch.proxy.connections import explain_failure, forward_proxy_for
from app.runs.real_programs.watch.proxy.gateway import Gateway
from app.runs.real_programs.watch.proxy.oauth.issuer import CALLBACK, ENDPOINTS, PREFIX, Issuer
from app.runs.real_programs.watch.proxy.oauth.resource import DPOP_ADVICE, SIGNED_ADVICE, ProtectedResource
from app.runs.real_programs.watch.proxy.oauth.servers import (
    OPENID_METADATA,
    OPTION,
    SERVER_METADATA,
    TIMEOUT,
    AuthorizationServers,
    is_secure,
    origin_of,
)
from engine.base.bounded import Recent
from engine.protocols.wire.fields import JsonObject, as_object, as_text

MAX_CLIENTS = 1_000
SECRET_PARAMETERS = (
    "code",
    "code_verifier",
    "access_token",
    "refresh_token",
    "id_token",
    "client_secret",
    "token",
    "password",
    "assertion",
    "client_assertion",
    "device_code",
    "subject_token",
)
ERROR_MEMBERS = ("error", "error_description", "error_uri")  # RFC 6749, sections 4.1.2.1 and 5.2
# Other headers, such as cookies and API keys, may be meant for the upstream.
REQUEST_HEADERS = ("accept", "authorization", "content-type", "dpop", "origin", "user-agent")
RESPONSE_HEADERS = ("cache-control", "content-type", "dpop-nonce", "pragma", "retry-after", "www-authenticate")

_ROUTE = re.compile(
    rf"(?P<metadata>{re.escape(SERVER_METADATA)}|{re.escape(OPENID_METADATA)})?"
    rf"{re.escape(PREFIX)}(?P<key>[^/]*)/?(?P<endpoint>[^/]*)"
)


class LoginError(Exception):
    """A request that the proxy cannot pass on. The message says what the user can do."""


class OAuthEndpoints:
    """Stands in for the authorization servers of `resource`."""

    def __init__(
        self,
        gateway: Gateway,
        session: aiohttp.ClientSession,
        servers: AuthorizationServers,
        resource: ProtectedResource,
    ) -> None:
        self.gateway = gateway
        self.session = session
        self.servers = servers
        self.resource = resource
        self.registered_clients: Recent[str, None] = Recent(MAX_CLIENTS)
        self._metadata: dict[Issuer, JsonObject] = {}

    def serves(self, request: web.BaseRequest) -> bool:
        """Return whether `request` is for an authorization server. It must then not reach the upstream."""
        return _ROUTE.match(request.path) is not None

    async def serve(self, request: web.BaseRequest, body: bytes) -> web.Response:
        """Answer a request for which `serves` is true. Record only its endpoint, its status and any OAuth error."""
        route = _ROUTE.match(request.path)
        assert route is not None
        endpoint = "metadata" if route["metadata"] or route["endpoint"] == ".well-known" else route["endpoint"]
        observer = self.gateway.observer
        call = observer.http_request(request.method, f"/oauth/{endpoint}", request.headers.items(), None, "")
        self.gateway.record(call)
        try:
            response = await self._answer(request, body, route["key"], endpoint)
        except LoginError as error:
            response = self._failure(str(error))
        except (aiohttp.ClientError, OSError) as error:
            advice = explain_failure(error, "the authorization server").advice
            response = self._failure(advice or "The authorization server cannot be reached. Check that it is running")
        value = _error_in(request.query) if endpoint == CALLBACK else None
        if response.status >= 400:
            value = _error_in(_json_of(response))
        self.gateway.record(observer.http_response(response.status, response.headers.items(), value, call))
        return response

    async def _answer(self, request: web.BaseRequest, body: bytes, key: str, endpoint: str) -> web.Response:
        if self.servers.refusal:
            raise LoginError(self.servers.refusal)
        issuer = await self.resource.find_issuer(self.session, key, f"http://{request.host}")
        if issuer is None or endpoint not in ("metadata", CALLBACK, *ENDPOINTS):
            return web.Response(status=404, text="Swarmscope does not know this authorization server; log in again.\n")
        if endpoint == "metadata" or issuer not in self._metadata:
            self._metadata[issuer] = await self._discover(issuer, request.headers.get("Origin", ""))
        return await _LoginStep(self, issuer, self._metadata[issuer], request).answer(endpoint, body)

    async def _discover(self, issuer: Issuer, page_origin: str) -> JsonObject:
        """Return the metadata of `issuer`, and warn of the faults in it that the proxy's copy hides."""
        metadata, allowed_origin = await self.servers.discover(self.session, issuer.url, page_origin)
        if not metadata:
            raise LoginError(f"{issuer.url} has no OAuth metadata, which the proxy needs. Connect directly")
        for warning in issuer.warnings(metadata, self.servers):
            self.gateway.advise(warning)
        if page_origin and allowed_origin not in ("*", page_origin) and page_origin != origin_of(issuer.url):
            self.gateway.advise(
                f"The metadata of {issuer.url} allows {as_text(allowed_origin) or 'no other origin'}, so a direct "
                f"login from a page at {as_text(page_origin)} fails. Allow that origin in Access-Control-Allow-Origin"
            )
        return metadata

    def _failure(self, advice: str) -> web.Response:
        self.gateway.advise(advice)
        return web.json_response({"error": "server_error", "error_description": f"Swarmscope: {advice}"}, status=502)


class _LoginStep:
    """Answers one request for the authorization server `issuer`, whose own metadata is `metadata`."""

    def __init__(self, shared: OAuthEndpoints, issuer: Issuer, metadata: JsonObject, request: web.BaseRequest) -> None:
        self._shared = shared
        self._issuer = issuer
        self._metadata = metadata
        self._request = request
        self._advise = shared.gateway.advise
        self._proxy = f"http://{request.host}"
        self._needs_callback = issuer.needs_callback(metadata)

    async def answer(self, endpoint: str, body: bytes) -> web.Response:
        """Return the response. Raise LoginError, aiohttp.ClientError or OSError."""
        if endpoint == "metadata":
            return self._present_metadata()
        if endpoint in ("authorize", CALLBACK):
            if self._request.method != "GET":
                raise LoginError("The proxy supports only logins with GET and response_mode=query. Connect directly")
            return self._authorize() if endpoint == "authorize" else self._return_to_client()
        if endpoint == "register":
            return await self._register(body)
        self._remember_secrets({"client_secret": _basic_password(self._request.headers.get("Authorization", ""))})
        if "DPoP" in self._request.headers:
            self._advise(DPOP_ADVICE)
        self._shared.resource.has_forwarded_grant |= endpoint == "token"
        return await self._forward(endpoint, self._translate(body.decode("latin-1")).encode("latin-1"))

    def _present_metadata(self) -> web.Response:
        if "signed_metadata" in self._metadata:
            self._advise(SIGNED_ADVICE)
        self._target("token")  # fails now, and not after the user has logged in
        headers = {"Cache-Control": "no-store"}
        if origin := self._request.headers.get("Origin"):  # the listener has checked it
            headers |= {"Access-Control-Allow-Origin": origin, "Access-Control-Allow-Headers": "*"}
        presented = self._issuer.presented(self._metadata, self._shared.servers, self._proxy)
        return web.json_response(presented, headers=headers)

    def _authorize(self) -> web.Response:
        """Send the browser to the real login page. Passwords and the server's cookies never pass through the proxy."""
        page = str(self._metadata.get(ENDPOINTS["authorize"]))
        if not (is_secure(page) and (page.startswith("https:") or self._shared.servers.permitted(page))):
            raise LoginError(f"The login page {as_text(page)} does not use https. Correct the server's metadata")
        query = self._request.raw_path.partition("?")[2]
        parameters = dict(parse_qsl(query))
        if self._needs_callback and (redirect_uri := parameters.get("redirect_uri")):
            self._explain_callback(redirect_uri, parameters.get("client_id", ""))
        return _redirect(f"{page}{'&' if '?' in page else '?'}{self._translate(query)}")

    def _explain_callback(self, redirect_uri: str, client_id: str) -> None:
        callback = self._issuer.callback_for(redirect_uri, self._proxy)
        if callback == redirect_uri:
            self._advise(
                "A client that checks iss can log in through the proxy only with an http redirect URI on localhost. "
                "Use one, or connect directly"
            )
        elif client_id.startswith("https://"):
            self._advise(
                f"The Client ID Metadata Document {as_text(client_id)} must list the proxy's redirect URI. "
                f"Add {as_text(callback)} to its redirect_uris, or connect directly",
                as_text(callback),
            )
        elif client_id not in self._shared.registered_clients:
            self._advise(
                f"If the login page refuses the redirect URI, register {as_text(callback)} for the client",
                as_text(callback),
            )

    def _return_to_client(self) -> web.Response:
        """Send the browser to the client. Only the true issuer becomes the proxy's, so a wrong one is still refused."""
        callback, _, query = f"{self._proxy}{self._request.raw_path}".partition("?")
        if (redirect_uri := self._issuer.redirect_uri_in(callback, self._proxy)) == callback:
            return web.Response(status=400, text="Swarmscope redirects only to clients on this machine.\n")
        self._remember_secrets(dict(parse_qsl(query)))
        real, presented = str(self._metadata.get("issuer")), self._issuer.at(self._proxy)
        swapped = {real: presented, presented: real}
        return _redirect(f"{redirect_uri}?{_change_form(query, {'iss': lambda iss: swapped.get(iss, iss)})}")

    async def _register(self, body: bytes) -> web.Response:
        if self._needs_callback:
            body = self._with_redirect_uris(body, self._issuer.callback_for)
        response = await self._forward("register", body)
        if isinstance(client_id := _json_of(response).get("client_id"), str):
            self._shared.registered_clients.put(client_id, None)
        if isinstance(response.body, bytes):
            response.body = self._with_redirect_uris(response.body, self._issuer.redirect_uri_in)
        return response

    def _with_redirect_uris(self, body: bytes, change: Callable[[Any, str], Any]) -> bytes:
        client = as_object(parse_body(body, {}).value)
        if not isinstance(uris := client.get("redirect_uris"), list):
            return body
        return json.dumps({**client, "redirect_uris": [change(uri, self._proxy) for uri in uris]}).encode()

    def _translate(self, form: str) -> str:
        """Return the query or body `form` with the addresses that the authorization server expects."""
        parameters = dict(parse_qsl(form))
        self._remember_secrets(parameters)
        if "client_assertion" in parameters or "request" in parameters:
            self._advise(
                "The client signs its OAuth requests for the proxy's address, so the authorization server may refuse "
                "them. Use a client secret or a public client, or connect directly"
            )
        changes: dict[str, Callable[[str], str]] = {
            "resource": lambda resource: self._shared.resource.upstream_resource(resource, self._proxy)
        }
        if self._needs_callback:
            changes["redirect_uri"] = lambda uri: str(self._issuer.callback_for(uri, self._proxy))
        return _change_form(form, changes)

    async def _forward(self, endpoint: str, body: bytes) -> web.Response:
        target = self._target(endpoint)
        async with self._shared.session.request(
            self._request.method,
            URL(target, encoded=True),
            headers=[*_select(self._request.headers, REQUEST_HEADERS), ("Accept-Encoding", "identity")],
            data=body or None,
            allow_redirects=False,
            timeout=TIMEOUT,
            proxy=forward_proxy_for(target),
        ) as got:
            if 300 <= got.status < 400:
                raise LoginError(f"The OAuth endpoint {endpoint} redirects, which the proxy refuses. Connect directly")
            headers = _select(got.headers, RESPONSE_HEADERS)
            response = web.Response(status=got.status, headers=headers, body=await read_up_to_limit(got.content))
        self._remember_secrets(_json_of(response) if response.status < 400 else {})
        return response

    def _target(self, endpoint: str) -> str:
        """Return the authorization server's URL for `endpoint`. Raise LoginError if the proxy may not contact it."""
        url = self._metadata.get(ENDPOINTS[endpoint])
        if target := self._shared.servers.permitted(url):
            return target
        if not is_secure(url):
            raise LoginError(f"The authorization server has no {ENDPOINTS[endpoint]} with https. Correct its metadata")
        raise LoginError(f"The {ENDPOINTS[endpoint]} is on another origin. Add {OPTION} {origin_of(str(url))}")

    def _remember_secrets(self, parameters: Mapping[str, Any]) -> None:
        for name in SECRET_PARAMETERS:
            if isinstance(secret := parameters.get(name), str):
                self._shared.gateway.observer.redactor.remember(secret)


def _change_form(form: str, changes: Mapping[str, Callable[[str], str]]) -> str:
    """Apply `changes` to the parameters of a URL-encoded `form`. The others keep their bytes."""
    pairs = []
    for pair in form.split("&"):
        name, _, value = pair.partition("=")
        change = changes.get(unquote_plus(name))
        pairs.append(f"{name}={quote_plus(change(unquote_plus(value)))}" if change else pair)
    return "&".join(pairs)


def _select(headers: Mapping[str, str], names: tuple[str, ...]) -> list[tuple[str, str]]:
    """Return the `headers` with these `names`, and those of CORS."""
    return [one for one in headers.items() if one[0].lower() in names or one[0].lower().startswith("access-control-")]


def _basic_password(authorization: str) -> str:
    """Return the client secret in an `Authorization` header (RFC 6749, section 2.3.1), or an empty string."""
    try:
        return unquote_plus(b64decode(authorization.partition(" ")[2]).decode().partition(":")[2])
    except ValueError:
        return ""


def _error_in(members: Mapping[str, Any]) -> dict[str, str] | None:
    return {name: members[name] for name in ERROR_MEMBERS if isinstance(members.get(name), str)} or None


def _redirect(url: str) -> web.Response:
    return web.Response(status=302, headers={"Location": url, "Cache-Control": "no-store"})


def _json_of(response: web.Response) -> JsonObject:
    return as_object(parse_body(response.body, {}).value) if isinstance(response.body, bytes) else {}
