"""The commands accept any text, and explain what they refuse."""

import json

import pytest

from engine.base.errors import CommandError
from scenarios.launch import launch
from tests.scenarios.crdt.support import each_sync, run_crdt


@each_sync
@pytest.mark.parametrize("text", ["two words", ' say "hi" ', "{who} [bold]", "Grüße 世界 🙂", "a # b", "42"])
def test_text_is_kept_exactly(sync, text):
    for type_name, command in (("rga", "insert r2 0"), ("lww-register", "set r2"), ("or-set", "add r2")):
        sim = run_crdt(f"{command} {json.dumps(text)}", type=type_name, sync=sync)
        assert sim.agents[0].payload.values() == [text]


def test_positions_count_characters():
    sim = run_crdt("insert r1 0 naïve 世界\ninsert r1 7 ,\ndelete r1 2\ndelete r1 0 2", type="rga")
    assert sim.metrics()["value"] == "ve 世,界"


@pytest.mark.parametrize(
    ("type_name", "command", "error"),
    [
        ("or-set", "set r1 a", "type=or-set has no set; use add or remove, or type=lww-register or mv-register"),
        ("rga", "remove r1 a", "use insert or delete"),
        ("pn-counter", "add r1 milk", "needs a whole number"),
        ("pn-counter", "add r1 1.5", "needs a whole number"),
        ("pn-counter", "remove r1 1e999", "up to 1,000,000,000,000"),
        ("rga", "insert r1 1 a", "has 0 characters; give a position from 0 to 0"),
        ("rga", "insert r1 -1 a", "cannot insert at -1"),
        ("rga", "delete r1 0", "cannot delete 1 character at 0"),
        ("rga", "delete r1 0 0", "at least 1"),
        ("mv-register", 'set r1 ""', "the text is empty"),
        pytest.param("2p-set", f"add r1 {'a' * 1001}", "the limit is 1,000", id="too long"),
        ("or-set", "add r2 a", "r2 is down; restart it first"),
        ("or-set", "add r3 a", "r3 is frozen; thaw it first"),
    ],
)
def test_an_invalid_update_is_refused(type_name, command, error):
    sim = launch("crdt", {"type": type_name, "rate": 0}, 1)
    sim.apply("crash r2")
    sim.apply("freeze r3")
    with pytest.raises(CommandError, match=error):
        sim.apply(command)
    assert sim.metrics()["updates"] == 0


@pytest.mark.parametrize("type_name", ["or-set", "2p-set"])
def test_removing_an_element_that_has_not_arrived_is_a_warning(type_name):
    sim = run_crdt("add r1 x\nremove r2 x", type=type_name)
    assert sim.warnings == ("at 0s: r2 does not have 'x', so nothing is removed",)
    assert (sim.metrics()["value"], sim.metrics()["updates"]) == ("{x}", 1)


def test_the_summary_prints_no_control_characters(run_cli, tmp_path):
    script = tmp_path / "script.txt"
    script.write_text('set r1 "a\\u001b[2Jb"')
    printed = run_cli(f"run crdt -p type=lww-register -p rate=0 --script {script}").out
    assert "[2Jb" in printed and "\x1b" not in printed
