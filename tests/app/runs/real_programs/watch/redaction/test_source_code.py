"""Source code, tracebacks and error messages stay readable, and the credentials in and beside them do not."""

import inspect
import json
from importlib import import_module

import pytest

from app.runs.real_programs.watch.redaction import REDACTED, Redactor

PYTHON = """\
def log_in(user, password: str, token: Optional[str] = None, *, auth=None) -> Token:
    '''Log in.

    password: The password of the user.
    '''
    if not token:
        password = password or getpass("\\nPassword: ")
        token = fetch(user, password=password, api_key=os.environ["API_KEY"])
    elif token == "guest" or kind is token.NAME: return None
    print("token=" + token, f"password={password}")
    return {"Authorization": f"Bearer {token}", "session_id": session.id}
"""
TRACEBACK = """\
Traceback (most recent call last):
  File "/srv/shop/auth.py", line 12, in log_in
    token = fetch(
            ^^^^^^
  File "/srv/shop/token.py", line 40, in fetch
    connect(user=name, password=word)
  File "/srv/shop/token.py", line 52, in connect
    if not self.credentials:
           ^^^^^^^^^^^^^^^^
jwt.exceptions.DecodeError: Not enough segments
"""
READABLE = {
    "python": PYTHON,
    "numbered": "".join(f"{number:6}\t{line}\n" for number, line in enumerate(PYTHON.splitlines())),
    "diff": "".join(f"+{line}\n" for line in PYTHON.splitlines()),
    "crlf": PYTHON.replace("\n", "\r\n"),
    "fragment": "if not token:\n    raise ValueError\nprint(1)",
    "quoted": 'if field == "password":\n    # Ask again.\n    password = config.get(section, "password")',
    "constants": 'import re\nTHEME_KEY = "theme"\nZIP_SIGNATURE = 0x08074b50\nre.match(r"auth=(.*)", line)',
    "grep": "shop/auth.py:12:    token = request.headers.get('X-Token')",
    "traceback": TRACEBACK,
    "typescript": "interface Login {\n  password: string;\n  token: Token | null;\n}\n"
    "const getToken = async (id) => {\n  const apiKey = process.env.API_KEY ?? '';\n"
    "  return send({ Authorization: `Bearer ${apiKey}`, secret: config.secret });\n};\n",
    "go": 'func login(c *Config) error {\n\ttoken := os.Getenv("TOKEN")\n\tuser := User{\n\t\tPassword: c.Word,\n\t}\n'
    '\treturn fmt.Errorf("read token: %w", err)\n}\n',
    "rust": "use crate::auth::Login;\nfn check(token: &str, secret: Option<String>) -> bool {\n"
    "    let token = Token::parse(token)?;\n    true\n}\n",
    "java": "public void setPassword(String given) {\n    this.password = given;\n    String token = next;\n}\n",
    "c": '#include <string.h>\nint main(void) {\n    char *token = strtok(line, ",");\n    token = node->next;\n}\n',
    "ruby": "def login(user)\n  @token = ENV['TOKEN']\n  post(password: user.password)\nend\n",
    "shell": '#!/bin/sh\nTOKEN=$(cat token.txt)\nexport API_KEY="$TOKEN"\nlogin --token "$TOKEN"\n',
    "java trace": "com.shop.auth.LoginException: No user\n\tat com.shop.Auth.run(Auth.kt:12)\n",
    "node trace": "SyntaxError: Unexpected token: '}'\n    at run (/srv/auth.mjs:3:9)\n",
    "reason": "invalid token: expired",
    "go error": "failed to refresh token: connection refused",
    "validation": "password: must be at least 8 characters",
}
ENCODINGS = [str, lambda text: json.dumps({"path": "a", "content": text}), lambda text: repr([text])]


def redacted(text):
    return Redactor().text(text, limit=1_000_000)


