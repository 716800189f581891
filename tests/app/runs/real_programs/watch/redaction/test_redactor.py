"""Credentials are removed, and other content is kept."""

import html
import json
from urllib.parse import quote

import pytest

from app.runs.real_programs.watch.redaction import REDACTED, Redactor

SECRET = "hunter2hunter2"


@pytest.mark.parametrize(
    "text",
    [
        f"Authorization: Bearer {SECRET}",
        f"sent bearer {SECRET} twice",
        f"redis://:{SECRET}@localhost:6379/0",
        f"postgres://me:p@{SECRET}@db/x",
        f"see https://example.com/a?x=1&code={SECRET}",
        f"https://example.com/a?{SECRET}",
        f"https://example.com/#access_token={SECRET}",
        f"DB_PASSWORD={SECRET} make",
        f"password: 'two {SECRET}'",
        json.dumps({"apiKey": f'a "b {SECRET}'}),
        json.dumps(json.dumps({"client_secret": f"a {SECRET}"})),
        f"code={SECRET}&grant_type=authorization_code&code_verifier={SECRET}",
        json.dumps({"grant_type": "authorization_code", "code": SECRET}),
        f"sk-ant-{SECRET}",
        f"ghp_{SECRET}",
        f"server --api-key {SECRET} --verbose",
        f"curl -u ada:{SECRET} localhost",
        f"curl --user='ada:{SECRET}' localhost",
        f'<wsse:Password Type="text">a {SECRET}</wsse:Password>',
        json.dumps(["server", "--token", SECRET]),
        json.dumps([["Accept", "*/*"], ["X-Api-Key", SECRET]], indent=2),
        json.dumps(json.dumps([{"name": "DB_PASSWORD", "value": SECRET}])),
        repr([("x-api-key", SECRET)]),
        f"eyJhbGciOiJIUzI1NiJ9.{SECRET}.abc",
        f"-----BEGIN RSA PRIVATE KEY-----\n{SECRET}",
    ],
)
def test_credentials_in_text_are_removed(text):
    assert "hunter2" not in Redactor().text(text)


@pytest.mark.parametrize(
    "text",
    [
        "Basic arithmetic",
        "the bearer of news",
        "max_tokens=500",
        "exit code=137",
        "task-oriented-programming",
        "docker run -u 1000:1000 image",
        "date -u +%H:%M",
        "<author>Ada</author>",
        '{"required": ["password", "user"]}',
    ],
)
def test_ordinary_text_is_kept(text):
    assert Redactor().text(text) == text


def test_fields_are_removed_by_name():
    kept = {"progressToken": 7, "author": "Ada", "key": "colour"}
    secret = {"X-Api-Key": [SECRET], "env": [{"name": "TOKEN", "value": 123456}], "argv": ["--token", "abc"]}
    hidden = {"X-Api-Key": REDACTED, "env": [{"name": "TOKEN", "value": REDACTED}], "argv": ["--token", REDACTED]}
    assert Redactor().json(kept | secret) == kept | hidden


def test_credentials_in_lists_are_removed():
    value = {"headers": [["X-Api-Key", SECRET]], "argv": ["-u", f"ada:{SECRET}"], "required": ["password", "user"]}
    assert Redactor().json(value) == value | {"headers": [["X-Api-Key", REDACTED]], "argv": ["-u", f"ada:{REDACTED}"]}


@pytest.mark.parametrize(
    "reveal",
    [
        lambda redactor: redactor.headers([("Authorization", f"Token {SECRET}")]),
        lambda redactor: redactor.headers([("Cookie", f"id={SECRET}; a=b")]),
        lambda redactor: redactor.url(f"/mcp?key={SECRET}"),
        lambda redactor: redactor.url(f"http://me:{SECRET}@localhost/"),
        lambda redactor: redactor.arguments(["server", "--api-key", SECRET]),
        lambda redactor: redactor.arguments(["server", f"--token={SECRET}"]),
        lambda redactor: redactor.arguments(["server", "--header", f"X-Key: {SECRET}"]),
        lambda redactor: redactor.arguments(["server", "--user", f"ada:{SECRET}"]),
        lambda redactor: redactor.arguments(["sh", "-c", f"server --token '{SECRET}'"]),
        lambda redactor: redactor.json({"echo": SECRET, "password": SECRET}),
    ],
)
def test_a_credential_is_also_removed_where_it_recurs(reveal):
    redactor = Redactor()
    assert SECRET not in str(reveal(redactor))
    assert redactor.text(f"you sent {SECRET}") == f"you sent {REDACTED}"


