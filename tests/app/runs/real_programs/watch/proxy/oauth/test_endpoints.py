"""A login through the proxy keeps every check of the client and the server, and reaches only the named origins."""

import re
from base64 import b64encode
from contextlib import asynccontextmanager
from types import SimpleNamespace

import aiohttp
import pytest
from aiohttp import web
from yarl import URL

from app.entry.commandline.cli import main
from app.runs.real_programs.watch.listener import Listener
from app.runs.real_programs.watch.proxy.oauth.resource import ProtectedResource
from app.runs.real_programs.watch.proxy.oauth.servers import AuthorizationServers
from app.runs.real_programs.watch.proxy.upstream import Upstream
from engine.base.errors import SwarmscopeError
from tests.support.oauth import authorization_server, challenge_of
from tests.support.watching import http_proxy

REDIRECT_URI = "http://localhost:1/done?window=2"  # never contacted
VERIFIER = "verifier-of-the-test"
METADATA_PATH = "/.well-known/oauth-protected-resource/mcp"


@pytest.fixture
async def login():
    async with authorization_server() as server:
        yield server


@pytest.fixture
async def upstream(login):
    async def handle(request):
        server.paths.append(request.path)
        if request.path == METADATA_PATH:
            return web.json_response(server.metadata)
        challenge = f'Bearer error="invalid_token", resource_metadata="{listener.url}{METADATA_PATH}", scope="a b"'
        link = f'<{listener.url}/next>; rel="next", <https://docs.example/>; rel="help"'
        return web.Response(status=401, headers={"WWW-Authenticate": challenge, "Link": link})

    listener = Listener(handle, 0)
    await listener.open()
    resource = f"http://localhost:{listener.port}/mcp"
    metadata = {"resource": resource, "authorization_servers": ["https://other.example", login.issuer]}
    server = SimpleNamespace(url=f"{listener.url}/mcp", resource=resource, metadata=metadata, paths=[])
    yield server
    await listener.close()


class Client:
    """Takes the steps of a login one at a time."""

    def __init__(self, http, url):
        self.http, self.url = http, url
        self.resource = f"{url}/mcp"

    async def discover(self):
        [self.issuer] = (await (await self.http.get(self.url + METADATA_PATH)).json())["authorization_servers"]
        response = await self.http.get(f"{self.url}/.well-known/oauth-authorization-server{URL(self.issuer).path}")
        self.metadata = await response.json()
        return response

    async def register(self):
        response = await self.http.post(self.metadata["registration_endpoint"], json={"redirect_uris": [REDIRECT_URI]})
        return await response.json()

    async def authorize(self, **changes):
        """Follow the redirects of a login. Return the URL at which they end."""
        asked = {"client_id": "client-0", "redirect_uri": REDIRECT_URI, "resource": self.resource, "state": "a b&c"}
        asked |= {"code_challenge": challenge_of(VERIFIER)} | changes
        page = URL(self.metadata["authorization_endpoint"]).with_query(asked)
        while page.port != 1 and (location := await self.location_of(page)):
            page = page.join(URL(location))
        return page

    async def location_of(self, page):
        return (await self.http.get(page, allow_redirects=False)).headers.get("Location")

    async def redeem(self, code, headers=None, **changes):
        form = {"grant_type": "authorization_code", "code": code, "code_verifier": VERIFIER, "client_id": "client-0"}
        form |= {"redirect_uri": REDIRECT_URI, "resource": self.resource} | changes
        return await self.http.post(self.metadata["token_endpoint"], data=form, headers=headers)


@asynccontextmanager
async def connected(upstream, *named, port=0):
    async with (
        http_proxy(upstream.url, authorization_servers=named, port=port) as (url, run),
        aiohttp.ClientSession() as http,
    ):
        client = Client(http, url)
        client.run = run
        yield client


@pytest.fixture
async def client(upstream, login):
    async with connected(upstream, login.issuer) as client:
        await client.discover()
        assert (await client.register())["redirect_uris"] == [REDIRECT_URI]
        yield client


async def test_the_token_is_for_the_upstream_and_nothing_secret_is_recorded_or_sent_there(client, login, upstream):
    answer = (await client.authorize()).query
    assert (answer["window"], answer["state"], answer["iss"]) == ("2", "a b&c", client.issuer)
    tokens = await (await client.redeem(answer["code"], {"Cookie": "a=1", "X-Api-Key": "k"})).json()
    assert login.audiences == {tokens["access_token"]: upstream.resource}
    assert not {"Cookie", "X-Api-Key"} & set(login.requests[-1].headers) and upstream.paths == [METADATA_PATH]
    await client.http.post(client.resource, data=" ".join(login.secrets))
    recorded = "".join(client.run.sim.commands)
    assert "POST /oauth/token" in recorded and [secret for secret in login.secrets if secret in recorded] == []


async def test_headers_lead_back_to_the_proxy(client):
    headers = (await client.http.get(client.resource)).headers
    assert headers["WWW-Authenticate"].endswith(f'resource_metadata="{client.url}{METADATA_PATH}", scope="a b"')
    assert headers["Link"] == f'<{client.url}/next>; rel="next", <https://docs.example/>; rel="help"'


