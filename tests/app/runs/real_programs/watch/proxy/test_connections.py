"""A refused certificate is explained, and the environment's forward proxy is used."""

import asyncio
import os
import ssl
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address

import aiohttp
import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from app.runs.real_programs.watch.proxy.connections import forward_proxy_for
from tests.support.watching import SWARMSCOPE, http_proxy


@pytest.fixture(autouse=True)
def without_proxy_variables(monkeypatch):
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    forward_proxy_for.cache_clear()
    yield
    forward_proxy_for.cache_clear()


async def start_server(status, requests, context=None):
    async def answer(reader, writer):
        requests.append((await reader.readuntil(b"\r\n\r\n")).decode())
        writer.write(f"HTTP/1.1 {status} Status\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".encode())
        writer.close()

    return await asyncio.start_server(answer, "127.0.0.1", 0, ssl=context)


def address_of(server):
    return f"127.0.0.1:{server.sockets[0].getsockname()[1]}"


async def get(url):
    async with aiohttp.ClientSession() as http, http.get(url) as response:
        return response.status, await response.text()


def self_signed_context(file):
    key, name, now = Ed25519PrivateKey.generate(), x509.Name.from_rfc4514_string("CN=test"), datetime.now(UTC)
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now.replace(tzinfo=None) - timedelta(1))
    hosts = x509.SubjectAlternativeName([x509.IPAddress(ip_address("127.0.0.1"))])
    certificate = builder.not_valid_after(now + timedelta(1)).add_extension(hosts, critical=False).sign(key, None)
    private_key = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    file.write_bytes(certificate.public_bytes(Encoding.PEM) + private_key)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(file)
    return context


@pytest.mark.integration
async def test_a_self_signed_certificate_is_named_and_the_advice_works(tmp_path, capsys):
    file = tmp_path / "server.pem"
    async with await start_server(200, [], self_signed_context(file)) as server:
        upstream = f"https://{address_of(server)}"
        async with http_proxy(upstream) as (url, _):
            status, text = await get(url)
        assert status == 502
        for message in (text, capsys.readouterr().err):
            assert f"certificate of {address_of(server)} was refused: self" in message and "SSL_CERT_FILE" in message

        process = await asyncio.create_subprocess_exec(
            *(*SWARMSCOPE, "watch", "http", "--upstream", upstream, "--port", "0", "--headless"),
            env=os.environ | {"SSL_CERT_FILE": str(file)},
            stderr=asyncio.subprocess.PIPE,
        )
        try:
            await process.stderr.readuntil(b"listening on ")
            assert await get((await process.stderr.readuntil(b";")).decode()[:-1]) == (200, "")
        finally:
            process.kill()
            await process.communicate()


@pytest.mark.parametrize(
    ("scheme", "answer", "request_line", "status"),
    [("http", 200, "GET http://mcp.invalid/mcp ", 200), ("https", 407, "CONNECT mcp.invalid:443 ", 502)],
)
async def test_requests_go_through_the_forward_proxy(scheme, answer, request_line, status, monkeypatch):
    requests = []
    async with await start_server(answer, requests) as server:
        monkeypatch.setenv(f"{scheme.upper()}_PROXY", f"http://ada:swordfish@{address_of(server)}")
        async with http_proxy(f"{scheme}://mcp.invalid/mcp") as (url, run):
            assert (await get(url))[0] == status
    assert requests[0].startswith(request_line) and "Proxy-Authorization: Basic" in requests[0]
    recorded = "".join(run.sim.commands)
    assert "swordfish" not in recorded and ("status 407" in recorded) == (answer == 407)


def test_this_machine_and_the_hosts_in_no_proxy_are_contacted_directly(monkeypatch):
    monkeypatch.setenv("HTTPS_PROXY", "proxy.invalid:3128")
    monkeypatch.setenv("NO_PROXY", ".inside.invalid")
    urls = ["https://mcp.invalid", "https://mcp.inside.invalid", "https://127.0.0.1:8000", "http://mcp.invalid"]
    assert list(map(forward_proxy_for, urls)) == ["http://proxy.invalid:3128", None, None, None]
