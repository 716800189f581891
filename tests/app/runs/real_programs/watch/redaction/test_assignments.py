"""A credential is removed from each form of assignment, and the code around it stays readable."""

import json

import pytest

from app.runs.real_programs.watch.redaction import REDACTED, Redactor

CONTEXTS = ["{}", "PORT=1\n{}\nHOST=a", "import os\n{}\nprint(1)\n"]
ENCODINGS = [str, lambda text: json.dumps({"content": text}), lambda text: repr([text])]


def redacted(text):
    return Redactor().text(text, limit=1_000)


def assert_only_secret_is_removed(line, secret):
    for context in CONTEXTS:
        text = context.format(line)
        assert redacted(text.replace("§", secret)) == text.replace("§", REDACTED)
        for encode in ENCODINGS[1:]:
            assert secret[-4:] not in redacted(encode(text.replace("§", secret)))


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("secret", ["Zq23Hs82jdKw", "swordfish", "p@ss-w0rd!"])
@pytest.mark.parametrize(
    "line",
    [
        'os.environ["SERVICE_TOKEN"] = "§"',
        "app.base.config['SECRET_KEY'] = '§'",
        "app.base.config['SECRET_KEY'] = os.getenv('NAME') or '§'",
        'headers["X-API-Key"]="§"',
        'config[:password] ||= "§"',
        'if form["password"] == "§":',
        'var dbPassword string = "§"',
        '\tapiKey   string = "§"',
        'Dim password As String = "§"',
        '#define WIFI_PASSWORD "§"',
        '#define API_TOKEN L"§" // note',
        'ds.setPassword("§");',
        "user.set_password('§')",
        'builder.apiKey("§").model("small").build();',
        'char password[] = "§";',
        'const char token[32] PROGMEM = "§";',
        "ENV API_TOKEN §",
        'ENV API_TOKEN "§"',
        "setenv DB_PASSWORD §",
        'password, user = "§", "bob"',
        'port, token, user := 5432, "§", "bob"',
    ],
)
def test_an_assigned_string_is_removed(line, secret):
    assert_only_secret_is_removed(line, secret)


def test_a_string_that_is_cut_is_removed():
    assert redacted('env["TOKEN"] = "swordf') == f'env["TOKEN"] = "{REDACTED}'


@pytest.mark.parametrize("context", CONTEXTS)
@pytest.mark.parametrize("line", ['user, password = "bob", "§"', "const [user, token] = ['bob', '§'];"])
def test_the_last_value_of_a_multiple_assignment_is_removed(context, line):
    for encode in ENCODINGS:
        assert "swordfish" not in redacted(encode(context.format(line).replace("§", "swordfish")))


@pytest.mark.parametrize("secret", ["zqaa zqbb zqcc zqdd", "zqaa&zqbb;zqcc,zqdd"])
@pytest.mark.parametrize(
    "line",
    [
        "GMAIL_APP_PASSWORD=§",
        "export MNEMONIC=§ # note",
        "# SMTP_PASS=§",
        "     3\tSMTP_PASS=§",
        ".env:3:SMTP_PASS=§",
        "  - SMTP_PASS=§",
        "mail.password=§",
        "SMTP_PASS=§ PORT=25",
        "ENV SMTP_PASS §",
    ],
)
def test_a_setting_loses_all_its_words(line, secret):
    assert_only_secret_is_removed(line, secret)


@pytest.mark.parametrize(
    "line",
    [
        'headers["Authorization"] = f"Bearer {token}"',
        'config["SECRET_KEY"] = os.environ["SECRET_KEY"]',
        'headers["Accept"] = "text/plain"',
        'ds.setPassword(settings.get("word"));',
        'def connect(address=None, token=None, serializer="pickle"):',
        "#define PASSWORD_LENGTH 12",
        "ENV API_TOKEN $API_TOKEN",
        'token, rest = parse(line, "strict")',
    ],
)
def test_an_assignment_without_a_credential_is_kept(line):
    for encode in ENCODINGS:
        text = encode(f"import os\n{line}\n")
        assert redacted(text) == text
