"""Reads and writes the unsigned numbers of WebAssembly's binary format."""

from __future__ import annotations


def read_number(code: bytes, position: int) -> tuple[int, int]:
    """Return the LEB128 number at `position`, and the position after it."""
    number = shift = 0
    for byte in code[position : position + 5]:
        number |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            break
    return number, position + shift // 7


def encode_number(number: int) -> bytes:
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + encode_number(number >> 7)