@pytest.mark.parametrize("change", [{"code_verifier": "wrong"}, {"redirect_uri": "http://localhost:1/other"}])
async def test_the_server_still_refuses_a_wrong_token_request(client, change):
    response = await client.redeem((await client.authorize()).query["code"], **change)
    assert (response.status, await response.json()) == (400, {"error": "invalid_grant"})


@pytest.mark.parametrize("uri", ["http://localhost:1/other", "http://localhost:2/done?window=2", "app://done"])
async def test_the_server_still_refuses_a_redirect_uri_that_is_not_registered(client, login, uri):
    page = await client.authorize(redirect_uri=uri)
    assert str(page).startswith(f"{login.issuer}/authorize") and not login.secrets


async def test_a_resource_elsewhere_is_not_translated(client, login):
    code = (await client.authorize(resource="https://api.example/mcp")).query["code"]
    await client.redeem(code, resource="https://api.example/mcp")
    assert list(login.audiences.values()) == ["https://api.example/mcp"]


async def test_only_the_true_iss_becomes_the_issuer_that_the_client_expects(client, login):
    callback = URL(login.clients["client-0"][0])
    for iss in ("https://other.example", f"{login.issuer}/", client.issuer):
        assert URL(await client.location_of(callback.update_query(iss=iss))).query["iss"] != client.issuer
    assert "iss" not in URL(await client.location_of(callback)).query


@pytest.mark.parametrize("host", ["other.example", "localhost.other.example", "localhost:1@other.example", ""])
async def test_the_callback_redirects_only_to_this_machine(client, host):
    assert await client.location_of(f"{client.issuer}/callback/{host}/done?code=1") is None


async def test_a_wrong_issuer_is_left_for_the_client_to_refuse(client, login):
    assert client.metadata["issuer"] == client.issuer
    login.metadata = {"issuer": "https://other.example"}
    await client.discover()
    assert client.metadata["issuer"] == "https://other.example"


@pytest.mark.parametrize(
    "fault", [None, "resource host", "issuer slash", "issuer host", "client slash", "first server"]
)
async def test_a_mismatch_that_the_proxy_hides_gets_a_warning_with_both_values(upstream, login, fault, capsys):
    other_host = login.issuer.replace("127.0.0.1", "[::1]")  # never contacted
    change, values = {
        None: ({}, []),
        "resource host": ({"resource": upstream.resource}, [upstream.resource, upstream.url]),
        "issuer slash": ({"authorization_servers": [f"{login.issuer}/"]}, [f'"{login.issuer}/"', f'"{login.issuer}"']),
        "issuer host": ({"authorization_servers": [other_host]}, [other_host, f"contacts {login.issuer}"]),
        "client slash": ({"resource": f"{upstream.url}/"}, [f'"{upstream.url}/"', f'"{upstream.url}"']),
        "first server": (upstream.metadata | {"resource": upstream.url}, ["https://other.example", login.issuer]),
    }[fault]
    upstream.metadata = {"resource": upstream.url, "authorization_servers": [login.issuer]} | change
    async with connected(upstream, login.issuer) as client:
        await client.discover()
        await client.register()
        assert (await client.redeem((await client.authorize()).query["code"])).ok
    warnings = [line for line in capsys.readouterr().err.splitlines() if "warning" in line]
    assert any(all(value in line for value in values) for line in warnings) if fault else not warnings


async def test_metadata_that_a_web_page_could_not_read_directly_gets_a_warning(client, capsys):
    await client.http.get(f"{client.issuer}/.well-known/openid-configuration", headers={"Origin": "http://localhost:1"})
    assert "allows no other origin, so a direct login from a page at http://localhost:1" in capsys.readouterr().err


async def test_a_client_with_a_metadata_document_logs_in_after_following_the_advice(client, login, capsys):
    document = "https://client.example/client.json"  # never contacted
    login.metadata = {"client_id_metadata_document_supported": True}
    await client.discover()
    assert "client_id_metadata_document_supported" not in client.metadata
    assert "clients register dynamically" in capsys.readouterr().err

    login.metadata["registration_endpoint"] = None
    await client.discover()
    assert client.metadata["client_id_metadata_document_supported"]
    redirect_uri = "http://localhost:1/done"
    login.clients[document] = [redirect_uri]
    assert "code" not in (await client.authorize(client_id=document, redirect_uri=redirect_uri)).query
    login.clients[document] += re.findall(r"Add (\S+) to its redirect_uris", capsys.readouterr().err)
    answer = (await client.authorize(client_id=document, redirect_uri=redirect_uri)).query
    assert answer["iss"] == client.issuer
    assert (await client.redeem(answer["code"], client_id=document, redirect_uri=redirect_uri)).ok


async def test_the_description_of_an_error_is_recorded_without_credentials(client, login):
    login.error_details = {"error_description": "Code marlin-1 is not for swordfish", "debug": "herring"}
    await client.redeem("marlin-1", {"Authorization": f"Basic {b64encode(b'client-0:swordfish').decode()}"})
    await client.location_of(URL(login.clients["client-0"][0]).update_query(error="a", error_description="No consent"))
    recorded = "".join(client.run.sim.commands)
    assert "Code [redacted] is not for [redacted]" in recorded and "No consent" in recorded
    assert "herring" not in recorded


