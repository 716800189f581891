"""A parser of terminal input that tolerates any input.

Textual's parser raises on some sequences, reads unknown ones as keys (so a terminal's reply would type letters), and
waits forever for the end of a paste. This module splits the input into characters, control sequences and pastes as
ECMA-48 and xterm define them. Only complete sequences reach Textual's parser, one at a time, and those that it cannot
parse are dropped.
"""

import math
import re
from collections.abc import Iterable, Iterator
from time import monotonic

from textual import constants, events
from textual._xterm_parser import BRACKETED_PASTE_END, BRACKETED_PASTE_START, XTermParser
from textual.message import Message
from textual.messages import InBandWindowResize

from app.ui.terminal.held_key import MAX_STALL_S

ESC = "\x1b"
CSI = f"{ESC}["
MOUSE_REPORT = f"{CSI}<"
MOUSE_REPORT_CHARACTERS = frozenset("0123456789-;Mm")
STRINGS = frozenset("]P_^X")
"""The characters after ESC that start a control string: OSC, DCS, APC, PM and SOS. It ends with BEL or ST."""
MAX_SEQUENCE_LENGTH = 64  # characters of a control sequence
PASTE_TIMEOUT_S = MAX_STALL_S  # an unterminated paste ends after this long without input
SEQUENCE_TIMEOUT_S = 2.0  # an incomplete control sequence is dropped after this long without input
PASTE_SILENCE_S = 1.0  # a key can end an unterminated paste after this long without pasted text
UNKNOWN = "\ufffd"  # replaces bytes that are not UTF-8

_KITTY = re.compile(r"\x1b\[(\d+)(?::[\d:]*)?(?:;(\d*)(?::(\d*))?)?(;[\d:]*)?([u~ABCDEFHPQRS])")
_ENDS_PASTE = re.compile(r"[q\x03\x11]|(?:\x1b\[[\d:;]+u)+")  # q, ctrl+c, ctrl+q, or keys in the kitty protocol
_KEYPAD = range(57399, 57428)  # the key codes of the keypad in the kitty protocol
_LOCK_KEYS = range(57358, 57361)  # Caps Lock, Scroll Lock and Num Lock, which some terminals send with text
_RELEASE = "3"  # the event type of a key release


