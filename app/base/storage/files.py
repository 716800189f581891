"""Creating, replacing and removing output files.

Every output is written through `OutputFile`, so an existing file is replaced only on request, and only by a complete
one. Input files are read by `scenarios.inputs.text`.
"""

import io
import os
import re
import select
import stat
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from io import FileIO
from pathlib import Path
from types import TracebackType
from typing import BinaryIO, Self, TextIO

from app.base.storage.draft import Draft, remove_drafts
from app.base.system.platforms import is_broken_pipe
from engine.base.errors import FileError as FileError
from engine.base.quoting import quote_word
from scenarios.inputs.access import is_visitor
from scenarios.inputs.text import invalid_name_message, user_path

STDOUT = "-"
"""The file name that stands for standard output."""
STDOUT_DESCRIPTOR = 1
MAX_SYMBOLIC_LINKS = 40  # in one path, as on Linux


class NameTakenError(FileError):
    """A new file cannot be created because its name is in use."""


class OutputFile:
    """A file that is being written to `path`, which may be in use only with `force`. All methods raise FileError.

    The file takes its name in `commit`, or earlier in `publish`. Until `commit` succeeds, `close` leaves an older file
    of that name as it was. As a context manager, it commits unless the block raises. Symbolic links are followed.
    Only the owner can open a `private` file, from its first byte on.

    Standard output (`-`), an open descriptor such as /dev/stdout, a pipe and a device are streams: they are written
    directly. A BrokenPipeError on standard output is not translated, so that `| head` ends the command quietly.
    """

    def __init__(self, path: str | Path, *, force: bool = False, private: bool = False) -> None:
        self.path = str(path)
        self.saved_as = ""
        """Where `close` moved a published file, to give the older one its name back."""
        self._force = force
        self._private = private
        self._is_stdout = False
        self._is_published = False
        self._length = 0  # without the tail
        self._tail = b""
        try:
            with self._translate_errors():
                self._destination = self._open()
        except ValueError:
            raise FileError(invalid_name_message(self.path)) from None

    def _open(self) -> Draft | FileIO:
        descriptor = sys.stdout.fileno() if self.path == STDOUT else _named_descriptor(self.path)
        if descriptor is not None:
            self._is_stdout = is_stdout(self.path)
            return FileIO(os.dup(descriptor), "w")
        try:
            mode = Path(self.path).stat().st_mode
        except FileNotFoundError:
            mode = 0
        if stat.S_ISDIR(mode):
            raise FileError(f"{self.path} cannot be written: it is a folder; name a file")
        if mode and not stat.S_ISREG(mode):
            return FileIO(self.path, "w")
        if os.path.lexists(self.path) and not self._force:
            raise FileExistsError
        target = Path(os.path.realpath(self.path))
        if mode and not os.access(target, os.W_OK):
            raise FileError(f"{self.path} cannot be written: it is read-only")
        if mode and not os.access(target.parent, os.W_OK):
            raise FileError(f"{self.path} cannot be replaced: its folder is read-only; name a file in another folder")
        return Draft(target, private=self._private)

    @property
    def is_stream(self) -> bool:
        """Whether written data is final at once."""
        return not isinstance(self._destination, Draft)

    @property
    def is_closed(self) -> bool:
        return self._file.closed

    @property
    def _file(self) -> FileIO:
        return self._destination.file if isinstance(self._destination, Draft) else self._destination

    @contextmanager
    def buffered(self) -> Iterator[BinaryIO]:
        """Yield a file object for writing the whole content. An OSError in the block becomes a FileError."""
        with self._translate_errors():
            buffer = io.BufferedWriter(FileIO(self._file.fileno(), "w", closefd=False))
            try:
                yield buffer
                buffer.flush()
            finally:
                buffer.raw.close()  # After an error, the buffer must not write again.

    def append(self, lines: bytes, tail: bytes = b"") -> None:
        """Add `lines`, and a provisional `tail` that the next call replaces. A stream cannot have a tail.

        If this fails, a file keeps the content that it had before the call.
        """
        with self._translate_errors():
            if self.is_stream:
                assert not tail
                _write_all(self._file, lines)
            else:
                self._replace_tail(lines + tail)
                self._length += len(lines)
                self._tail = tail

    def _replace_tail(self, content: bytes) -> None:
        """Overwrite the tail. The file is valid after each write, because it is padded with blank lines."""
        file, start, old = self._file, self._length, self._tail
        try:
            if old:  # Write the new end first, so that a lack of space shows before the old tail is touched.
                file.seek(start + len(old) - 1)
                _write_all(file, old[-1:].ljust(1 + len(content) - len(old), b"\n"))
            file.seek(start)
            _write_all(file, content.ljust(len(old), b"\n"))
            if len(content) < len(old):
                file.truncate(start + len(content))
        except BaseException:
            with suppress(OSError):
                file.truncate(start + len(old))
            with suppress(OSError):
                file.seek(start)
                _write_all(file, old)
            raise

    def sync(self) -> None:
        """Wait until the content is on the disk. Some file systems report a lack of space only then."""
        if not self.is_stream:
            with self._translate_errors():
                os.fsync(self._file.fileno())

    def publish(self, *, keep_backup: bool = True) -> None:
        """Take the name while the file is still being written, so that it survives a killed process.

        Without `keep_backup`, an older file of that name is replaced for good.
        """
        self._take_name(keep_backup=keep_backup)

    def publish_if_new(self) -> None:
        """Publish the file unless that would displace an older one."""
        if not os.path.exists(self.path):  # noqa: PTH110 - never raises
            self.publish()

    def commit(self) -> None:
        """Take the name for good, and close the file."""
        try:
            self.sync()
            self._take_name(keep_backup=False)
            if isinstance(self._destination, Draft):
                self._destination.remove_backup()
        finally:
            self.close()

    @property
    def is_in_place(self) -> bool:
        """Whether `path` leads to this file. The user or another process may have moved or replaced it."""
        return isinstance(self._destination, Draft) and self._destination.is_in_place

    def keep_numbered(self) -> str:
        """Give a committed file that `is_in_place` a name such as `run.1.swarm`, so that `path` can be replaced.

        Return that name. Its number is above all others in the folder, and it never replaces a file.
        """
        draft = self._destination
        assert isinstance(draft, Draft)
        with self._translate_errors():
            while True:
                name = next_numbered_name(str(draft.target) if Path(self.path).is_symlink() else self.path)
                with suppress(FileExistsError):  # Another process was faster.
                    draft.add_name(Path(name))
                    return name

    def _take_name(self, *, keep_backup: bool) -> None:
        draft = self._destination
        if self._is_published or not isinstance(draft, Draft):
            return
        with self._translate_errors():
            if self._force and os.path.lexists(draft.target):
                if keep_backup:
                    self.sync()
                draft.replace_target(keep_backup=keep_backup)
            else:
                draft.create_target()
        self._is_published = True

    def close(self) -> None:
        """Stop writing. Without a `commit`, the content is kept only if it was published."""
        self._end(keep=self._is_published)

    def discard(self) -> None:
        """Stop writing, and remove the content even if it was published."""
        self._end(keep=False)

    def _end(self, *, keep: bool) -> None:
        draft = self._destination
        with suppress(OSError):
            draft.close()
            if not isinstance(draft, Draft):
                return
            if draft.has_backup:
                name = unused_file_name(f"{draft.target.with_suffix('')}-failed", draft.target.suffix)
                draft.restore_backup(Path(name) if keep else None)
                self.saved_as = name if os.path.lexists(name) else ""
            elif not keep and draft.is_in_place:
                draft.target.unlink()

    @contextmanager
    def _translate_errors(self) -> Iterator[None]:
        try:
            yield
        except FileExistsError:
            raise NameTakenError(
                f"{self.path} already exists; choose another name, or overwrite it with --force"
            ) from None
        except OSError as error:
            if is_broken_pipe(error) and self._is_stdout:
                raise
            name = "standard output" if self.path == STDOUT else self.path
            failure = "cannot be written any more" if self._is_published else "cannot be written"
            raise FileError(f"{name} {failure}: {error.strerror or error}") from None

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if error is None:
            self.commit()
        else:
            self.close()


