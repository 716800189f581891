"""Streams are split into frames without a change, however they are chunked."""

import pytest

from app.runs.real_programs.watch.framing import EVENT_END, LINE_END, Splitter, parse_event


def split(splitter, data, size):
    frames = [frame for start in range(0, len(data), size) for frame in splitter.feed(data[start : start + size])]
    frames += splitter.finish()
    assert b"".join(frame.data for frame in frames) == data
    return frames


@pytest.mark.parametrize("size", [1, 2, 3, 100])
@pytest.mark.parametrize("line_end", [b"\n", b"\r\n", b"\r"])
def test_events_are_found_with_any_line_end(size, line_end):
    stream = b": ping\n\nevent: message\ndata: 1\ndata:2\n\ndata: 3\n\n".replace(b"\n", line_end)
    found = [parse_event(frame.data).data for frame in split(Splitter(EVENT_END), stream, size)]
    assert list(filter(None, found)) == [b"1\n2", b"3"]


def test_an_event_has_a_name_an_id_and_a_retry_time():
    assert parse_event(b"event: a\r\nid: 7:1\r\nretry: 250\r\ndata:\r\n\r\n") == (b"", "a", "7:1", 250)
    assert parse_event(b"retry: soon\n\n").retry_ms is None


@pytest.mark.parametrize("size", [70, 10_000])
@pytest.mark.parametrize("line", [b'{"id":7,"result":{"id":1,"x":"%s"}}\n', b'{"result":{"id":1,"x":"%s"},"id":7}\n'])
def test_an_oversized_line_passes_in_parts_and_keeps_its_id(size, line):
    *parts, last, following = split(Splitter(LINE_END, limit=500), line % (b"x" * 2000) + b"{}\n", size)
    assert {part.kind for part in parts} <= {"part"}
    assert (last.kind, last.outline, following.kind) == ("last", {"id": 7, "result": {}}, "whole")
