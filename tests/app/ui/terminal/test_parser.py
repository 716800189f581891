"""Tests that no terminal input ends the program, and that keys are parsed correctly."""

import random

import pytest
from hypothesis import given
from hypothesis import strategies as st
from textual import constants, events
from textual._ansi_sequences import ANSI_SEQUENCES_KEYS
from textual._xterm_parser import XTermParser
from textual.message import Message

from app.ui.terminal import parser as terminal
from app.ui.terminal.parser import TolerantParser
from app.ui.textual_internals import key_name


class Time:
    """A clock that only the test advances."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.now = 0.0
        monkeypatch.setattr(terminal, "monotonic", lambda: self.now)
        monkeypatch.setattr("textual._parser.get_time", lambda: self.now)

    def pass_by(self, parser: XTermParser | TolerantParser, seconds: float) -> list[Message]:
        self.now += seconds
        return [*parser.tick(), *parser.tick()]


@pytest.fixture
def time(monkeypatch: pytest.MonkeyPatch) -> Time:
    return Time(monkeypatch)


def keys(messages: list[Message]) -> list[tuple[str, str | None]]:
    return [(one.key, one.character) for one in messages if isinstance(one, events.Key)]


def typed(parser: TolerantParser, time: Time, data: str) -> list[tuple[str, str | None]]:
    return keys([*parser.feed(data), *time.pass_by(parser, 1)])


@pytest.mark.integration
@pytest.mark.parametrize("sequence", sorted(ANSI_SEQUENCES_KEYS))
def test_every_sequence_that_textual_parses_is_still_parsed(sequence: str, time: Time) -> None:
    parser, theirs = TolerantParser(), XTermParser()
    expected = keys([*theirs.feed(sequence), *time.pass_by(theirs, 1)])
    assert typed(parser, time, sequence) == expected


@pytest.mark.parametrize(
    ("code", "character"), [(57413, "+"), (57412, "-"), (57409, "."), (57409, ","), (57410, "/"), (57400, "1")]
)
def test_a_keypad_key_acts_as_its_text(code: int, character: str, time: Time) -> None:
    assert typed(TolerantParser(), time, f"\x1b[{code};129;{ord(character)}u") == [(key_name(character), character)]


HOSTILE = {
    "a colon with its other codes": "\x1b[46:58;2;58u",
    "a key of no number": "\x1b[:::;;u",
    "a code beyond all characters": "\x1b[99999999999999;2u",
    "text beyond all characters": "\x1b[97;2;99999999999999u",
    "a half of a character": "\x1b[55296u",
    "a half of a character as text": "\x1b[97;2;55296u",
    "digits of another script": "\x1b[٤٥;2u",
    "a key let go": "\x1b[97;1:3u",
    "the answer to what it is": "\x1b[?1;2c",
    "the answer to where the cursor is, twice": "\x1b[1;2R\x1b[5;99999999999R",
    "the answer to its colour": "\x1b]11;rgb:1e1e/1e1e/1e1eq\x07",
    "the same with another end": "\x1b]11;rgb:1e1e/1e1e/1e1eq\x1b\\",
    "the answer to a setting": "\x1bP1$rqmcrb0 q\x1b\\",
    "an application's own string": "\x1b_Gi=1;OKqmq\x1b\\",
    "its size, in the middle of input": "\x1b[48;999999999;999999999;0;0t",
    "its size in cells": "\x1b[8;24;80t",
    "that it can report sizes": "\x1b[?2048;1$y\x1b[?2048;2$y\x1b[?2048;9$y",
    "a mode that nobody knows": "\x1b[?99999;7$y",
    "a mouse in pixels": "\x1b[<0;999999999999;999999999999M\x1b[<0;-5;-7M",
    "a mouse with a button of its own": "\x1b[<99999999999;1;1M",
    "the old mouse": "\x1b[Mqqq\x1b[M\x1b\x1b\x1b",
    "a sequence that was broken off": "\x1b[1;2;3;4",
    "a mouse report that was broken off": "\x1b[<0;2",
    "one of more characters than any has": "\x1b[" + "1;" * 300 + "q",
    "a sequence inside of a sequence": "\x1b[1;\x1b[2;\x1b[3;\x1b[4",
    "ends of pasted text without beginnings": "\x1b[201~\x1b[201~",
    "all that is not text": "".join(map(chr, range(0x80, 0xA0))),
}


@pytest.mark.parametrize("name", HOSTILE)
def test_other_sequences_type_nothing_and_keys_still_work(name: str, time: Time) -> None:
    parser = TolerantParser()
    got = [*parser.feed(HOSTILE[name]), *time.pass_by(parser, 2)]
    letters = [character for _, character in keys(got) if character and character.isprintable()]
    assert letters in ([], [":"])
    assert not any(isinstance(one, events.Resize) for one in got)
    assert typed(parser, time, "q") == [("q", "q")]
    assert typed(parser, time, "\x1b[A") == [("up", None)]
    assert typed(parser, time, "\x1b") == [("escape", "\x1b")]


def test_a_shifted_key_with_its_other_codes_is_the_character_that_it_types(time: Time) -> None:
    assert typed(TolerantParser(), time, "\x1b[46:58;2;58u") == [("colon", ":")]
    assert typed(TolerantParser(), time, "\x1b[97;1:2;97u") == typed(TolerantParser(), time, "\x1b[97;1;97u")


@pytest.mark.parametrize(
    ("sequence", "stall", "kind"),
    [("\x1b[<0;21;12m", 0.3, events.MouseUp), ("\x1b[<35;21;12M", 9, events.MouseMove), ("\x1b[1;5C", 0.9, events.Key)],
)
def test_a_sequence_that_a_slow_connection_splits_is_one_event(
    sequence: str, stall: float, kind: type, time: Time
) -> None:
    for split in range(3, len(sequence)):
        parser = TolerantParser()
        messages = [*parser.feed(sequence[:split]), *time.pass_by(parser, stall), *parser.feed(sequence[split:])]
        assert list(map(type, messages)) == [kind]
        assert keys(messages) in ([], [("ctrl+right", None)])


def test_an_unterminated_paste_ends_after_a_timeout(time: Time) -> None:
    parser = TolerantParser()
    got = [*parser.feed("\x1b[200~crash \x1b[A a-01"), *time.pass_by(parser, 0.5)]
    assert not got
    [paste] = time.pass_by(parser, 10)
    assert isinstance(paste, events.Paste) and paste.text == "crash \x1b[A a-01"
    assert typed(parser, time, "q") == [("q", "q")]


@pytest.mark.parametrize("stall", [1.6, 9])
def test_a_paste_is_one_event_wherever_the_connection_stalls(stall: float, time: Time) -> None:
    text = "at 5s loss 5%\rat 9s crash r1"
    data = f"\x1b[200~{text}\x1b[201~"
    for split in range(len("\x1b[2"), len(data)):
        parser = TolerantParser()
        [paste] = [*parser.feed(data[:split]), *time.pass_by(parser, stall), *parser.feed(data[split:])]
        assert isinstance(paste, events.Paste) and paste.text == text


@pytest.mark.parametrize("interval", [0.3, 3])
@pytest.mark.parametrize(
    ("reads", "key"),
    [(["\x11"], "ctrl+q"), (["\x03"], "ctrl+c"), (["q"], "q"), (["\x1b[57442;5u", "\x1b[113;5u"], "ctrl+q")],
)
def test_a_repeated_quit_key_ends_an_unterminated_paste(
    reads: list[str], key: str, interval: float, time: Time
) -> None:
    parser = TolerantParser()
    got = [*parser.feed("\x1b[200~crash a-03")]
    for data in reads * 4:
        got += [*time.pass_by(parser, interval), *parser.feed(data)]
    assert isinstance(got[0], events.Paste) and got[0].text.startswith("crash a-03")
    assert keys(got)[-1][0] == key


def test_a_paste_with_several_stalls_stays_whole(time: Time) -> None:
    parser = TolerantParser()
    got = []
    for stall, data in [(0, "\x1b[200~a"), (6, "quit "), (0.1, "q"), (6, "q\r"), (6, "\x1b[201~")]:
        got += [*time.pass_by(parser, stall), *parser.feed(data)]
    [paste] = got
    assert isinstance(paste, events.Paste) and paste.text == "aquit qq\r"


@pytest.mark.parametrize("code", [57358, 57359, 57360])
def test_a_lock_key_types_no_text(code: int, time: Time) -> None:
    assert typed(TolerantParser(), time, f"\x1b[{code};65;65ux") == [("x", "x")]


@pytest.mark.parametrize("marker", ["\x1b", "\x1b[", "\x1b[201"])
def test_an_incomplete_end_marker_is_not_pasted(marker: str, time: Time) -> None:
    parser = TolerantParser()
    [paste] = [*parser.feed(f"\x1b[200~heal{marker}"), *time.pass_by(parser, 10)]
    assert isinstance(paste, events.Paste) and paste.text == "heal"


def test_key_name_agrees_with_the_parser() -> None:
    for character in filter(str.isprintable, map(chr, range(0x250))):
        assert keys([*TolerantParser().feed(character)]) == [(key_name(character), character)]


def test_a_paste_is_one_event(time: Time) -> None:
    [paste] = TolerantParser().feed("\x1b[200~heal\nq\x1b[201~")
    assert isinstance(paste, events.Paste) and paste.text == "heal\nq"


def test_escape_and_alt_are_distinguished_by_timing(time: Time) -> None:
    parser = TolerantParser()
    assert typed(parser, time, "\x1b") == [("escape", "\x1b")]
    assert typed(parser, time, "\x1bx") == [("alt+x", "x")]
    assert typed(parser, time, "\x1b[") == keys([*_theirs("\x1b[", time)])
    assert typed(parser, time, "\x1bP") == keys([*_theirs("\x1bP", time)])


def test_an_unknown_sequence_does_not_change_the_next_mouse_movement() -> None:
    *_, move = TolerantParser().feed("\x1b[<35;10;5M\x1b[?99z\x1b[<35;12;6M")
    assert isinstance(move, events.MouseMove) and move.delta == (2, 1)


def _theirs(text: str, time: Time) -> list[Message]:
    parser = XTermParser()
    return [*parser.feed(text), *time.pass_by(parser, 1)]


_PIECES = st.sampled_from(
    ["\x1b", "\x1b[", "\x1bO", "\x1b]", "\x1bP", "\x1b[<", "\x1b[?", ";", ":", "0", "9", "48", "2048", "u", "M", "m",
     "~", "$y", "R", "t", "\x07", "\x1b\\", "a", "é", "\x00", "\x1b[200~", "\x1b[201~", "\u0660", "\x9b"]
)  # fmt: skip


@pytest.mark.integration
@given(st.lists(_PIECES | st.text(max_size=3), max_size=40).map("".join).filter(len))
def test_no_input_raises_or_leaves_the_keys_without_effect(data: str) -> None:
    parser = TolerantParser()
    moment = [0.0]
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(terminal, "monotonic", lambda: moment[0])
        patch.setattr("textual._parser.get_time", lambda: moment[0])
        list(parser.feed(data))
        for _ in range(3):
            moment[0] += terminal.PASTE_TIMEOUT_S
            list(parser.tick())
        assert keys([*parser.feed("q")]) == [("q", "q")]


@pytest.mark.slow
def test_a_million_random_bytes() -> None:
    random_bytes = random.Random(7)
    parser = TolerantParser()
    alphabet = b"\x1b\x1b\x1b[]O<?;:0123456789umMRt~$yPX_^\\\x07aq\x00\xff\xc3\xa9 "
    for _ in range(20_000):
        data = bytes(random_bytes.choice(alphabet) for _ in range(50))
        list(parser.feed(data.decode("utf-8", "replace")))
        list(parser.tick())
    assert constants.ESCAPE_DELAY > 0
