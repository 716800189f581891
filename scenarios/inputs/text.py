"""The reader for every file that a user supplies: path, size limit, encoding and line ends."""

from difflib import get_close_matches
from functools import cache
from io import BytesIO
from pathlib import Path
from typing import BinaryIO, NamedTuple

from engine.base.errors import FileError
from engine.base.lines import normalize_line_ends
from engine.base.plural import with_article
from scenarios.inputs.access import REFUSAL, check_readable, is_visitor

MEGABYTE = 1_000_000
DOS_END_OF_FILE = "\x1a"

_BINARY_FORMATS = {
    b"\x1f\x8b": "it is compressed with gzip; decompress it first",
    b"\x28\xb5\x2f\xfd": "it is compressed with zstd; decompress it first",
    b"\xfd7zXZ": "it is compressed with xz; decompress it first",
    b"PK\x03\x04": "it is a ZIP archive or an Office document; extract it, or save it as CSV or plain text",
    b"\xd0\xcf\x11\xe0": "it is an Office document; save it as CSV or plain text",
    b"{\\rtf": "it is in Rich Text Format; save it as plain text",
}


class FileType(NamedTuple):
    """A type of input file: its name in messages, and how such a file is read."""

    name: str
    max_bytes: int
    allows_pipes: bool = False

    @property
    def with_article(self) -> str:
        """The name after `a` or `an`."""
        return with_article(self.name)


class IgnoredData(str):
    """A warning about columns that a reader ignores. It does not apply if a user's own code reads the file too."""


def user_path(name: str | Path) -> Path:
    """Return the path that a user means by `name`. A leading `~` or `~user` is a home directory, if there is one.

    Raises FileError if the user is a visitor of `swarmscope serve` who may not read that path.
    """
    check_readable(name)
    try:
        return Path(name).expanduser()
    except RuntimeError, ValueError:
        return Path(name)


def read_bytes(path: str | Path, file_type: FileType, label: str = "") -> bytes:
    """Return the contents of the file at `path`. Messages call the file `label`, or by its path.

    Raises FileError if the file cannot be read, is too large, or is a pipe or a device that `file_type` does not allow.
    """
    label = label or str(path)
    file = user_path(path)
    try:
        size = file.stat().st_size
        if file.is_dir():
            raise FileError(f"{label} is a folder; {file_type.with_article} must be a file")
        if not file.is_file():
            if file_type.allows_pipes:
                return _read_pipe(file, file.stat().st_ino, file_type, label)
            raise FileError(
                f"{label} is not a regular file; {file_type.with_article} cannot be read from a pipe or a device"
            )
        _check_size(size, file_type, label)
        with file.open("rb") as stream:
            return read_stream(stream, file_type, label)
    except ValueError:
        raise FileError(invalid_name_message(path)) from None
    except FileNotFoundError as error:
        if is_visitor():  # the name led into the visitor's own folder, which has nothing to suggest
            raise FileError(f"{label} cannot be read: {REFUSAL}") from None
        raise FileError(f"{label} cannot be read: {error.strerror}{_suggest_file(file)}") from None
    except OSError as error:
        raise FileError(f"{label} cannot be read: {error.strerror or error}") from None


def _suggest_file(missing: Path) -> str:
    """Return `; did you mean …?` with a similar name from the folder of `missing`, or an empty string."""
    try:
        names = [entry.name for entry in missing.parent.iterdir() if entry.name != missing.name]
    except OSError:
        return ""
    similar = get_close_matches(missing.name, names, n=1, cutoff=0.8)
    return f"; did you mean {similar[0]!r}?" if similar else ""


@cache
def _read_pipe(file: Path, inode: int, file_type: FileType, label: str) -> bytes:
    """Read a pipe or a device. The result is cached, because its contents can only be read once."""
    with file.open("rb") as stream:
        return read_stream(stream, file_type, label)


def read_stream(stream: BinaryIO, file_type: FileType, label: str) -> bytes:
    """Read `stream` to its end. Raises FileError as soon as it exceeds the size limit of `file_type`."""
    contents = BytesIO()
    while chunk := stream.read(MEGABYTE):
        _check_size(contents.tell() + len(chunk), file_type, label)
        contents.write(chunk)
    return contents.getvalue()


def read_text(path: str | Path, file_type: FileType, label: str = "") -> str:
    """Read and decode the file at `path`. Raises FileError as `read_bytes` and `decode` do."""
    return decode(read_bytes(path, file_type, label), file_type, label or str(path))


def decode(data: bytes, file_type: FileType, label: str) -> str:
    """Return the text of the file that messages call `label`, with LF line ends. Raises FileError unless UTF-8."""
    for signature, advice in _BINARY_FORMATS.items():
        if data.startswith(signature):
            raise FileError(f"{label} is not a text file: {advice}")
    try:
        text = data.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        line = normalize_line_ends(error.object[: error.start].decode()).count("\n") + 1
        raise FileError(f"{label}, line {line} is not valid UTF-8; save the {file_type.name} as UTF-8") from None
    # A crash can leave NUL bytes at the end of a text file. The file's parser reports those.
    if "\0" in (text.rstrip("\0") or text):
        raise FileError(f"{label} is not UTF-8 text: it contains NUL bytes; save the {file_type.name} as UTF-8")
    return normalize_line_ends(text).removesuffix(DOS_END_OF_FILE)


def invalid_name_message(path: str | Path) -> str:
    """Return the error message for a path that the operating system cannot represent."""
    return f"{str(path)!r} is not a valid file name: it contains a NUL or an invalid character"


def check_line_count(text: str, limit: int, file_type: FileType, label: str) -> None:
    """Raise FileError if `text` has more than `limit` lines."""
    if text.count("\n", 0, len(text) - 1) >= limit:
        raise FileError(f"{label} is too long: the limit for {file_type.with_article} is {limit:,} lines")


def _check_size(size: int, file_type: FileType, label: str) -> None:
    if size > file_type.max_bytes:
        raise FileError(
            f"{label} is too large: the limit for {file_type.with_article} is {file_type.max_bytes / MEGABYTE:g} MB"
        )
