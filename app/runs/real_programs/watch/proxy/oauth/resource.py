"""Presents the upstream as an OAuth protected resource (RFC 9728) at the proxy's address."""

import re
from collections.abc import Mapping
from typing import Protocol

import aiohttp

from app.runs.real_programs.watch.proxy.oauth.issuer import Issuer
from app.runs.real_programs.watch.proxy.oauth.servers import (
    OPENID_METADATA,
    OPTION,
    SERVER_METADATA,
    AuthorizationServers,
)
from app.runs.real_programs.watch.proxy.upstream import Upstream, address_of, host_of, target_of
from engine.base.bounded import Recent
from engine.protocols.wire.fields import JsonObject, as_text

RESOURCE_METADATA = "/.well-known/oauth-protected-resource"
MAX_ENTRIES = 100  # of each table
DPOP_ADVICE = "DPoP proofs name the proxy's address, so the server refuses them. Use bearer tokens, or connect directly"
SIGNED_ADVICE = (
    "The proxy cannot rewrite signed OAuth metadata, so a client that reads it cannot log in. "
    "Turn off signed_metadata, or connect directly"
)

_METADATA_PARAMETER = re.compile(r"(\bresource_metadata\s*=\s*\"?)([^\"\s,]+)", re.IGNORECASE)


class Advise(Protocol):
    """Tells the user what to change. `address` is a part of `text` that the user must copy."""

    def __call__(self, text: str, address: str = "") -> None: ...