@pytest.mark.parametrize("encode", ENCODINGS, ids=["plain", "json", "repr"])
@pytest.mark.parametrize("name", READABLE)
def test_code_and_errors_are_kept(name, encode):
    assert redacted(encode(READABLE[name])) == encode(READABLE[name])


def test_a_traceback_is_kept_when_it_arrives_line_by_line():
    redactor, context = Redactor(), ""
    for line in (TRACEBACK * 2).splitlines():
        shown, context = redactor.log_chunk(context, f"\n{line}")
        assert shown == f"\n{line}"


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("secret", ["swordfish", "Zq81x7Kd02mPv5Lr", "hunter2", "p@ss-w0rd!", "48151623"])
@pytest.mark.parametrize(
    "line",
    [
        'password = "§"',
        'password: str = "§"',
        'token = os.getenv("TOKEN", "§")',
        'key = os.getenv("API_KEY", "§")',
        'const apiKey = process.env.KEY || "§";',
        'secret := []byte("§")',
        'connect(user="ada", password="§")',
        'client = Client(auth=(user, "§"))',
        'if password == "§":',
        'if not password: password = "§"',
        'headers = {"X-Api-Key": "§"}',
        'const url = "host=db password=§ port=1";',
        "# password: §",
        "DB_PASSWORD=§",
        "password = §",
        "  password: §",
        "  token: §",
        "ValueError: invalid token: §",
        "ValueError: User(name=ada, password=§, id=1)",
    ],
)
def test_a_credential_in_or_beside_code_is_removed_and_nothing_else(line, secret):
    text = f"{PYTHON}{line}\n{TRACEBACK}"
    assert redacted(text.replace("§", secret)) == text.replace("§", REDACTED)
    for encode in ENCODINGS[1:]:
        assert secret not in redacted(encode(text.replace("§", secret)))


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("code", ["", PYTHON])
@pytest.mark.parametrize(
    "text",
    [
        "password:\n  swordfish",
        "with this password:\n  swordfish",
        "the user and password: swordfish",
        "if asked, password: swordfish",
        "password: correct horse swordfish staple",
        "password = correct horse swordfish staple",
        "password: not swordfish",
        "password: expired swordfish77",
        "password={swordfish}",
        "password=a(swordfish)",
        "password: <swordfish>x",
        "password==swordfish",
        'token == "my-swordfish"',
        "token == 7swordfish7",
        "token = a(swordfish",
        "token = 9)swordfish",
        "  token: my-swordfish,",
        "passwords: [swordfish, marlin]",
        "credentials: {user: ada, key: swordfish}",
        "Cookie: user=ada; id=swordfish",
        "Error: Authorization: Bearer swordfish",
        "user,password\nada,swordfish",
        'SIGNING_KEY = "amber swordfish cedar"',
        'HMAC_KEY = "amber swordfish cedar"',
        'api_token = "amber.swordfish"',
        *(f"SRC := $(wildcard *.c)\nDB_PASSWORD {sign} swordfish" for sign in (":=", "::=", "?=", "+=")),
        "SRC := $(wildcard *.c)\n  api_token := swordfish",
    ],
)
def test_data_that_resembles_code_or_prose_is_removed(code, text):
    for encode in ENCODINGS:
        assert "swordfish" not in redacted(encode(code + text))


def test_a_removal_of_several_lines_says_how_many_and_ends_with_the_block():
    text = "Note\n  Use these credentials:\n    user: ada\n    key: swordfish\n  city: Oslo"
    expected = f"Note\n  Use these credentials:{REDACTED} (2 lines)\n  city: Oslo"
    assert (redacted(text), redacted(json.dumps(text))) == (expected, json.dumps(expected))


@pytest.mark.integration
@pytest.mark.parametrize("module", ["fnmatch", "logging.handlers", "plistlib", "subprocess", "xmlrpc.client"])
def test_a_module_of_the_standard_library_is_kept(module):
    source = inspect.getsource(import_module(module))
    assert Redactor().identifier(source, len(source)) == source  # a few date formats look like long generated words
