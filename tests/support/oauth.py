"""A strict OAuth authorization server on a loopback port, for the tests of `watch http`."""

import base64
import hashlib
import json
import secrets
from contextlib import asynccontextmanager
from urllib.parse import parse_qsl

from aiohttp import web
from yarl import URL

from app.runs.real_programs.watch.listener import Listener


def challenge_of(verifier):
    return base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest()).rstrip(b"=").decode()


class AuthorizationServer:
    """Checks redirect URIs, PKCE and resources, and binds each token to the resource that was asked for.

    Its login page is a separate step, as in a real server. `metadata` overrides parts of its metadata, and
    None removes one.
    """

    def __init__(self, *, sends_iss=True, path=""):
        self.listener = Listener(self._handle, 0)
        self.metadata = {}
        self.error_details = {}  # further members of an error of the token endpoint
        self.requests = []
        self.audiences = {}  # by access token
        self.secrets = []  # every code, verifier and token
        self.clients = {}  # id → redirect URIs
        self.grant_types = []
        self._sends_iss = sends_iss
        self._path = path
        self._grants = {}  # code or refresh token → the parameters of its authorization request

    @property
    def issuer(self):
        return self.listener.url + self._path

    async def _handle(self, request):
        self.requests.append(request)
        body = await request.text()
        if request.path == f"/.well-known/oauth-authorization-server{self._path}":
            return web.json_response({name: one for name, one in self._metadata().items() if one is not None})
        match request.path:
            case "/register":
                client = json.loads(body) | {"client_id": f"client-{len(self.clients)}"}
                self.clients[client["client_id"]] = client["redirect_uris"]
                return web.json_response(client | {"token_endpoint_auth_method": "none"}, status=201)
            case "/authorize":
                if request.query["redirect_uri"] not in self.clients.get(request.query["client_id"], ()):
                    return web.Response(status=400, text="unknown redirect URI")
                return web.Response(status=302, headers={"Location": f"/login?{request.raw_path.partition('?')[2]}"})
            case "/login":
                return self._log_in(dict(request.query))
            case "/token":
                return self._issue(dict(parse_qsl(body)))
            case "/moved":
                return web.Response(status=307, headers={"Location": "/token"})
        return web.Response(status=404)

    def _metadata(self):
        return {
            "issuer": self.issuer,
            "authorization_endpoint": f"{self.listener.url}/authorize",
            "token_endpoint": f"{self.listener.url}/token",
            "registration_endpoint": f"{self.listener.url}/register",
            "response_types_supported": ["code"],
            "grant_types_supported": ["authorization_code", "refresh_token"],
            "token_endpoint_auth_methods_supported": ["none"],
            "code_challenge_methods_supported": ["S256"],
            "authorization_response_iss_parameter_supported": self._sends_iss,
        } | self.metadata

    def _log_in(self, asked):
        answer = {"code": self._new_secret(), "state": asked.get("state"), "iss": self._sends_iss and self.issuer}
        self._grants[answer["code"]] = asked
        location = URL(asked["redirect_uri"]).extend_query({name: one for name, one in answer.items() if one})
        return web.Response(status=302, headers={"Location": str(location)})

    def _issue(self, form):
        asked = self._grants.pop(form.get("code") or form.get("refresh_token"), None)
        if asked is None or any(form.get(name) != asked.get(name) for name in ("client_id", "resource")):
            return web.json_response({"error": "invalid_grant"} | self.error_details, status=400)
        if "code" in form:
            self.secrets.append(verifier := form["code_verifier"])
            if (challenge_of(verifier), form["redirect_uri"]) != (asked["code_challenge"], asked["redirect_uri"]):
                return web.json_response({"error": "invalid_grant"} | self.error_details, status=400)
        self.grant_types.append(form["grant_type"])
        tokens = {"access_token": self._new_secret(), "refresh_token": self._new_secret(), "token_type": "Bearer"}
        self.audiences[tokens["access_token"]] = asked.get("resource")
        self._grants[tokens["refresh_token"]] = asked
        return web.json_response(tokens | {"expires_in": 3600})

    def _new_secret(self):
        self.secrets.append(secrets.token_hex(8))
        return self.secrets[-1]


@asynccontextmanager
async def authorization_server(**options):
    server = AuthorizationServer(**options)
    await server.listener.open()
    try:
        yield server
    finally:
        await server.listener.close()