class ProtectedResource:
    """Rewrites what the upstream says about OAuth. `advise` is told what the user must change, if anything.

    An argument `proxy` is the proxy's origin, as the client wrote it.
    """

    def __init__(self, upstream: Upstream, servers: AuthorizationServers, advise: Advise) -> None:
        self.has_forwarded_grant = False
        """Whether a client has asked for a token through the proxy."""
        self._upstream = upstream
        self._servers = servers
        self._advise = advise
        self._own_issuer = Issuer(upstream.origin, is_origin=True)
        self._issuers: Recent[str, Issuer] = Recent(MAX_ENTRIES)  # by key
        self._resources: Recent[str, str] = Recent(MAX_ENTRIES)  # the upstream's exact identifiers, by their paths
        self._metadata_paths: Recent[str, None] = Recent(MAX_ENTRIES)  # from challenges

    def is_metadata(self, path: str) -> bool:
        """Return whether the upstream's response to a GET of `path` needs `rewrite_metadata`."""
        return RESOURCE_METADATA in path or path in (SERVER_METADATA, OPENID_METADATA) or path in self._metadata_paths

    def rewrite_metadata(self, metadata: JsonObject, proxy: str) -> JsonObject:
        """Return the upstream's `metadata` as a client of the proxy needs it."""
        if "resource" not in metadata and not self._own_issuer.is_named_in(metadata):
            return metadata
        if self._servers.refusal:
            self._advise(self._servers.refusal)
            return metadata
        if "signed_metadata" in metadata:
            self._advise(SIGNED_ADVICE)
        if "resource" not in metadata:
            for warning in self._own_issuer.warnings(metadata, self._servers):
                self._advise(warning)
            return self._own_issuer.presented(metadata, self._servers, proxy)
        if metadata.get("dpop_bound_access_tokens_required") is True:
            self._advise(DPOP_ADVICE)
        return self._rewrite_resource_metadata(metadata, proxy)

    def rewrite_challenge(self, challenge: str, proxy: str) -> str:
        """Return a `WWW-Authenticate` header whose `resource_metadata` leads through the proxy."""
        if not (found := _METADATA_PARAMETER.search(challenge)):
            return challenge
        if self._servers.refusal:
            self._advise(self._servers.refusal)
            return challenge
        if not self._upstream.is_at(found[2]):
            if address_of(found[2]):
                self._advise(
                    f"The server's OAuth metadata is at {as_text(found[2])}, where the proxy cannot rewrite it. "
                    "Use the server's public address for --upstream, or serve the metadata there"
                )
            return challenge
        if warning := self._servers.explain_other_host(found[2]):
            self._advise(warning)
        self._metadata_paths.put(target_of(found[2]).partition("?")[0], None)
        return _METADATA_PARAMETER.sub(lambda one: one[1] + self._upstream.through_proxy(one[2], proxy), challenge)

    def explain_refusal(self, path: str, headers: Mapping[str, str], proxy: str) -> None:
        """Advise the user if the proxy may be why the upstream answered a request with status 401."""
        scheme = headers.get("Authorization", "").partition(" ")[0].lower()
        if scheme == "dpop":
            self._advise(DPOP_ADVICE)
        elif path == "/" and self._upstream.path.strip("/"):
            self._advise(f"For OAuth, connect the client to {proxy}{self._upstream.path}, with the server's path")
        elif scheme == "bearer" and self._issuers and not self.has_forwarded_grant:
            self._advise(
                "The server refused a token that was not issued through the proxy. Log in again, "
                f"or let the client request the resource {as_text(next(iter(self._resources.values())))}"
            )

    async def find_issuer(self, session: aiohttp.ClientSession, key: str, proxy: str) -> Issuer | None:
        """Return the issuer with this `key`. Raise aiohttp.ClientError or OSError."""
        if key == self._own_issuer.key:
            return self._own_issuer
        for path in (*self._metadata_paths, RESOURCE_METADATA + self._upstream.path.rstrip("/"), RESOURCE_METADATA):
            if key not in self._issuers:  # the client may know it from an earlier run of the proxy
                document = await self._servers.fetch(session, self._upstream.origin + path)
                self.rewrite_metadata(document.content, proxy)
        return self._issuers.get(key)

    def upstream_resource(self, resource: str, proxy: str) -> str:
        """Return the upstream's identifier for a `resource` at the proxy. Any other is returned unchanged."""
        if address_of(resource) != address_of(proxy):
            return resource
        target = target_of(resource)
        identifier = self._resources.get(target.rstrip("/"), self._upstream.origin + target)
        if target_of(identifier) != target:
            self._advise(
                f'The client asks for the resource "{as_text(self._upstream.origin + target)}", but the proxy sends '
                f'the server\'s "{as_text(identifier)}", so a direct login may fail. Make both resources identical'
            )
        return identifier

    def _rewrite_resource_metadata(self, metadata: JsonObject, proxy: str) -> JsonObject:
        resource, listed = metadata["resource"], metadata.get("authorization_servers")
        upstream = self._upstream.origin + self._upstream.path
        if not (isinstance(resource, str) and self._upstream.is_at(resource)):  # the client must still refuse it
            self._advise(
                f"The server's OAuth metadata is for {as_text(resource)}, but --upstream is {upstream}, "
                "so clients will refuse it. Use that address for --upstream, or correct the metadata"
            )
            return metadata
        if host_of(resource) != host_of(upstream):
            self._advise(
                f"The server's OAuth metadata is for {as_text(resource)}, but --upstream is {upstream}, "
                "so a direct login there fails (RFC 9728). Make resource and the server's URL identical"
            )
        self._resources.put(target_of(resource).rstrip("/"), resource)
        rewritten = {**metadata, "resource": self._upstream.through_proxy(resource, proxy)}
        if not (isinstance(listed, list) and listed):
            return rewritten
        issuers = [Issuer(url) for url in listed if self._servers.permitted(url)]
        first = as_text(listed[0])
        if not issuers:
            self._advise(f"The server may refuse tokens for the proxy. Restart with {OPTION} {first}", first)
            return rewritten
        if issuers[0].url != listed[0]:
            self._advise(
                f"Direct clients log in at {first}, but the proxy offers {as_text(issuers[0].url)}. "
                f"To watch the same login, add {OPTION} {first}",
                first,
            )
        for issuer in issuers:
            self._issuers.put(issuer.key, issuer)
        return {**rewritten, "authorization_servers": [issuer.at(proxy) for issuer in issuers]}