def _write_all(file: FileIO, content: bytes) -> None:
    rest = memoryview(content)
    while rest:
        written = file.write(rest)
        if written is None:  # a full pipe that another program has made non-blocking
            select.select([], [file], [])
        rest = rest[written or 0 :]


def is_stdout(path: str | None) -> bool:
    """Return whether `path` is `-` or another name of standard output, such as /dev/stdout."""
    return path == STDOUT or (path is not None and _named_descriptor(path) == STDOUT_DESCRIPTOR)


def _named_descriptor(path: str) -> int | None:
    """Return the open descriptor that `path` names, as /dev/stdout and /dev/fd/3 do, or None.

    Such a name may lead to a regular file that the shell has opened. That file must be neither truncated nor replaced.
    """
    descriptors = {os.path.realpath(folder) for folder in ("/dev/fd", "/proc/self/fd")}
    file = Path(path)
    for _ in range(MAX_SYMBOLIC_LINKS):
        if file.name.isascii() and file.name.isdigit() and os.path.realpath(file.parent) in descriptors:
            return int(file.name) if os.path.lexists(file) else None
        if not file.is_symlink():
            break
        file = file.parent / file.readlink()
    return None


@contextmanager
def open_output(path: str, *, force: bool = False, private: bool = False) -> Iterator[TextIO]:
    """Yield a text file that becomes `path` if the block succeeds, as `OutputFile` describes. Raises FileError."""
    with OutputFile(path, force=force, private=private) as output, output.buffered() as buffer:
        text = io.TextIOWrapper(buffer, encoding="utf-8", newline="")
        yield text
        text.flush()


