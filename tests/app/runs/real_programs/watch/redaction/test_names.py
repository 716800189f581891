"""Secret names lose their values, and settings, lookup keys and exempt names keep them."""

import json
import subprocess
import sys

import pytest

from app.entry.commandline.cli import main
from app.runs.real_programs.watch.redaction import REDACTED, Redactor
from tests.support.watching import SWARMSCOPE, tool_call

GENERATED = "Zq81x7Kd02mPv5L"  # too short to be hidden wherever it stands


def notations(name, value):
    texts = [f"{name}={value}", f'export {name}="{value}"', f"{name}: {value}", json.dumps({name: value})]
    return [*texts, {name: value}, {"name": name, "value": value}]


@pytest.mark.parametrize(
    "name",
    [
        *("AZURE_OPENAI_KEY", "API_KEY_PROD", "SECRET_KEY_BASE", "secret_key_base", "VAULT_ENC_KEY", "NONCE_SALT"),
        *("GITHUB_TOKEN_CI", "DB_PASSWORD_REPLICA", "COSMOS_PRIMARY_KEY", "CENTRAL_AUTH_HEADER", "WALLET_MNEMONIC"),
    ],
)
def test_a_secret_name_loses_any_value(name):
    for value in notations(name, "swordfish"):
        assert "swordfish" not in str(Redactor().json(value))


@pytest.mark.parametrize("name", ["maps_key", "stripeKey", "APP_KEYS", "SLACK_WEBHOOK_URL", "token_for_ci"])
def test_a_suspect_name_loses_only_a_generated_value(name):
    for value in notations(name, GENERATED):
        assert GENERATED not in str(Redactor().json(value))
    assert Redactor().json(notations(name, "PROJ-12")) == notations(name, "PROJ-12")


@pytest.mark.parametrize(
    "name",
    ["sort_key", "SORT_KEY", "idempotencyKey", "SOLANA_PUBLIC_KEY", "API_KEY_PREFIX", "TOKEN_URL", "MAX_TOKENS"],
)
def test_a_setting_or_a_lookup_key_keeps_its_value(name):
    assert Redactor().json(notations(name, GENERATED)) == notations(name, GENERATED)


@pytest.mark.parametrize("name", ["session_id", "sessionId", "SESSION_ID", "args.session_id"])
def test_an_exempt_name_keeps_its_value(name):
    long = GENERATED * 2
    redactor = Redactor({"SESSION_ID": long}, exempt=["session-id"])
    values = [*notations(name, long), f"user,{name}\nada,{GENERATED}", ["--session-id", long]]
    assert redactor.json(values) == values
    assert redactor.headers([("Session-Id", long)]) == {"session-id": long}


def test_a_bare_key_keeps_its_value():
    values = [{"key": "PROJ-12"}, {"key": GENERATED}, f"key={GENERATED}"]
    assert Redactor().json(values) == values


@pytest.mark.integration
def test_no_redact_applies_to_the_whole_of_a_long_body_in_a_recording(tmp_path):
    recording = tmp_path / "run.swarm"
    call = tool_call(1, text="word " * 2_000 + f"session_id={GENERATED} password=swordfish")
    options = ["--no-redact", "session_id", "--record", recording, "--socket", tmp_path / "s"]
    command = [*SWARMSCOPE, "watch", "mcp", *options, "--", sys.executable, "-c", "import sys; sys.stdin.read()"]
    subprocess.run(command, input=json.dumps(call) + "\n", text=True, check=True, capture_output=True)
    assert f"session_id={GENERATED} password={REDACTED}" in recording.read_text()


@pytest.mark.parametrize("name", ["", "*", "token,auth"])
def test_no_redact_takes_one_name(name, capsys):
    assert main(["watch", "otlp", "--port", "0", "--time-limit", "1ms", "--no-redact", name]) == 2
    assert "repeat the option" in capsys.readouterr().err


def test_an_exemption_covers_no_other_name_and_no_known_format():
    value = {"api_token": "a", "token": {"password": "b", "id": f"ghp_{GENERATED}"}}
    hidden = {"api_token": REDACTED, "token": {"password": REDACTED, "id": REDACTED}}
    assert Redactor(exempt=["token"]).json(value) == hidden
