"""Chooses the forward proxy for a connection to a server, and explains why a connection failed."""

import ssl
from functools import lru_cache
from typing import NamedTuple
from urllib.request import getproxies_environment, proxy_bypass

import aiohttp

from app.runs.real_programs.watch.proxy.upstream import address_of

_TRUST = "Set SSL_CERT_FILE to a PEM file with the certificate or its authority, and restart Swarmscope"
_CERTIFICATE_FIXES = {  # by OpenSSL's X509_V_ERR codes
    **dict.fromkeys((9, 10), "Renew the certificate, or correct this machine's clock"),
    **dict.fromkeys((2, 18, 19, 20, 21), _TRUST),
    **dict.fromkeys((62, 64), "Use a host name that the certificate lists"),
}
_CHECK_PROXY = "Correct HTTPS_PROXY or HTTP_PROXY, or add the server to NO_PROXY"


class ConnectionFailure(NamedTuple):
    """`reason` completes a sentence after "because". `advice` has the details and the fix, if one is known."""

    reason: str
    advice: str = ""


@lru_cache(maxsize=64)  # reading the environment would slow down every request
def forward_proxy_for(url: str) -> str | None:
    """Return the HTTP proxy that the environment names for `url`. A server on this machine needs none.

    aiohttp's `trust_env` would also add the passwords of `.netrc` to requests, which could hide a failing login.
    """
    if (address := address_of(url)) is None:
        return None
    scheme, host, port = address
    proxies = getproxies_environment()
    proxy = proxies.get(scheme) or proxies.get("all")
    if not proxy or host == "localhost" or proxy_bypass(f"{host}:{port}"):
        return None
    proxy = proxy if "://" in proxy else f"http://{proxy}"
    return proxy if address_of(proxy) else None


def explain_failure(error: Exception, server: str) -> ConnectionFailure:
    """Explain an `error` of a connection to `server`, such as "the upstream server"."""
    if isinstance(error, aiohttp.ClientHttpProxyError):
        advice = f"The forward proxy answered with status {error.status}. {_CHECK_PROXY}"
        return ConnectionFailure(f"the forward proxy did not connect to {server}", advice)
    if not isinstance(error, aiohttp.ClientConnectorError):
        return ConnectionFailure("the connection broke")
    address = f"{error.host}:{error.port}"
    if isinstance(error, aiohttp.ClientProxyConnectionError):
        advice = f"The forward proxy {address} cannot be reached. {_CHECK_PROXY}"
        return ConnectionFailure("the forward proxy cannot be reached", advice)
    if isinstance(cause := getattr(error, "certificate_error", None), ssl.SSLCertVerificationError):
        fix = _CERTIFICATE_FIXES.get(cause.verify_code, "Replace the certificate")
        advice = f"The certificate of {address} was refused: {cause.verify_message.rstrip('.')}. {fix}"
        return ConnectionFailure(f"the certificate of {server} was refused", advice)
    if isinstance(error, aiohttp.ClientSSLError):
        advice = f"The TLS handshake with {address} failed. Check that the server uses https on that port"
        return ConnectionFailure(f"TLS with {server} failed", advice)
    return ConnectionFailure(f"{server} cannot be reached")
