"""The parts of a message or a task are read as one text."""

import json
import re

import pytest

from app.runs.real_programs.watch.redaction import REDACTED, Redactor
from tests.support.watching import untagged

KEY = "Zq8Lw3Xn5Vb1Mc7T"
ORDERS = ["550e8400-e29b-41d4-a716-446655440000", "3f2b8c1e-9d4a-4e6b-b7c2-5a1f0e8d9c3b"]
TOKENS = ["Your key", " is ", *re.findall("..?.?", KEY), " now"]


def parts(texts, name="text"):
    return [{name: text} for text in texts]


def messages(texts, role="ROLE_AGENT"):
    return [{"role": role, "parts": parts([text])} for text in texts]


def chunk(artifact, text):
    return {"artifactUpdate": {"artifact": {"artifactId": artifact, "parts": parts([text])}}}


def joined(shown):
    """Return the texts of all parts, with one placeholder for adjacent ones."""
    texts = re.findall(r"""(?:text|content)\W*?["']: ["']([^"']*)""", json.dumps(shown).replace("\\", ""))
    return re.sub(r"(?:\[redacted\])+", "§", untagged("".join(texts)))


SHAPES = {
    "message": lambda texts: {"params": {"message": {"parts": parts(texts)}}},
    "artifact": lambda texts: {"result": {"task": {"artifacts": [{"artifactId": "a", "parts": parts(texts)}]}}},
    "artifacts": lambda texts: {"artifacts": [{"artifactId": text, "parts": parts([text])} for text in texts]},
    "history": lambda texts: {"tasks": [{"history": messages(texts)}]},
    "data": lambda texts: {"parts": [{"data": one} for one in parts(texts)]},
    "A2A 0.3 without JSON-RPC": lambda texts: {"message": {"messageId": "m", "content": parts(texts)}},
    "ACP": lambda texts: {"output": [{"parts": parts(texts, "content")}]},
    "quoted JSON": lambda texts: {"output.value": json.dumps(json.dumps({"parts": parts(texts)}))},
    "quoted repr": lambda texts: repr({"parts": parts(texts)}),
}


@pytest.mark.parametrize("shape", SHAPES)
@pytest.mark.parametrize("texts", [TOKENS, ["Your key", " is ", "sk-", "abc", "defg", "hijk", "lmn", " now"]])
def test_no_character_of_a_key_stays(shape, texts):
    message = SHAPES[shape](texts)
    for shown in (
        Redactor().json(message),
        Redactor().json(message, contexts={}),
        Redactor().whole_copy(message, 9_000),
    ):
        assert joined(shown) == "Your key is § now"


def test_the_status_continues_the_history_and_the_user_does_not_interrupt_it():
    history = [*messages(["password: sword"]), *messages([" hello "], "ROLE_USER"), *messages(["fi"])]
    task = {"status": {"message": messages(["sh"])[0]}, "history": history}
    assert joined(Redactor().json(task)) == "§password: § hello §"


def test_a_failed_task_loses_short_words_in_parts():
    task = {"status": {"state": "failed", "message": {"parts": parts(["bad ", "x7K", "d02", "mPv"])}}}
    assert joined(Redactor().json(task)) == "bad §"


def test_a_new_artifact_continues_the_text_before_it():
    redactor, contexts = Redactor(), {}
    texts = [*["and "] * 200, "password: ", "sword", "fish"]
    shown = [redactor.json(chunk(str(number), text), contexts=contexts) for number, text in enumerate(texts)]
    assert joined(shown).endswith("password: §") and len(contexts) <= 100


def test_a_chunk_continues_its_artifact_in_a_long_snapshot():
    redactor, contexts = Redactor(), {}
    first = {"artifactId": "a", "parts": parts([*["and "] * 3_000, "password: "])}
    redactor.json({"task": {"artifacts": [first, {"artifactId": "b", "parts": parts(["\nHi "])}]}}, contexts=contexts)
    assert joined(redactor.json(chunk("a", "swordfish"), contexts=contexts)) == "§"


@pytest.mark.parametrize(("filler", "count"), [("a ", 90), ("a ", 95), ("word " * 390, 1), ("word " * 390, 9)])
def test_a_cut_leaves_nothing_of_a_key(filler, count):
    message = {"parts": parts([*[filler] * count, *TOKENS])}
    shown, is_cut = Redactor().copy(message)
    assert not any(token in joined(shown) for token in TOKENS[2:-1]) and is_cut != joined(shown).endswith("§ now")
    assert joined(Redactor().whole_copy(message, 100_000)).endswith("Your key is § now")


def test_a_part_is_also_read_alone():
    redactor = Redactor()
    shown = redactor.json({"parts": parts([*ORDERS, "Use my", "pwd=swordfish"])})
    assert shown == {"parts": parts([*map(redactor.text, ORDERS), "Use my", f"pwd={REDACTED}"])}


def test_the_items_of_a_tool_result_are_separate_texts():
    result = {"result": {"content": parts(["SKU-XJ4500B", "SKU-XJ4501B"])}}
    assert Redactor().json(result) == result


def test_an_exempt_name_keeps_a_word_in_parts():
    assert joined(Redactor(exempt=["text"]).json({"parts": parts(TOKENS)})) == "".join(TOKENS)
