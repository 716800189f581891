"""A column with a secret name is removed, and the other columns are kept."""

import json

import pytest

from app.runs.real_programs.watch.redaction import REDACTED, Redactor


@pytest.mark.parametrize(
    "table",
    [
        "user,password\nada,§\nbob,§\n\nTwo rows, one page, no more",
        'Result:\r\n"API Key","user"\r\n§,ada\r\n',
        "user,password\nada,§\n\ntoken,user\n§,bob",
        "Sure, here\nuser,token\nada,§",
        "user;token;city\nada;§;Oslo\nbob;;Oslo\neve;§",
        "user\tpassword_hash\tcity\nada\t§\tOslo",
        "user, password, count(*)\nada, §, 1",
        "| user | **Password** |\n|---|:-:|\n| ada | § |\n\n| user | city |\n|---|---|\n| ada | Oslo |",
        " user | secret\n------+-------\n ada  | §\n(1 row)",
        "+---+---+\n| user | token |\n+---+---+\n| ada | § |\n+---+---+\n",
    ],
)
def test_a_secret_column_is_removed(table):
    text = table.replace("§", "swordfish")
    assert Redactor().text(text) == table.replace("§", REDACTED)
    assert "swordfish" not in Redactor().text(json.dumps({"id": 1, "text": text}))


@pytest.mark.parametrize("row", ['"Ada, L","a,""b\nswordfish",Oslo', "ada,a,swordfish,Oslo", "eve\nada,swordfish,Oslo"])
def test_an_awkward_row_loses_its_whole_secret(row):
    shown = Redactor().text(f"user,password,city\n{row}\n")
    assert "swordfish" not in shown and shown.endswith(",Oslo\n")


def test_a_table_is_followed_through_printed_lines():
    redactor = Redactor()
    _, context = redactor.log_chunk("", "user,password")
    for _ in range(40):
        shown, context = redactor.log_chunk(context, "\nada,swordfish")
        assert shown == f"\nada,{REDACTED}"


@pytest.mark.parametrize(
    "table",
    [
        lambda secret: {"columns": ["password", "user"], "rows": [[secret, "ada"], [None, "bob"], [secret, "eve"]]},
        lambda secret: [["user", "token"], ["ada", secret], ["bob", secret]],
    ],
)
def test_a_secret_column_of_arrays_is_removed(table):
    assert Redactor().json(table("swordfish")) == table(REDACTED)
    for indent in (None, 2):
        assert json.loads(Redactor().text(json.dumps(table("swordfish"), indent=indent))) == table(REDACTED)


@pytest.mark.parametrize(
    "text", ["First, get a token.\nThen, call the tool.", "user,sort_key\nada,7", "test,result\nlogin,pass\npay,fail"]
)
def test_other_text_with_commas_is_kept(text):
    assert Redactor().text(text) == text