def test_a_secret_is_not_cut_in_half():
    redactor = Redactor({"SERVICE_KEY": SECRET, "PWD": "/home/ada"})
    assert redactor.text(f"/home/ada {SECRET} and more", limit=17) == "/home/ada [redac…"


def test_only_known_header_values_are_kept():
    headers = [("Content-Type", "text/plain"), ("X-Anything", "1")]
    assert Redactor().headers(headers) == {"content-type": "text/plain", "x-anything": REDACTED}


def test_deep_and_large_values_are_cut():
    deep = []
    for _ in range(5000):
        deep = [deep]
    assert len(json.dumps(Redactor().json([deep, "\ud800", ["x"] * 100_000]))) < 5000


LOGIN = {"credentials": {"user": "bob", "key": SECRET}, "city": "Oslo"}
HIDDEN_LOGIN = {"credentials": REDACTED, "city": "Oslo"}


@pytest.mark.parametrize("depth", range(1, 9))
def test_json_inside_strings_loses_the_whole_value_and_stays_valid(depth):
    text, expected = LOGIN, HIDDEN_LOGIN
    for _ in range(depth):
        text, expected = json.dumps({"text": text}), json.dumps({"text": expected})
    assert Redactor().text(text, limit=10_000) == expected


@pytest.mark.parametrize(
    "text",
    [
        f'He said "no: {json.dumps(LOGIN)}',
        json.dumps(json.dumps(LOGIN)).replace('\\"', "\\u0022"),
        f'{{"pass\\u0077ord": ["{SECRET}"], "city": "Oslo"}}',
        json.dumps({"API Key": [SECRET], "city": "Oslo"}),
        json.dumps({"db.credentials.0.key": SECRET, "city": "Oslo"}),
        f'{{"password": "a"b {SECRET}", "city": "Oslo"}}',
        f'{{"password": two {SECRET}, "city": "Oslo"}}',
        f'{{"credentials": {{"user": "b"ob", "key": "}}{SECRET}"}}, "city": "Oslo"}}',
        f"{{credentials: {{user: bob's, key: {SECRET}}}, city: Oslo}}",
        repr(json.dumps({"password": f'a", "{SECRET}', "city": "Oslo"})),
        f"Config(credentials=Login(user='bob', key='{SECRET}'), city='Oslo')",
        f"auth=<Login user=<bob> key={SECRET}> city=Oslo",
        f"auth=('bob', '{SECRET}') city=Oslo",
        repr({b"password": b"a " + SECRET.encode(), b"city": b"Oslo"}),
        f"db:\n  credentials:\n    user: bob\n    key: {SECRET}\n  city: Oslo",
        f"secrets:\n- a\n- {SECRET}\ncity: Oslo",
        f"private_key: |\n  a\n\n  {SECRET}\ncity: Oslo",
        f"env:\n- name: DB_PASSWORD\n  value: two {SECRET}\n- name: CITY\n  value: Oslo",
        json.dumps({"text": f"credentials:\n  key: {SECRET}\ncity: Oslo"}),
        f'password = """\n{SECRET}\n"""\ncity = "Oslo"',
        f"Cookie: a=1; b={SECRET}\r\nCity: Oslo",
        f'curl -H "Cookie: a=1; b={SECRET}" Oslo',
        f"Invalid API key: {SECRET} in Oslo",
        f"**Password:** {SECRET} in Oslo",
        f"<credentials><user>bob</user><key>{SECRET}</key></credentials><city>Oslo</city>",
        f'<add key="ApiKey" value="{SECRET}"/><add key="City" value="Oslo"/>',
        "data=" + quote(json.dumps(LOGIN)),
        html.escape(json.dumps(LOGIN)),
        json.dumps(["user", "bob", "password", SECRET, "city", "Oslo"]),
        json.dumps([{"Value": {"a": SECRET}, "Type": "x", "Name": "token"}, {"Value": "Oslo", "Name": "city"}]),
        json.dumps(["Oslo", {"value": SECRET * 1_000, "name": "token"}]),
    ],
)
def test_the_whole_value_goes_in_any_notation_and_its_neighbours_stay(text):
    shown = Redactor().text(text)
    assert "hunter2" not in shown and "Oslo" in shown


