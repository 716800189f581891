"""Presents one authorization server under the proxy's address."""

import hashlib
import re
from typing import Any, NamedTuple
from urllib.parse import quote, unquote, urlsplit

from app.runs.real_programs.watch.proxy.oauth.servers import AuthorizationServers, origin_of
from app.runs.real_programs.watch.proxy.upstream import address_of
from engine.protocols.wire.fields import JsonObject, as_text

PREFIX = "/.swarmscope/oauth/"
DOCUMENTS_SUPPORTED = "client_id_metadata_document_supported"
CALLBACK = "callback"
ENDPOINTS = {
    "authorize": "authorization_endpoint",
    "token": "token_endpoint",
    "register": "registration_endpoint",
    "revoke": "revocation_endpoint",
    "par": "pushed_authorization_request_endpoint",
}
"""The last path segment of each of the proxy's endpoints, and its name in the metadata."""

_LOOPBACK_HOST = re.compile(r"(?:localhost|127\.0\.0\.1|\[::1\])(?::[0-9]{1,5})?")


class Issuer(NamedTuple):
    """The authorization server whose issuer identifier is `url`.

    Attributes:
        url: The issuer identifier.
        is_origin: Whether the MCP server is its own authorization server, as in MCP 2025-03-26. `url` is then the
            upstream's origin. Clients of that version look for the issuer at the origin that they connect to, so the
            proxy presents its own origin as the issuer, without a path.
    """

    url: str
    is_origin: bool = False

    @property
    def key(self) -> str:
        """A path segment that differs between servers, so that a client never sends one the credentials of another."""
        return hashlib.sha256(f"{self.is_origin} {self.url}".encode()).hexdigest()[:16]

    def at(self, proxy: str) -> str:
        """Return the issuer identifier that clients of the origin `proxy` see."""
        return proxy if self.is_origin else self._base(proxy)

    def is_named_in(self, metadata: JsonObject) -> bool:
        """Return whether `metadata` is this issuer's own, at least for a lenient client."""
        published = metadata.get("issuer")
        if not (isinstance(published, str) and address_of(published)):
            return False
        if published.removesuffix("/") != origin_of(published):
            return published == self.url
        if self.is_origin:
            return address_of(published) == address_of(self.url)
        return origin_of(published) == self.url.removesuffix("/")

    def presented(self, metadata: JsonObject, servers: AuthorizationServers, proxy: str) -> JsonObject:
        """Return `metadata` with the proxy's addresses. A wrong issuer is kept, for the client to refuse."""
        result = dict(metadata)
        if self.is_named_in(metadata):
            result["issuer"] = self.at(proxy)
        for segment, name in ENDPOINTS.items():
            if name in metadata and (segment in ("authorize", "token") or servers.permitted(metadata[name])):
                result[name] = f"{self._base(proxy)}/{segment}"
        if self._hides_documents(metadata, servers):
            del result[DOCUMENTS_SUPPORTED]
        return result

    def warnings(self, metadata: JsonObject, servers: AuthorizationServers) -> list[str]:
        """Return the reasons why a login with `metadata` may end differently through the proxy."""
        warnings = [servers.explain_other_host(url) for url in (self.url, metadata.get(ENDPOINTS["token"]))]
        published = metadata.get("issuer")
        if published != self.url and not (self.is_origin and published == f"{self.url}/"):
            source = "--upstream" if self.is_origin else "authorization_servers"
            warnings.append(
                f'The issuer in the OAuth metadata is "{as_text(published)}", but {source} has "{as_text(self.url)}", '
                f"so a direct login may fail (RFC 8414). Make issuer and {source} identical"
            )
        if self._hides_documents(metadata, servers):
            warnings.append(
                "Through the proxy, clients register dynamically and do not use a Client ID Metadata Document. "
                "Connect directly to test such a document"
            )
        return [warning for warning in warnings if warning]

    def _hides_documents(self, metadata: JsonObject, servers: AuthorizationServers) -> bool:
        """Return whether clients should register, because their own documents lack the proxy's redirect URI."""
        can_register = bool(servers.permitted(metadata.get(ENDPOINTS["register"])))
        return can_register and metadata.get(DOCUMENTS_SUPPORTED) is True and self.needs_callback(metadata)

    def needs_callback(self, metadata: JsonObject) -> bool:
        """Return whether the browser must return through the proxy, because the client compares `iss` (RFC 9207)."""
        return metadata.get("authorization_response_iss_parameter_supported") is True and self.is_named_in(metadata)

    def callback_for(self, redirect_uri: Any, proxy: str) -> Any:
        """Return the proxy's redirect URI for a client's. One that is not on this machine is returned unchanged.

        The result contains the whole of the client's URI, so the server's comparison with the registered one is as
        strict as without the proxy.
        """
        if not (isinstance(redirect_uri, str) and redirect_uri.startswith("http://") and address_of(redirect_uri)):
            return redirect_uri
        host = urlsplit(redirect_uri).netloc
        if not _LOOPBACK_HOST.fullmatch(host):
            return redirect_uri
        rest = redirect_uri.removeprefix(f"http://{host}")
        return f"{self._base(proxy)}/{CALLBACK}/{quote(host, safe=':')}{rest}"

    def redirect_uri_in(self, callback: Any, proxy: str) -> Any:
        """Reverse `callback_for`. Any other value is returned unchanged."""
        start = f"{self._base(proxy)}/{CALLBACK}/"
        if not (isinstance(callback, str) and callback.startswith(start)):
            return callback
        host = re.split(r"[/?]", callback.removeprefix(start), maxsplit=1)[0]
        if not _LOOPBACK_HOST.fullmatch(unquote(host)):
            return callback
        return f"http://{unquote(host)}{callback.removeprefix(start + host)}"

    def _base(self, proxy: str) -> str:
        return f"{proxy}{PREFIX}{self.key}"
