"""The options of `swarmscope serve`."""

import sys

import pytest

pytestmark = pytest.mark.posix


@pytest.fixture(autouse=True)
def started(monkeypatch):
    """Collect the servers that would start."""
    servers = []
    monkeypatch.delenv("SWARMSCOPE_TOKEN", raising=False)
    monkeypatch.setattr("app.entry.serve.server.serve", lambda server, announce: servers.append(server) or 0)
    return servers


def test_the_default_is_loopback_with_a_new_token(run_cli, started):
    run_cli("serve")
    run_cli("serve")
    assert [(server.site.host, server.site.port) for server in started] == [("127.0.0.1", 8000)] * 2
    assert started[0].site.token != started[1].site.token


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("gosip", "did you mean"),
        ("./missing.py", "missing.py cannot be read"),
        ("gossip -p agents=0", "agents"),
        ("voting -p profile=missing.soc", "missing.soc cannot be read"),
        ("-p agents=5", "-p needs a SCENARIO"),
        ("--seed 0", "--seed needs a SCENARIO"),
        ("--token short", "the token must have 16"),
        ("--host 0.0.0.0", "add --public-url"),
        ("--public-url example.org", "write it like https://"),
        ("--max-visitors 0", "--max-visitors"),
    ],
)
def test_bad_options_are_refused_before_the_server_starts(run_cli, started, arguments, message):
    assert message in run_cli(f"serve {arguments}", status=2).err
    assert not started


def test_a_missing_extra_is_named(run_cli, monkeypatch):
    monkeypatch.setitem(sys.modules, "textual_serve", None)
    assert "serve needs the package textual_serve; install it with: " in run_cli("serve", status=2).err


def test_the_operator_sees_the_warnings_about_input_files(run_cli, tmp_path):
    (tmp_path / "net.edges").write_text("a b\nb c\n", encoding="utf-8")
    errors = run_cli(f"serve gossip -p topology={tmp_path}/net.edges -p k=9").err
    assert errors.count("warning: k=9 has no effect") == 1
