"""Converts stored files to UTF-8. Releases before 2.0.0 also accepted UTF-16, UTF-32 and Windows-1252.

This is a migration for recordings, settings, themes, sweeps and exercises. Input files must be UTF-8.
"""

import codecs
from pathlib import Path

from scenarios.inputs.text import FileType, decode, read_bytes

SNIFFED_BYTES = 256

# UTF-32 comes first, because its little-endian mark starts with that of UTF-16.
_BYTE_ORDER_MARKS = (
    (codecs.BOM_UTF32_LE, "utf-32"),
    (codecs.BOM_UTF32_BE, "utf-32"),
    (codecs.BOM_UTF16_LE, "utf-16"),
    (codecs.BOM_UTF16_BE, "utf-16"),
)


def read_stored_text(path: str | Path, file_type: FileType) -> str:
    """Read a file that Swarmscope wrote, and that an editor may have saved as UTF-16 or UTF-32. Raises FileError."""
    return decode(convert_utf16_or_32(read_bytes(path, file_type)), file_type, str(path))


def convert_utf16_or_32(data: bytes) -> bytes:
    """Return `data` in UTF-8 if it is valid UTF-16 or UTF-32, and otherwise unchanged."""
    encoding = _wide_encoding(data)
    try:
        return data.decode(encoding).encode() if encoding else data
    except UnicodeDecodeError:
        return data


def convert_windows_1252(data: bytes) -> bytes:
    """Return `data` unchanged if it is valid UTF-8, and otherwise converted from Windows-1252."""
    try:
        data.decode()
    except UnicodeDecodeError:
        is_text = b"\0" not in data.rstrip(b"\0") and not data.startswith(codecs.BOM_UTF8)
        return data.decode("cp1252", "replace").encode() if is_text else data
    return data


def _wide_encoding(data: bytes) -> str:
    """Return the name of the codec for `data` if that is UTF-16 or UTF-32, or else an empty string."""
    for mark, encoding in _BYTE_ORDER_MARKS:
        if data.startswith(mark):
            return encoding
    # Without a mark, UTF-16 shows as a NUL byte in most characters, always on the same side.
    start = data[:SNIFFED_BYTES]
    even_nuls = start[0::2].count(0)
    odd_nuls = start[1::2].count(0)
    if odd_nuls > len(start) // 4 and not even_nuls:
        return "utf-16-le"
    if even_nuls > len(start) // 4 and not odd_nuls:
        return "utf-16-be"
    return ""
