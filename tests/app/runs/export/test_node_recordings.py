"""Exports of `swarmscope node` runs show each message once, with its fields."""

import json

from scenarios.launch import launch
from scenarios.real_programs.node.protocol import Packet
from tests.support.exports import exported


def node_run():
    line = json.dumps({"src": "n1", "dest": "lin-kv", "body": {"type": "write", "key": 3, "value": 7, "msg_id": 1}})
    script = f"at 0.1s says n1 {json.dumps(line)}\nat 0.2s crash n2"
    return launch("node", {"workload": "lin-kv", "nodes": 2}, 1, script)


def test_a_diagram_has_an_arrow_and_no_note_for_a_line_of_a_program(tmp_path):
    file, _ = exported(node_run, 1, tmp_path, "mermaid")
    text = file.read_text(encoding="utf-8")
    assert "100ms write key=3 value=7\n" in text
    assert "says" not in text
    assert "crash n2" in text


def test_a_causal_trace_does_not_repeat_the_line_of_a_program(tmp_path):
    file, _ = exported(node_run, 1, tmp_path, "mermaid", why="lin-kv")
    text = file.read_text(encoding="utf-8")
    assert "write key=3 value=7" in text
    assert "says" not in text


def test_json_lines_hold_the_body_as_an_object(tmp_path):
    file, _ = exported(node_run, 1, tmp_path, "jsonl")
    lines = map(json.loads, file.read_text(encoding="utf-8").splitlines())
    write = next(line for line in lines if line["type"] == "write")
    assert json.loads(write["message"])["body"] == {"type": "write", "key": 3, "value": 7, "msg_id": 1}


def test_a_body_that_is_not_json_is_shown_as_text():
    packet = Packet("read", "{oops", "n1")
    assert packet.format_summary() == "read {oops"
    assert packet.exported_fields()["body"] == "{oops"