class TolerantParser:
    """Textual's parser behind a lexer that passes on only complete sequences."""

    def __init__(self, debug: bool = False) -> None:
        self._debug = debug
        self._parser = XTermParser(debug)
        self._partial = ""  # an incomplete sequence
        self._pasted: list[str] | None = None  # the text of a paste in progress
        self._in_string = False
        self._last_input = monotonic()

    def feed(self, data: str) -> Iterable[Message]:
        """Parse `data` and yield its messages. A quit key that arrives alone ends a paste that has stalled."""
        if self._pasted is None or not _ENDS_PASTE.fullmatch(data):
            self._last_input = monotonic()
        elif monotonic() - self._last_input >= PASTE_SILENCE_S:
            yield from self._end_paste()
        for character in data:
            yield from self._consume_character(character)

    def tick(self) -> Iterable[Message]:
        """Yield the messages that a timeout completes: the escape key, an alt key or an unterminated paste."""
        quiet = monotonic() - self._last_input
        if self._pasted is not None:
            if quiet >= PASTE_TIMEOUT_S:
                yield from self._end_paste()
            return
        if quiet >= _timeout_of(self._partial):
            sequence, self._partial, self._in_string = self._partial, "", False
            if len(sequence) <= 2:  # the escape key, or a key with alt
                yield from self._escape_or_alt_key(sequence)

    def _consume_character(self, character: str) -> Iterator[Message]:
        if self._pasted is not None:
            self._pasted.append(character)
            if character == BRACKETED_PASTE_END[-1] and "".join(self._pasted[-6:]) == BRACKETED_PASTE_END:
                yield from self._end_paste()
        elif self._in_string:
            self._partial = character if character == ESC else self._partial + character
            if character == "\x07" or self._partial == ESC + "\\":
                self._partial, self._in_string = "", False
            elif len(self._partial) > 1:
                self._partial = ""
        elif self._partial:
            yield from self._continue_sequence(character)
        elif character == ESC:
            self._partial = ESC
        elif character != UNKNOWN:
            yield from self._forward_to_parser(character)

    def _continue_sequence(self, character: str) -> Iterator[Message]:
        """Handle the next `character` of an escape sequence."""
        sequence = self._partial
        if character == ESC:  # a new sequence starts
            self._partial = ESC
            if len(sequence) == 1:
                yield from self._escape_or_alt_key(sequence)
            return
        self._partial = sequence = sequence + character
        if len(sequence) == 2:
            if character in "[O" or character in STRINGS:
                return
            self._partial = ""
            yield from self._escape_or_alt_key(sequence)
        elif sequence[1] in STRINGS:
            self._in_string = True
            self._partial = ""
            yield from self._consume_character(character)
        elif _is_interrupted_mouse_report(sequence):
            self._partial = ""
            yield from self._consume_character(character)
        elif _is_complete(sequence):
            self._partial = ""
            yield from self._handle_sequence(sequence)
        elif character < " " or character == "\x7f":  # a key interrupts the sequence
            self._partial = ""
            yield from self._consume_character(character)
        elif len(sequence) > MAX_SEQUENCE_LENGTH:  # too long: drop the rest of it
            self._partial = sequence[:MAX_SEQUENCE_LENGTH]

    def _handle_sequence(self, sequence: str) -> Iterator[Message]:
        """Handle a complete control `sequence`."""
        if len(sequence) > MAX_SEQUENCE_LENGTH or not sequence.isascii():
            return
        if sequence == BRACKETED_PASTE_START:
            self._pasted = []
            return
        key = _KITTY.fullmatch(sequence)
        if key is not None:
            code, modifiers, kind, text, end = key.groups(default="")
            if kind == _RELEASE or int(code) in _LOCK_KEYS:
                return
            is_keypad_text = int(code) in _KEYPAD and text[1:].isdigit()
            if is_keypad_text:  # Textual would name the keypad's + "add", which matches no binding
                code = text[1:]
            # Textual understands neither alternate key codes nor the press and repeat event types.
            plain = f"{ESC}[{code}{';' if modifiers or text else ''}{modifiers}{text}{end}"
            sequence = plain if is_keypad_text or ":" in sequence else sequence
        yield from self._forward_to_parser(sequence)

    def _escape_or_alt_key(self, sequence: str) -> Iterator[Message]:
        """Yield the escape key, or a key pressed with alt."""
        if sequence == ESC:
            yield events.Key("escape", ESC)
        elif sequence:
            parser = XTermParser(self._debug)
            yield from parser.feed(sequence)
            yield from parser.feed("")  # the end of the input has the effect of a timeout

    def _forward_to_parser(self, text: str) -> Iterator[Message]:
        """Pass a character or a complete sequence to Textual's parser. Drop it if the parser fails."""
        try:
            messages = list(self._parser.feed(text))
        except Exception:
            messages = []
        if not messages:  # the parser has failed, or may expect more although the sequence is complete
            self._replace_parser()
        yield from filter(_is_acceptable, messages)

    def _end_paste(self) -> Iterator[Message]:
        """Yield the pasted text without its end marker, which may be incomplete after a timeout."""
        text = "".join(self._pasted or ()).replace("\x00", "")
        before, escape, after = text.rpartition(ESC)
        if escape and BRACKETED_PASTE_END.startswith(escape + after):
            text = before
        self._pasted = None
        if text:
            yield events.Paste(text)

    def _replace_parser(self) -> None:
        """Continue with a new parser, which measures the next mouse movement from the same position."""
        old, self._parser = self._parser, XTermParser(self._debug)
        self._parser.last_x, self._parser.last_y = old.last_x, old.last_y


def _timeout_of(partial: str) -> float:
    """Return how long (s) to wait for the rest of the sequence `partial`, which a slow connection may have split."""
    if partial.startswith(MOUSE_REPORT):  # needs no timeout, because almost any key interrupts it
        return math.inf
    if len(partial) > len(CSI) and BRACKETED_PASTE_START.startswith(partial):
        return PASTE_TIMEOUT_S
    may_be_key = partial == CSI or not partial.startswith(CSI)
    return constants.ESCAPE_DELAY if may_be_key else SEQUENCE_TIMEOUT_S


def _is_interrupted_mouse_report(sequence: str) -> bool:
    return sequence[:-1].startswith(MOUSE_REPORT) and sequence[-1] not in MOUSE_REPORT_CHARACTERS


def _is_complete(sequence: str) -> bool:
    """Return whether a `sequence` that starts with ESC and `[` or `O` is complete."""
    last = sequence[-1]
    if sequence[1] == "O":
        return not last.isdigit()
    if sequence.startswith(f"{ESC}[M"):  # an X10 mouse report: any three more characters
        return len(sequence) == 6
    if sequence == f"{ESC}[[":  # a Linux console function key: one more character
        return False
    return ("@" <= last <= "~" and len(sequence) > 2) or (last == "$" and sequence[2:-1].isdigit())


def _is_acceptable(message: Message) -> bool:
    """Return whether `message` may reach the application. Sizes come from the operating system, never from input."""
    if isinstance(message, (events.Resize, InBandWindowResize)):
        return False
    if isinstance(message, events.Key):
        return all(not 0xD800 <= ord(c) < 0xE000 for c in f"{message.character or ''}{message.key}")
    return True