@pytest.mark.parametrize("value", [0, 1, True, 2.5, "", [], [SECRET], {"a": {"b": SECRET}}])
def test_a_value_of_any_type_goes(value):
    assert Redactor().json({"token": value}) == {"token": REDACTED}
    assert json.loads(Redactor().text(json.dumps({"token": value or "x"}))) == {"token": REDACTED}


def test_a_null_shows_that_a_credential_is_missing():
    assert Redactor().json({"token": None, "text": '{"token": null}'}) == {"token": None, "text": '{"token": null}'}


def test_flattened_attributes_are_read_as_the_objects_that_they_stand_for():
    kept = {"h.0.name": "Cookie", "h.1.name": "Accept", "h.1.value": "*/*", "llm.token_count.total": 7}
    secret = {"h.0.value": SECRET, "args.credentials.key": SECRET}
    assert Redactor().json(kept | secret) == kept | dict.fromkeys(secret, REDACTED)


def test_the_name_of_a_pair_is_found_beyond_the_cut():
    pair = {"value": SECRET, **{f"field{number}": 0 for number in range(500)}, "name": "token"}
    assert Redactor().json(pair)["value"] == REDACTED


@pytest.mark.parametrize("source", [LOGIN, json.dumps(LOGIN)])
def test_the_key_inside_a_secret_object_is_also_removed_where_it_recurs(source):
    shown = Redactor().json([f"{SECRET} of bob was refused", source])
    assert shown[0] == f"{REDACTED} of bob was refused"


def test_the_words_of_a_schema_are_not_taken_for_credentials():
    redactor = Redactor()
    redactor.json({"properties": {"password": {"type": "string", "title": "Password"}}, "text": '{"auth": "required"}'})
    assert redactor.text("Password: ").startswith("Password") and redactor.text("required string") == "required string"


def test_a_known_secret_is_removed_in_its_escaped_forms():
    secret = 'hunter2"é\\😀'
    assert "hunter2" not in Redactor({"TOKEN": secret}).text(json.dumps(json.dumps([secret])))


def test_a_cut_is_marked_even_if_the_result_is_short():
    assert Redactor().text(json.dumps({"token": "x" * 100_000})) == f'{{"token": "{REDACTED}…'
    assert Redactor().json(list(range(1_000)))[-1] == "…"


@pytest.mark.integration
@pytest.mark.parametrize(
    "unit",
    [
        '"token":{',
        '"token":"',
        "token:\n ",
        "token=(",
        "\\",
        "\\u005c",
        "%25",
        "<token>",
        "a",
        " ",
        "://",
        "-",
        "value=[",
        "token = f(",
        "if token:\n",
        "user,token\n",
        '["user","token"],',
        "dG9rZW49",
    ],
)
def test_repetitive_text_of_100_kb_is_redacted(unit):
    """A search that took quadratic time would exceed the tests' timeout."""
    text = f'name="token" {unit * (100_000 // len(unit))} {json.dumps(LOGIN)}'
    assert "hunter2" not in Redactor().text(text, limit=len(text))


@pytest.mark.parametrize("column", ["amount", "value", "text", "parts"])
def test_an_excerpt_searches_only_the_start_of_a_long_text(column, monkeypatch):
    redactor, lengths = Redactor(), []
    monkeypatch.setattr(redactor, "_search", lambda text: lengths.append(len(text)) or ())
    rows = json.dumps([{column: 0.5, "city": "Oslo"}] * 10_000)
    assert redactor.json({"text": rows})["text"] == redactor.log_chunk("", rows)[0] == rows[:1_999] + "…"
    assert redactor.json({"parts": [{"text": rows}]}, contexts={}) == {"parts": [{"text": rows[:1_999] + "…"}]}
    assert max(lengths) < 20_000


@pytest.mark.parametrize("name", ["token", "report"])
def test_only_a_whole_copy_searches_for_the_name_after_a_long_value(name):
    text = json.dumps({"city": "Oslo", "value": "tea " * 5_000, "name": name})
    assert Redactor().text(text) == '{"city": "Oslo", "value": …'
    assert ("tea" in Redactor().whole_copy(text, 3_000)[0]) == (name == "report")
