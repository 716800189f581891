"""The official Python and TypeScript clients log in through the proxy, at a server that checks the token's audience."""

import secrets
import time
from contextlib import asynccontextmanager
from types import SimpleNamespace
from unittest.mock import AsyncMock

import httpx2
import pytest
from mcp import Client
from mcp.client.auth import OAuthClientProvider
from mcp.client.oauth import BrowserAuth
from mcp.client.streamable_http import streamable_http_client
from mcp.server.auth.middleware.auth_context import get_access_token
from mcp.server.auth.provider import AccessToken, AuthorizationCode, construct_redirect_uri
from mcp.server.auth.settings import AuthSettings, ClientRegistrationOptions
from mcp.server.mcpserver import MCPServer
from mcp.shared.auth import AuthorizationCodeResult, OAuthClientMetadata, OAuthToken

from app.entry.commandline.cli import main
from tests.external.node_programs import run_node
from tests.external.serving import serving
from tests.support.oauth import authorization_server
from tests.support.watching import anomalies, http_proxy


async def python_client(url):
    async def browse(page):
        async with httpx2.AsyncClient(follow_redirects=True, trust_env=False, timeout=None) as browser:
            (await browser.get(page)).raise_for_status()

    return await call_with(BrowserAuth("test", open_url=browse), url)


async def older_python_client(url):
    """Log in with `OAuthClientProvider`, which is deprecated but which most programs still use."""
    redirect_uri, saved = "http://localhost:1/callback", {}  # never contacted

    async def browse(page):
        async with httpx2.AsyncClient(trust_env=False, timeout=None) as browser:
            while not str(page).startswith(redirect_uri):
                page = (await browser.get(page)).next_request.url
        saved["answer"] = AuthorizationCodeResult(**dict(page.params))

    def getter(name):
        return AsyncMock(side_effect=lambda: saved.get(name))

    def setter(name):
        return AsyncMock(side_effect=lambda value: saved.update({name: value}))

    storage = SimpleNamespace(
        get_tokens=getter("tokens"),
        set_tokens=setter("tokens"),
        get_client_info=getter("client"),
        set_client_info=setter("client"),
    )
    metadata = OAuthClientMetadata(redirect_uris=[redirect_uri], token_endpoint_auth_method="none")
    return await call_with(OAuthClientProvider(url, metadata, storage, browse, getter("answer")), url)


async def call_with(auth, url):
    async with (
        httpx2.AsyncClient(auth=auth, trust_env=False, timeout=None) as http,
        Client(streamable_http_client(url, http_client=http), mode="2026-07-28") as client,
    ):
        return [(await client.call_tool("whoami")).content[0].text for _ in range(2)]


def typescript_client(version):
    async def run(url):
        return await run_node("oauth_client.cjs", version, url)

    return run


@pytest.fixture(
    params=[python_client, older_python_client, typescript_client("1"), typescript_client("2")],
    ids=["python", "older-python", "sdk-1", "client-2"],
)
def call_twice(request):
    """A function that logs in at a URL, and returns the results of two calls of `whoami`."""
    return request.param


class Tokens:
    """Verifies the tokens of a separate authorization server."""

    def __init__(self, audiences):
        self.audiences = audiences

    async def verify_token(self, token):
        if token in self.audiences:
            return AccessToken(token=token, client_id="test", scopes=[], resource=self.audiences[token])
        return None


class OwnProvider(Tokens):
    """Makes the SDK's MCP server its own authorization server."""

    load_access_token = Tokens.verify_token

    def __init__(self):
        super().__init__({})
        self.clients, self.codes = {}, {}

    async def get_client(self, client_id):
        return self.clients.get(client_id)

    async def register_client(self, client_info):
        self.clients[client_info.client_id] = client_info

    async def authorize(self, client, params):
        code = secrets.token_hex(8)
        asked = params.model_dump(exclude={"state", "scopes"})
        self.codes[code] = AuthorizationCode(
            code=code, scopes=[], expires_at=time.time() + 3600, client_id=client.client_id, **asked
        )
        return construct_redirect_uri(str(params.redirect_uri), code=code, state=params.state)

    async def load_authorization_code(self, client, authorization_code):
        return self.codes.get(authorization_code)

    async def exchange_authorization_code(self, client, authorization_code):
        token = secrets.token_hex(8)
        self.audiences[token] = authorization_code.resource
        return OAuthToken(access_token=token)


@asynccontextmanager
async def protected_server(tokens, issuer=None, *, expires_tokens=False):
    """Serve the SDK's MCP server, and yield its URL. `whoami` returns the audience of the caller's token."""

    def create_app(origin):
        settings = AuthSettings(
            issuer_url=issuer or origin,
            resource_server_url=f"{origin}/mcp",
            validate_token_resource=True,
            client_registration_options=ClientRegistrationOptions(enabled=True),
        )
        checker = {"token_verifier": tokens} if issuer else {"auth_server_provider": tokens}
        server = MCPServer("protected", log_level="CRITICAL", auth=settings, **checker)

        @server.tool()
        async def whoami() -> str:
            if expires_tokens:
                tokens.audiences.clear()
            return get_access_token().resource

        return server.streamable_http_app()

    async with serving(create_app) as origin:
        yield f"{origin}/mcp"


@pytest.mark.parametrize("options", [{"path": "/realms/shop"}, {"sends_iss": False}], ids=["iss", "no-iss"])
async def test_a_client_gets_and_refreshes_a_token_for_the_upstream(call_twice, options, tmp_path):
    recording = tmp_path / "run.swarm"
    async with (
        authorization_server(**options) as login,
        protected_server(Tokens(login.audiences), login.issuer, expires_tokens=True) as upstream,
        http_proxy(upstream, record=str(recording), authorization_servers=[login.issuer]) as (url, run),
    ):
        assert await call_twice(f"{url}/mcp") == [upstream, upstream]
    assert login.grant_types[:2] == ["authorization_code", "refresh_token"]
    assert [secret for secret in login.secrets if secret in recording.read_text()] == []
    assert anomalies(run.sim) == [] and main(["replay", "--verify", str(recording)]) == 0


async def test_an_upstream_that_is_its_own_authorization_server_needs_no_option(call_twice, capsys):
    provider = OwnProvider()
    async with protected_server(provider) as upstream, http_proxy(upstream) as (url, run):
        assert await call_twice(f"{url}/mcp") == [upstream, upstream]
    assert "warning" not in capsys.readouterr().err
    recorded = "".join(run.sim.commands)
    assert [secret for secret in (*provider.codes, *provider.audiences) if secret in recorded] == []


async def test_a_login_that_fails_directly_gets_a_warning_through_the_proxy(capsys):
    call_twice = typescript_client("2")
    async with protected_server(OwnProvider()) as resource:
        upstream = resource.replace("127.0.0.1", "localhost")
        assert "does not match" in str(await call_twice(upstream))
        async with http_proxy(upstream) as (url, _):
            assert await call_twice(f"{url}/mcp") == [resource, resource]
    assert f"is for {resource}, but --upstream is {upstream}" in capsys.readouterr().err


async def test_without_the_option_the_upstream_refuses_the_token_and_the_proxy_says_why(capsys):
    async with (
        authorization_server() as login,
        protected_server(Tokens(login.audiences), login.issuer) as upstream,
        http_proxy(upstream) as (url, _),
    ):
        assert upstream not in await typescript_client("2")(f"{url}/mcp")
    assert set(login.audiences.values()) == {f"{url}/mcp"}
    assert f"Restart with --authorization-server {login.issuer}" in capsys.readouterr().err
