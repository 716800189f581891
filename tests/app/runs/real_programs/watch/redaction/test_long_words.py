"""Every text loses its long generated words, and equal words get the same placeholder."""

import json
import random
import string

import pytest

from app.runs.real_programs.watch.bodies.worker import RedactionJob, redact
from app.runs.real_programs.watch.proxy.observer import Observer
from app.runs.real_programs.watch.redaction import REDACTED, Redactor
from tests.support.watching import tool_call, untagged

KEY = "Zq8Lw3Xn5Vb1Mc7T"
ORDER = "550e8400-e29b-41d4-a716-446655440000"


@pytest.mark.parametrize("alphabet", [string.ascii_letters + string.digits, "0123456789abcdef"])
def test_random_keys_are_removed_whole(alphabet):
    rng = random.Random(0)
    keys = ["".join(rng.choices(alphabet, k=32)) for _ in range(200)]
    assert untagged(Redactor().text(" ".join(keys), 100_000)).split() == [REDACTED] * len(keys)


def test_ordinary_data_is_kept():
    text = json.dumps(
        ["SKU-XJ4500B", "Krzysztof", KEY[:15], "中文维基百科", "file:///Annual%20Report%202024%20%C3%A9.pdf"]
    )
    assert Redactor().text(text) == text


def test_a_word_has_one_placeholder_in_a_run_and_another_in_the_next():
    redactor = Redactor()
    placeholder = redactor.text(ORDER)
    job = RedactionJob(json.dumps(ORDER).encode(), 1_000, None, frozenset(), tag_key=redactor.tag_key)
    assert redactor.text(f"Is it **{ORDER}**?") == f"Is it **{placeholder}**?"
    assert json.loads(redactor.text(json.dumps(f"order\n{ORDER}"))) == f"order\n{placeholder}"
    assert redactor.log_text(ORDER) == redactor.log_chunk("order ", ORDER)[0] == redact(job).text == placeholder
    assert redactor.log_text(placeholder) == placeholder
    assert len({placeholder, redactor.text(KEY), Redactor().text(ORDER)}) == 3


@pytest.mark.parametrize("word", [ORDER, "9fceb02d0ae598e95dc970b74767f19372d61af8", "01ARZ3NDEKTSV4RRFFQ69G5FAV", KEY])
@pytest.mark.parametrize(
    "text", ["order-§", "/data/§.pdf", "s3://b/§/x.csv", "§.json", "job_§_out", "§/§.txt", "[Log](/runs/§)", "Is it §?"]
)
def test_an_id_has_its_placeholder_whatever_stands_around_it(text, word):
    redactor = Redactor()
    expected = text.replace("§", redactor.text(word))
    assert redactor.text(text.replace("§", word)) == redactor.log_text(text.replace("§", word)) == expected


def test_a_generated_word_beside_an_id_is_hidden_too():
    assert untagged(Redactor().text(f"{ORDER}-x7Kd02mPv")) == f"{REDACTED}-{REDACTED}"
    assert untagged(Redactor().text(f"x7K/{KEY}+b2")) == REDACTED


@pytest.mark.parametrize("text", ["§", '{"length":16,"result":"§"}', '  "result": "§",', "Use § to log in", "result=§"])
def test_a_password_with_brackets_is_removed_whole(text):
    assert untagged(Redactor().text(text.replace("§", "x7(Kd0]2mPv=Q1w:"))) == text.replace("§", REDACTED)


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(("symbols", "length"), [("!@#$%&*()-_=+[]{}<>:?", 16), (string.punctuation, 32)])
def test_few_random_passwords_with_punctuation_stay(symbols, length):
    rng = random.Random(0)
    passwords = ["".join(rng.choices(string.ascii_letters + string.digits + symbols, k=length)) for _ in range(100)]
    texts = [json.dumps({"result": password}) for password in passwords]
    assert sum(Redactor().text(text) == text for text in texts) <= 5


def test_names_and_code_with_punctuation_are_kept():
    text = "Qwen2.5-72B-Instruct en_US.ISO8859-15 dict[str,list[Span]] getUser(ids[0]).Name Invoice_2024_Q3(final).pdf"
    assert Redactor().text(text) == text


def test_a_credential_has_no_tag():
    assert Redactor().json({"api_key": KEY, "note": KEY}) == {"api_key": REDACTED, "note": REDACTED}


def test_an_exempt_name_spares_only_its_own_values():
    redactor = Redactor(exempt=["order"])
    values = {"order": {"ids": [ORDER]}, "text": json.dumps({"order": [ORDER, ORDER]}), "line": f"order={ORDER} §"}
    shown = redactor.json(values | {"line": f"order={ORDER} {KEY}"})
    assert shown == values | {"line": f"order={ORDER} {redactor.text(KEY)}"} and KEY not in str(shown)
    assert redactor.arguments(["--order", ORDER, f"--order={ORDER}"]) == ["--order", ORDER, f"--order={ORDER}"]


def test_the_row_of_a_call_names_its_tool_and_its_task():
    observer = Observer(Redactor())
    request = observer.http_request("POST", "/", [("Mcp-Name", KEY)], tool_call(ORDER, KEY), "").message
    assert (request.id, request.tool, request.name) == (ORDER, KEY, f"MCP tools/call {KEY}")
    assert request.headers["mcp-name"] == KEY and json.loads(request.content) == tool_call(ORDER, KEY)
    poll = observer.http_request("GET", f"/tasks/{KEY}", [], None, "")
    assert (poll.summary.task_id, poll.message.name) == (KEY, f"A2A GetTask: task {KEY}")
