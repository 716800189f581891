"""Which hosts and origins belong to the server."""

import pytest

from app.entry.serve.site import Site

TOKEN = "0123456789abcdef"
LOCAL = Site("127.0.0.1", 8000, TOKEN)
PROXIED = Site("127.0.0.1", 8000, TOKEN, "https://Swarm.example.org/class/")


@pytest.mark.parametrize("host", ["127.0.0.1:8000", "localhost:8000", "LOCALHOST:8000", "[::1]:8000"])
def test_loopback_names_are_accepted(host):
    assert LOCAL.accepts_host(host)
    assert LOCAL.accepts_origin(f"http://{host}")


@pytest.mark.parametrize(
    "host", ["", "localhost", "localhost:8001", "localhost.example.org:8000", "a@localhost:8000", "[::1", "localhost:x"]
)
def test_other_names_and_ports_are_refused(host):
    assert not LOCAL.accepts_host(host)
    assert not LOCAL.accepts_origin(f"http://{host}")


def test_the_public_url_adds_one_origin():
    assert PROXIED.link == f"https://Swarm.example.org/class/?token={TOKEN}"
    assert PROXIED.accepts_host("swarm.example.org")
    assert PROXIED.accepts_origin("https://swarm.example.org")
    assert not PROXIED.accepts_origin("http://swarm.example.org")
    assert not PROXIED.accepts_origin("null")
    assert not LOCAL.accepts_host("swarm.example.org")


def test_only_plain_http_beyond_loopback_counts_as_exposed():
    assert not LOCAL.is_exposed_without_tls
    assert not PROXIED._replace(host="0.0.0.0").is_exposed_without_tls
    assert LOCAL._replace(host="192.0.2.1").is_exposed_without_tls
