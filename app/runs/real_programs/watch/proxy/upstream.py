"""The fixed upstream of the HTTP proxy: where requests go, and which addresses in replies lead back to the proxy."""

from base64 import b64encode
from typing import Any, NamedTuple
from urllib.parse import unquote, urlsplit

from app.runs.real_programs.watch.listener import is_loopback
from engine.base.errors import SwarmscopeError

DEFAULT_PORTS = {"http": 80, "https": 443}
AGENT_CARD_PATHS = ("/.well-known/agent-card.json", "/.well-known/agent.json")
ANY_ADDRESS = ("0.0.0.0", "::")


class CardAddresses(NamedTuple):
    """The original URLs of an agent card's interfaces."""

    replaced: list[str]
    bypassing: list[str]


class Upstream:
    """A server's URL. Creating it raises SwarmscopeError if the URL is invalid."""

    def __init__(self, url: str) -> None:
        if (address := address_of(url)) is None:
            raise SwarmscopeError("--upstream must be an http or https URL, such as http://localhost:8000/mcp")
        parts = urlsplit(url.strip())
        self._address = address
        self.origin = f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}"
        self._query = parts.query
        self.path = parts.path
        self.authorization = ""
        """The Authorization header for the user and password in the URL, if it has them."""
        if parts.username is not None:
            credentials = unquote(f"{parts.username}:{parts.password or ''}")
            self.authorization = f"Basic {b64encode(credentials.encode()).decode()}"

    def is_at(self, url: str) -> bool:
        """Return whether `url` has the upstream's scheme, host and port."""
        return address_of(url) == self._address

    def url_for(self, path: str, query: str) -> str:
        """Return where to send a request. Paths are kept, but `/` and the agent card's are relative to the URL."""
        if path == "/":
            path = self.path or path
        elif path in AGENT_CARD_PATHS:
            path = self.path.rstrip("/") + path
        own = [pair for pair in self._query.split("&") if pair and pair not in query.split("&")]
        query = "&".join(filter(None, (query, *own)))
        return f"{self.origin}{path}?{query}" if query else f"{self.origin}{path}"

    def through_proxy(self, url: str, proxy: str) -> str:
        """Return `url` with the origin `proxy` if it points at the upstream, and unchanged otherwise."""
        if not self.is_at(url):
            return url
        return proxy + target_of(url)

    def rewrite_card(self, card: dict[str, Any], proxy: str) -> CardAddresses:
        """Point the interfaces of an A2A agent card at `proxy`."""
        listed = [card.get("supportedInterfaces"), card.get("additionalInterfaces")]
        interfaces = [card, *(one for group in listed if isinstance(group, list) for one in group)]  # 0.3 has `url`
        addresses = CardAddresses([], [])
        for interface in interfaces:
            if isinstance(interface, dict) and isinstance(url := interface.get("url"), str):
                binding = interface.get("protocolBinding") or interface.get("transport")
                if self.is_at(url) and "GRPC" not in (binding, interface.get("preferredTransport")):
                    interface["url"] = self.through_proxy(url, proxy)
                    addresses.replaced.append(url)
                else:
                    addresses.bypassing.append(url)
        return addresses


def target_of(url: str) -> str:
    """Return what follows the origin in a valid `url`."""
    return urlsplit(url)._replace(scheme="", netloc="").geturl()


def host_of(url: str) -> str:
    """Return the host of a valid `url`, in lower case."""
    return urlsplit(url.strip()).hostname or ""


def address_of(url: str) -> tuple[str, str, int] | None:
    """Return the scheme, host and port of an http or https `url`, or None. All loopback names count as one host."""
    try:
        parts = urlsplit(url.strip())
        host, port = parts.hostname, parts.port
    except ValueError:
        return None
    if parts.scheme not in DEFAULT_PORTS or not host or " " in parts.netloc:
        return None
    is_local = is_loopback(host) or host in ANY_ADDRESS
    return parts.scheme, "localhost" if is_local else host, port or DEFAULT_PORTS[parts.scheme]
