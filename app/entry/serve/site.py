"""The addresses and the token of the server, and the checks that every request must pass."""

import re
from hmac import compare_digest
from typing import NamedTuple
from urllib.parse import urlsplit

from engine.base.errors import SwarmscopeError

LOOPBACK_NAMES = ("127.0.0.1", "localhost", "::1")
ALL_INTERFACES = ("0.0.0.0", "::", "")
DEFAULT_PORTS = {"http": 80, "https": 443}
MIN_TOKEN_LENGTH = 16
MAX_TOKEN_LENGTH = 200


class ServeError(SwarmscopeError):
    """The server has invalid options or cannot start."""


class Origin(NamedTuple):
    """A scheme, a host name and a port (RFC 6454)."""

    scheme: str
    host: str
    port: int

    @classmethod
    def parse(cls, url: str) -> Origin | None:
        """Return the origin of an HTTP or HTTPS `url`, or None if it is anything else."""
        try:
            parts = urlsplit(url)
            port = parts.port
        except ValueError:
            return None
        if parts.scheme not in DEFAULT_PORTS or not parts.hostname or "@" in parts.netloc:
            return None
        return cls(parts.scheme, parts.hostname, port or DEFAULT_PORTS[parts.scheme])


class Site(NamedTuple):
    """Where the server listens, the URL at which visitors reach it if that differs, and the token that they need."""

    host: str
    port: int
    token: str
    public_url: str = ""

    def check(self) -> None:
        """Raise ServeError if a field is invalid."""
        if not re.fullmatch(rf"[A-Za-z0-9_-]{{{MIN_TOKEN_LENGTH},{MAX_TOKEN_LENGTH}}}", self.token):
            raise ServeError(
                f"the token must have {MIN_TOKEN_LENGTH} to {MAX_TOKEN_LENGTH} letters, digits, - or _; "
                "omit it to get a random one"
            )
        if self.public_url and (Origin.parse(self.public_url) is None or re.search(r"[?#\s]", self.public_url)):
            raise ServeError(f"--public-url {self.public_url} is invalid; write it like https://swarm.example.org")
        if self.host in ALL_INTERFACES and not self.public_url:
            raise ServeError(
                f"--host {self.host} listens on all interfaces, so the server cannot know its name; "
                "add --public-url with the address that visitors will open"
            )

    @property
    def link(self) -> str:
        """The URL that a visitor opens."""
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"{self.public_url.rstrip('/') or f'http://{host}:{self.port}'}/?token={self.token}"

    @property
    def is_exposed_without_tls(self) -> bool:
        """Whether other machines can reach the server, and visitors do not use HTTPS."""
        return self.host not in LOOPBACK_NAMES and not self.link.lower().startswith("https:")

    def accepts_host(self, header: str) -> bool:
        """Return whether the Host header names this server. This prevents DNS rebinding."""
        return any(Origin.parse(f"{origin.scheme}://{header}") == origin for origin in self._origins())

    def accepts_origin(self, header: str | None) -> bool:
        """Return whether the Origin header is this server's. Browsers always send it with a WebSocket handshake."""
        return header is None or Origin.parse(header) in self._origins()

    def accepts_token(self, token: str) -> bool:
        return compare_digest(token.encode(errors="replace"), self.token.encode())

    def _origins(self) -> list[Origin]:
        hosts = [host.lower() for host in (*LOOPBACK_NAMES, self.host) if host not in ALL_INTERFACES]
        public = Origin.parse(self.public_url)
        return [*(Origin("http", host, self.port) for host in hosts), *([public] if public else [])]
