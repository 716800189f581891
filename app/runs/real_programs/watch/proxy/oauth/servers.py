"""The origins that the proxy may contact for OAuth: the upstream's, and those that the user names."""

from collections.abc import Collection
from typing import Any, NamedTuple
from urllib.parse import urlsplit

import aiohttp
from yarl import URL

from app.runs.real_programs.watch.listener import is_loopback
from app.runs.real_programs.watch.proxy.bodies import parse_body, read_up_to_limit
from app.runs.real_programs.watch.proxy.connections import forward_proxy_for
from app.runs.real_programs.watch.proxy.upstream import Upstream, address_of, host_of, target_of
from engine.base.errors import SwarmscopeError
from engine.protocols.wire.fields import JsonObject, as_object, as_text

OPTION = "--authorization-server"
TIMEOUT = aiohttp.ClientTimeout(total=30)
SERVER_METADATA = "/.well-known/oauth-authorization-server"  # RFC 8414
OPENID_METADATA = "/.well-known/openid-configuration"


class Document(NamedTuple):
    """A JSON object from a server, and the `Access-Control-Allow-Origin` header of its response."""

    content: JsonObject
    allowed_origin: str = ""


class AuthorizationServers:
    """The upstream and the `named` servers, for a proxy on `host`. Raise SwarmscopeError if one cannot be used."""

    def __init__(self, upstream: Upstream, named: Collection[str], host: str) -> None:
        self.refusal = ""
        """Why the proxy does not offer OAuth, with the fix."""
        if not is_loopback(host):
            self.refusal = "OAuth works only through a proxy on a loopback address; remove --host"
        elif not is_secure(upstream.origin):  # the proxy's address would hide this from a client that checks it
            self.refusal = "OAuth would send tokens without encryption; use an https URL for --upstream"
        if named and self.refusal:
            raise SwarmscopeError(f"{OPTION} cannot be used: {self.refusal}")
        if not all(is_secure(url) for url in named):
            raise SwarmscopeError(
                f"{OPTION} must be an https URL, such as https://auth.example.com, or an http URL on this machine, "
                "without a user name"
            )
        self._origins = {address_of(url): origin_of(url) for url in (*named, upstream.origin)}

    def permitted(self, url: Any) -> str:
        """Return `url` with its origin as the user wrote it, or an empty string if the proxy may not contact it."""
        if not (is_secure(url) and (origin := self._origins.get(address_of(url)))):
            return ""
        return origin + target_of(url).partition("#")[0]

    def explain_other_host(self, url: Any) -> str:
        """Return a warning if the proxy reaches `url` at another loopback address, which may hide a wrong one."""
        if not (isinstance(url, str) and (origin := self._origins.get(address_of(url)))):
            return ""
        hosts = {host_of(url), host_of(origin)}
        if len(hosts) == 1 or hosts == {"localhost", "127.0.0.1"}:
            return ""
        return (
            f"The server names {as_text(origin_of(url))}, but the proxy contacts {origin}, "
            "so a direct login may fail. Use the same host in both"
        )

    async def fetch(self, session: aiohttp.ClientSession, url: str, page_origin: str = "") -> Document:
        """Return the document at a permitted `url`, or an empty one. Raise aiohttp.ClientError or OSError.

        `page_origin` is the origin of the client, if that is a web page.
        """
        if not (target := self.permitted(url)):
            return Document({})
        async with session.get(
            URL(target, encoded=True),
            headers={"Accept": "application/json"} | ({"Origin": page_origin} if page_origin else {}),
            allow_redirects=False,
            timeout=TIMEOUT,
            proxy=forward_proxy_for(target),
        ) as got:
            if got.status != 200:
                return Document({})
            content = as_object(parse_body(await read_up_to_limit(got.content), got.headers).value)
            return Document(content, got.headers.get("Access-Control-Allow-Origin", ""))

    async def discover(self, session: aiohttp.ClientSession, issuer: str, page_origin: str = "") -> Document:
        """Return the metadata of `issuer`, from the addresses that MCP lists, or an empty document."""
        origin, path = origin_of(issuer), urlsplit(issuer).path.rstrip("/")
        for place in dict.fromkeys((SERVER_METADATA + path, OPENID_METADATA + path, path + OPENID_METADATA)):
            document = await self.fetch(session, origin + place, page_origin)
            if "token_endpoint" in document.content:
                return document
        return Document({})


def is_secure(url: Any) -> bool:
    """Return whether `url` may receive credentials: it is plain ASCII without a user, and uses https or loopback."""
    if not (isinstance(url, str) and url.isascii() and url.isprintable() and address_of(url)):
        return False
    parts = urlsplit(url.strip())
    is_plain = "@" not in parts.netloc and "\\" not in parts.netloc
    return is_plain and (parts.scheme == "https" or is_loopback(parts.hostname or ""))


def origin_of(url: str) -> str:
    parts = urlsplit(url.strip())
    return f"{parts.scheme}://{parts.netloc}"
