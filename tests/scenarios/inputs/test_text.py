"""The text reader: encodings, line ends, paths and size limits."""

import gzip
import io
import os
from pathlib import Path

import pytest

from engine.base.errors import FileError
from scenarios.inputs.text import FileType, check_line_count, decode, read_stream, read_text, user_path

NOTE = FileType("note", 2_000_000)
TEXT = "Café 1\nline 2\n"


@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r", "\r\r\n"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_byte_order_mark_and_line_ends_give_the_same_text(encoding, line_end):
    assert decode(TEXT.replace("\n", line_end).encode(encoding), NOTE, "a.txt") == TEXT


def test_concatenated_files_lose_their_byte_order_marks():
    assert decode(2 * TEXT.encode("utf-8-sig") + b"\x1a", NOTE, "a.txt") == 2 * TEXT


@pytest.mark.parametrize("encoding", ["cp1252", "mac-roman", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
@pytest.mark.parametrize("text", [TEXT, "Zürich"])
def test_any_other_encoding_is_refused_with_the_name_and_the_fix(encoding, text):
    with pytest.raises(FileError, match=r"^a\.txt\b.*; save the note as UTF-8$"):
        decode(text.encode(encoding), NOTE, "a.txt")


def test_the_line_of_a_stray_byte_is_named():
    with pytest.raises(FileError, match="line 2 is not valid UTF-8"):
        decode("Zürich\r".encode("utf-8-sig") + b"Caf\xe9", NOTE, "a.txt")


@pytest.mark.parametrize(
    ("data", "cause"),
    [
        (gzip.compress(b"time\n", mtime=0), "gzip"),
        (b"PK\x03\x04...", "Office document"),
        (b"{\\rtf1\\ansi crash a}", "Rich Text Format"),
        (b"some text\0\0 and more", "NUL bytes"),
        (bytes(100), "NUL bytes"),
        ("time\n".encode("utf-16-le"), "NUL bytes; save the note as UTF-8"),
    ],
)
def test_other_formats_are_named(data, cause):
    with pytest.raises(FileError, match=cause):
        decode(data, NOTE, "a.txt")


def test_an_endless_stream_is_refused_at_the_limit():
    stream = io.BytesIO(bytes(10_000_000))
    with pytest.raises(FileError, match="the limit for a note is 2 MB"):
        read_stream(stream, NOTE, "standard input")
    assert stream.tell() == 3_000_000


def test_the_article_agrees_with_the_name_of_the_file_type():
    with pytest.raises(FileError, match="the limit for an exercise file is"):
        read_stream(io.BytesIO(bytes(20)), FileType("exercise file", 10), "a.exercise")


def test_the_line_limit_is_inclusive():
    check_line_count("a\nb\n", 2, NOTE, "a.txt")
    with pytest.raises(FileError, match="the limit for a note is 2 lines"):
        check_line_count("a\nb\nc", 2, NOTE, "a.txt")


@pytest.mark.posix
def test_a_pipe_can_be_read_twice_if_the_file_type_allows_pipes():
    reading, writing = os.pipe()
    os.write(writing, b"text")
    os.close(writing)
    path = f"/dev/fd/{reading}"
    with pytest.raises(FileError, match="not a regular file"):
        read_text(path, NOTE)
    assert [read_text(path, NOTE._replace(allows_pipes=True)) for _ in range(2)] == ["text", "text"]
    os.close(reading)


def test_a_tilde_is_the_home_directory_unless_there_is_no_such_user():
    assert user_path("~/a.txt") == Path.home() / "a.txt"
    assert user_path("~no-such-user/a.txt") == Path("~no-such-user/a.txt")
