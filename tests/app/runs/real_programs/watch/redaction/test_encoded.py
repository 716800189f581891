"""Base64 is removed if its text holds a credential."""

import json
from base64 import b64encode, encodebytes, urlsafe_b64encode

import pytest

from app.runs.real_programs.watch.redaction import REDACTED, Redactor


@pytest.mark.parametrize("encode", [b64encode, encodebytes, urlsafe_b64encode])
@pytest.mark.parametrize("start", ["", "# Größe???\n" * 20])
def test_only_base64_with_a_credential_is_removed(encode, start):
    def file_with(text):
        return {"content": encode((start + text).encode()).decode().strip(), "encoding": "base64"}

    secret, public = file_with("DB_PASSWORD=swordfish\n"), file_with("DB_HOST=localhost\n")
    redactor = Redactor(exempt=["content"])  # Base64 is also a long generated word
    for shown in (redactor.json([secret, public]), json.loads(redactor.text(json.dumps([secret, public])))):
        assert shown[0]["content"] in (REDACTED, f"{REDACTED} (5 lines)") and shown[1] == public


def test_a_known_credential_is_found_in_base64():
    login = b64encode(b"ada:swordfish").decode()
    assert Redactor({"PASSWORD": "swordfish"}).text(f"sent {login} twice") == f"sent {REDACTED} twice"
