"""Adapts a module from Go's compiler, so that it behaves as the same program does on Linux."""

from __future__ import annotations

from collections.abc import Iterator

from app.runs.real_programs.virtual.guest.wasi.go_jumps import with_direct_jumps
from app.runs.real_programs.virtual.guest.wasi.leb128 import encode_number, read_number

_HEADER_BYTES = 8
_CUSTOM_SECTION, _IMPORT_SECTION, _CODE_SECTION = 0, 2, 10
_FUNCTION_NAMES = 1  # a part of the custom section `name`
_SIGNAL_LOOPS = (b"os_signal.loop", b"os_signal.signalWaitUntilIdle")
_RETURN_AT_ONCE = bytes.fromhex("00 2300 4108 6a 2400 4100 0b")
"""A function body without locals: it pops the return address from Go's stack, and returns 0, which means no switch."""


def is_go_module(code: bytes) -> bool:
    """Return whether Go compiled `code`. Its goroutines keep running only if standard input does not block."""
    return b"runtime.netpollinit" in code


def adapt_go_module(code: bytes) -> bytes:
    """Return the valid module `code` with direct jumps, and without the goroutine that `signal.Notify` starts.

    WASI has no signals, so Go waits for one in a busy loop, and never reads its input again. The functions can be
    found only if the module has their names, which `-ldflags=-s` removes.
    """
    sections = list(_records(code, _HEADER_BYTES, len(code), has_ids=True))
    imports = sum(read_number(code, start)[0] for kind, start, _ in sections if kind == _IMPORT_SECTION)  # functions
    loops = {index - imports for index, name in _function_names(code, sections) if name in _SIGNAL_LOOPS}
    if all(kind != _CODE_SECTION for kind, _, _ in sections):
        return code
    start, end = next((start, end) for kind, start, end in sections if kind == _CODE_SECTION)
    section_start = max((other_end for _, _, other_end in sections if other_end < start), default=_HEADER_BYTES)
    count, first = read_number(code, start)
    bodies = [
        _RETURN_AT_ONCE if index in loops else with_direct_jumps(code[body_start:body_end])
        for index, (_, body_start, body_end) in enumerate(_records(code, first, end, has_ids=False))
    ]
    content = encode_number(count) + b"".join(encode_number(len(body)) + body for body in bodies)
    return code[:section_start] + bytes([_CODE_SECTION]) + encode_number(len(content)) + content + code[end:]


def _function_names(code: bytes, sections: list[tuple[int, int, int]]) -> Iterator[tuple[int, bytes]]:
    for kind, start, end in sections:
        if kind != _CUSTOM_SECTION or not code.startswith(b"\x04name", start):
            continue
        for part, position, part_end in _records(code, start + len(b"\x04name"), end, has_ids=True):
            _, position = read_number(code, position)
            while part == _FUNCTION_NAMES and position < part_end:
                index, position = read_number(code, position)
                length, position = read_number(code, position)
                yield index, code[position : position + length]
                position += length


def _records(code: bytes, position: int, end: int, *, has_ids: bool) -> Iterator[tuple[int, int, int]]:
    """Yield the id, and the start and end of the content, of each record that begins with its length."""
    while position < end:
        length, start = read_number(code, position + has_ids)
        yield code[position], start, start + length
        position = start + length