@contextmanager
def open_for_replacement(path: Path) -> Iterator[BinaryIO]:
    """Yield a file that replaces the regular file `path` if the block succeeds. Raises FileError.

    This is for files whose names Swarmscope chooses. It creates missing folders.
    """
    target = Path(os.path.realpath(path))
    try:
        if target.exists() and not target.is_file():
            raise FileError(f"{path} cannot be written: it is not a regular file")
        target.parent.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise FileError(f"{path} cannot be written: {error.strerror}") from None
    with OutputFile(path, force=True) as output, output.buffered() as buffer:
        yield buffer


def replace_file(path: Path, content: bytes) -> None:
    """Replace a file with `content`, as `open_for_replacement` does. Raises FileError."""
    with open_for_replacement(path) as file:
        file.write(content)


def remove_unfinished(path: str) -> None:
    """Remove what a killed process had written for `path`. A file that has this name is complete, and stays."""
    remove_drafts(Path(os.path.realpath(path)))


def discard_buffered_output(file: TextIO) -> None:
    """Redirect an unwritable `file` to the null device, so that Python reports no second error when it closes it."""
    with suppress(OSError, ValueError):
        null_device = os.open(os.devnull, os.O_WRONLY)
        os.dup2(null_device, file.fileno())
        os.close(null_device)


def expand_home(path: str) -> str:
    """Expand a leading `~` in a path that no shell has processed. The rest of the path stays as written."""
    return str(user_path(path)) if path.startswith("~") and not is_visitor() else path


def check_new_file(path: str, content: str) -> None:
    """Raise FileError unless `path` is the name of a new file. `content` describes the file, as in "a recording".

    The screen uses this check: it occupies standard output, and would freeze while a pipe waits for its reader.
    """
    if not path:
        raise FileError(f"{content} needs a file name; type one")
    if path == STDOUT:
        raise FileError("standard output is in use by the screen; type a file name")
    if is_visitor() and ("/" in path or path.startswith((".", "~"))):
        raise FileError(f"{content} is downloaded by the browser; type a file name without a folder or a leading dot")
    if os.path.lexists(path):
        raise FileError(f"{path} already exists; choose another name, or remove that file first")


def is_same_file(first: str | Path, second: str | Path) -> bool:
    """Return whether two paths lead to the same existing regular file, including through symbolic or hard links."""
    try:
        return Path(first).is_file() and Path(first).samefile(second)
    except OSError, ValueError:
        return False


def remove_file(path: str) -> None:
    """Remove a regular file, if possible. Pipes, devices and symbolic links are never removed."""
    file = Path(path)
    with suppress(OSError, ValueError):
        if stat.S_ISREG(file.lstat().st_mode):
            file.unlink()


def shell_quote(file: str) -> str:
    """Quote a file name for a shell command, and keep it from being read as an option."""
    return quote_word(f"./{file}" if file.startswith("-") else file)


def next_numbered_name(path: str) -> str:
    """Return `run.N.swarm` for `run.swarm`, where N is above every such number in its folder. Raises OSError."""
    file = Path(path)
    pattern = re.compile(rf"{re.escape(file.stem)}\.([0-9]+){re.escape(file.suffix)}", re.IGNORECASE)
    numbers = [int(found[1]) for other in file.parent.iterdir() if (found := pattern.fullmatch(other.name))]
    number = max(numbers, default=0) + 1
    while os.path.lexists(name := file.with_name(f"{file.stem}.{number}{file.suffix}")):
        number += 1  # The file system may treat other spellings as equal.
    return str(name)


def unused_file_name(stem: str, suffix: str) -> str:
    """Return `stem` + `suffix`, with a number between them if that file exists."""
    number = 1
    file = f"{stem}{suffix}"
    while os.path.lexists(file):
        number += 1
        file = f"{stem}-{number}{suffix}"
    return file