async def test_a_wrong_resource_is_left_for_the_client_to_refuse(client, upstream, capsys):
    upstream.metadata["resource"] = "https://other.example/mcp"
    assert await (await client.http.get(client.url + METADATA_PATH)).json() == upstream.metadata
    assert "is for https://other.example/mcp" in capsys.readouterr().err


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("is_named", [False, True])
async def test_a_token_endpoint_on_another_origin_must_be_named_too(upstream, login, is_named, capsys):
    async with authorization_server() as other:
        login.metadata = {"token_endpoint": f"{other.issuer}/token"}
        async with connected(upstream, login.issuer, *[other.issuer] * is_named) as client:
            assert (await client.discover()).ok == is_named
            await client.http.post(f"{client.issuer}/token", data={"code": "1"})
        assert len(other.requests) == is_named
        assert (f"Add --authorization-server {other.issuer}" in capsys.readouterr().err) != is_named


async def test_a_redirect_of_the_token_endpoint_is_not_followed(client, login):
    login.metadata = {"token_endpoint": f"{login.issuer}/moved"}
    await client.discover()
    assert (await client.redeem("code")).status == 502 and login.requests[-1].path == "/moved"


async def test_a_server_that_is_not_named_is_not_contacted(client, upstream, login, capsys):
    login.requests.clear()
    async with connected(upstream) as unnamed:
        metadata = await (await unnamed.http.get(unnamed.url + METADATA_PATH)).json()
        assert metadata == upstream.metadata | {"resource": unnamed.resource}
        response = await unnamed.http.post(f"{unnamed.url}{URL(client.issuer).path}/token", data={"code": "1"})
    assert response.status == 404 and not login.requests and not any("token" in path for path in upstream.paths)
    assert "Restart with --authorization-server https://other.example" in capsys.readouterr().err


async def test_a_login_continues_after_the_proxy_has_restarted(upstream, login):
    async with connected(upstream, login.issuer) as first:
        await first.discover()
        await first.register()
        code = (await first.authorize()).query["code"]
    async with connected(upstream, login.issuer, port=URL(first.url).port) as second:
        second.metadata = first.metadata
        assert (await second.redeem(code)).status == 200
    assert list(login.audiences.values()) == [upstream.resource]


async def test_a_server_of_2025_03_26_is_its_own_issuer(login):
    async with connected(SimpleNamespace(url=f"{login.issuer}/mcp")) as client:
        client.metadata = await (await client.http.get(f"{client.url}/.well-known/oauth-authorization-server")).json()
        await client.register()
        answer = (await client.authorize()).query
        assert client.metadata["issuer"] == answer["iss"] == client.url
        await client.redeem(answer["code"])
    assert list(login.audiences.values()) == [f"{login.issuer}/mcp"]


@pytest.mark.parametrize(
    ("step", "advice"),
    [
        (lambda client: client.redeem("c", {"DPoP": "proof"}), "Use bearer tokens"),
        (lambda client: client.redeem("c", client_assertion="signed"), "Use a client secret"),
        (lambda client: client.authorize(client_id="preregistered"), "/callback/localhost:1/done"),
        (lambda client: client.authorize(redirect_uri="app://done"), "redirect URI on localhost"),
        (lambda client: client.http.get(client.url), "/mcp, with the server's path"),
        (lambda client: client.http.get(client.resource, headers={"Authorization": "Bearer a"}), "Log in again"),
    ],
)
async def test_an_arrangement_that_cannot_work_is_explained(client, step, advice, capsys):
    await step(client)
    assert advice in capsys.readouterr().err and advice in "".join(client.run.sim.commands)


@pytest.mark.parametrize(
    ("upstream_url", "host", "advice"),
    [("https://mcp.example/mcp", "192.0.2.1", "remove --host"), ("http://mcp.example/mcp", "127.0.0.1", "https URL")],
)
def test_oauth_is_offered_only_on_loopback_and_never_hides_plain_http(upstream_url, host, advice):
    upstream, given = Upstream(upstream_url), []
    resource = ProtectedResource(upstream, AuthorizationServers(upstream, (), host), given.append)
    assert resource.rewrite_metadata({"resource": upstream_url}, "http://proxy") == {"resource": upstream_url}
    assert advice in given[0]
    with pytest.raises(SwarmscopeError, match=advice):
        AuthorizationServers(upstream, ["https://auth.example"], host)


@pytest.mark.parametrize("url", ["auth.example", "http://auth.example", "https://me:hunter2@auth.example", ""])
def test_an_invalid_authorization_server_is_refused(url, capsys):
    arguments = ["--upstream", "http://127.0.0.1:1", "--port", "0", "--authorization-server", url]
    assert main(["watch", "http", *arguments, "--time-limit", "1ms"]) == 2
    error = capsys.readouterr().err
    assert "must be an https URL" in error and "hunter2" not in error
