"""The files of a sweep: its definition (`sweep.toml`), one row per finished run (`results.jsonl`), and the same rows
as a table (`results.csv`)."""

import csv
import io
import os
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path
from types import TracebackType
from typing import Any, BinaryIO, NotRequired, Self, TypedDict

import msgspec

from app.base.reports.plaintext import to_json
from app.base.reports.spreadsheet import guard_formula
from app.base.storage.files import FileError, is_same_file, open_for_replacement, replace_file, unused_file_name
from app.runs.sweeps.spec import SPEC_FILE, SweepSpec, read_spec
from app.runs.sweeps.trial import Row
from engine.base.install import missing_package

WINDOWS_LOCK_OFFSET = 1 << 40  # far beyond the rows, because Windows lets no other process read a locked byte
RESULTS_FILE = "results.jsonl"
TABLE_FILE = "results.csv"
PARQUET_FILE = "results.parquet"
SCRIPT_FILE = "script.txt"
NESTED_FIELDS = ("params", "metrics", "invariants", "fault_cost")
"""The dicts in a row that become table columns such as `params.agents`, as in pandas.json_normalize."""


class _StoredCost(TypedDict):
    outage: float | None
    outage_lasts: bool | None
    catch_up: str | None
    caught_up_after: float | None
    behind_for: float | None
    behind: int | None
    verdicts: list[dict[str, Any]]


class _StoredRow(TypedDict):
    params: dict[str, int | float | str | bool | None]
    seed: int
    digest: str
    metrics: dict[str, Any]
    invariants: dict[str, bool | None]
    exercised: NotRequired[dict[str, bool]]  # since 0.5.0
    events: int
    time: NotRequired[float]  # after 2.0.0
    fault_cost: NotRequired[_StoredCost]  # after 2.0.0, if the sweep has a script
    failures: int
    hang: NotRequired[bool]  # since 2.0.0
    evaluation_error: NotRequired[str]  # since 2.0.0, if the run has one
    theory: dict[str, float | None]


_ROW_DECODER = msgspec.json.Decoder(_StoredRow)


class SweepFolder:
    """A sweep's folder, which need not exist yet. Reading it changes nothing and takes no lock."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.results = path / RESULTS_FILE
        self.script = path / SCRIPT_FILE
        self.damaged_lines: set[int] = set()
        """The lines of `results.jsonl` that were skipped while reading."""

    def __iter__(self) -> Iterator[Row]:
        """Yield every stored row, in the order in which the runs finished. Raises FileError."""
        if not os.path.isfile(self.results):  # noqa: PTH113 - Path.is_file raises for an unreadable directory
            return
        try:
            with self.results.open("rb") as file:
                for number, line in enumerate(file, 1):
                    if (row := _decode(line)) is not None:
                        yield row
                    elif line.strip() and line.endswith(b"\n"):  # an unfinished last line is expected after a crash
                        self.damaged_lines.add(number)
        except OSError as error:
            raise FileError(f"{self.results} cannot be read: {error.strerror}") from None

    def stored_spec(self) -> SweepSpec | None:
        """Return the definition that the stored rows belong to, or None if there are no rows. Raises FileError."""
        file = self.path / SPEC_FILE
        has_rows = next(iter(self), None) is not None
        if not os.path.isfile(file) or not file.stat().st_size:  # noqa: PTH113
            if has_rows or self.damaged_lines:
                raise FileError(
                    f"{self.path} has {RESULTS_FILE}, but its {SPEC_FILE} is missing or empty; name another folder"
                )
            return None
        spec = read_spec(file)
        return spec if has_rows or spec.is_from_newer_release else None

    def check_was_started(self) -> None:
        """Raise FileError if a sweep created this folder, but stopped before it saved its definition."""
        with suppress(OSError, ValueError):
            definition = self.path / SPEC_FILE
            if not self.results.stat().st_size and not (definition.exists() and definition.stat().st_size):
                raise FileError(
                    f"the sweep in {self.path} stopped before it saved {SPEC_FILE}; repeat its original command"
                )

    def check_nothing_is_overwritten(self, spec: SweepSpec, inputs: Iterable[str]) -> None:
        """Raise FileError if the sweep would overwrite one of its `inputs`, or a file that no sweep has written."""
        outputs = [self.path / TABLE_FILE, self.path / PARQUET_FILE, *([self.script] if spec.script else [])]
        is_sweep_folder = os.path.lexists(self.path / SPEC_FILE)
        for file in outputs:
            if any(is_same_file(file, name) for name in inputs) or (os.path.lexists(file) and not is_sweep_folder):
                raise FileError(f"the sweep would overwrite {file}; move that file, or name another folder")

    def unused_name(self) -> str:
        """Return the path of a new folder next to this one."""
        return unused_file_name(str(self.path.resolve() if self.path.name in ("", "..") else self.path), "")

    def write_table(self, rows: Iterable[Row]) -> None:
        """Write `results.csv`, with formulas guarded. `rows` is read twice. Raises FileError."""
        with open_for_replacement(self.path / TABLE_FILE) as file:
            _write_csv(file, rows, guard_formula)

    def write_parquet(self, rows: Iterable[Row]) -> None:
        """Write the same table as Parquet, with its text unchanged. Raises FileError."""
        unguarded = io.BytesIO()
        _write_csv(unguarded, rows, lambda value: value)
        unguarded.seek(0)
        table = import_module("pyarrow.csv").read_csv(unguarded)
        with open_for_replacement(self.path / PARQUET_FILE) as file:
            import_module("pyarrow.parquet").write_table(table, file)


class RowWriter:
    """Appends rows to a folder, and holds its lock until closed. Raises FileError if the folder is locked or cannot be
    written."""

    def __init__(self, folder: SweepFolder) -> None:
        self._folder = folder
        try:
            folder.path.mkdir(parents=True, exist_ok=True)
            self._file = folder.results.open("a+b")
        except OSError as error:
            raise FileError(f"{error.filename or folder.results} cannot be written: {error.strerror}") from None
        _lock(self._file)

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, error_type: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        with suppress(OSError):  # each row was flushed, and a failure was reported then
            self._file.close()

    def begin(self, spec: SweepSpec) -> None:
        """Save the definition, and remove a last line that a crash left unfinished. Raises FileError."""
        has_rows = self._file.seek(0, os.SEEK_END) > 0
        replace_file(self._folder.path / SPEC_FILE, spec.as_toml())
        # With rows, an existing script has the same commands, and may be the file that --script named.
        if spec.script and not (has_rows and self._folder.script.exists()):
            replace_file(self._folder.script, f"{spec.script}\n".encode())
        try:
            self._end_last_line()
        except OSError as error:
            raise FileError(f"{self._folder.results} cannot be written: {error.strerror}") from None

    def add(self, row: Row) -> None:
        """Append a row and flush it. Raises FileError."""
        try:
            self._file.write(msgspec.json.encode(row) + b"\n")
            self._file.flush()
        except OSError as error:
            raise FileError(f"{self._folder.results} cannot be written: {error.strerror}") from None

    def _end_last_line(self) -> None:
        self._file.seek(0)
        last = next((line for line in self._file if not line.endswith(b"\n")), b"")
        if _decode(last) is not None:
            self._file.write(b"\n")
        elif last:
            self._file.truncate(self._file.tell() - len(last))


def _write_csv(file: BinaryIO, rows: Iterable[Row], convert: Callable[[Any], Any]) -> None:
    """Write `rows` as CSV, passing each cell through `convert`."""
    columns = {name: None for row in rows for name in flatten_row(row)}  # a later release may have added metrics
    text = io.TextIOWrapper(file, encoding="utf-8", newline="", write_through=True)
    table = csv.writer(text)
    table.writerow(map(convert, columns))
    table.writerows([convert(cells.get(name)) for name in columns] for cells in map(flatten_row, rows))
    text.detach()


def _decode(line: bytes) -> Row | None:
    try:
        return dict(_ROW_DECODER.decode(line.removeprefix(b"\xef\xbb\xbf")))
    except ValueError, RecursionError:
        return None


def _lock(file: BinaryIO) -> None:
    """Raise FileError if another process writes to the file: every run would be stored twice."""
    try:
        if sys.platform == "win32":
            import msvcrt

            file.seek(WINDOWS_LOCK_OFFSET)
            msvcrt.locking(file.fileno(), msvcrt.LK_NBLCK, 1)
            file.seek(0, os.SEEK_END)
        else:
            import fcntl

            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError as error:
        file.close()
        if isinstance(error, PermissionError if sys.platform == "win32" else BlockingIOError):
            raise FileError(
                f"{file.name} is being written by another sweep; wait for it to finish, or stop it"
            ) from None
        raise FileError(f"{file.name} cannot be locked: {error.strerror}") from None


def check_parquet() -> None:
    """Raise FileError if pyarrow is not installed."""
    if find_spec("pyarrow") is None:
        raise FileError(missing_package("Parquet", "pyarrow", "parquet"))


def flatten_row(row: Row) -> dict[str, Any]:
    """Flatten a row into table cells. A metric with one value per agent becomes JSON."""
    cells = {f"{part}.{name}": value for part in NESTED_FIELDS for name, value in row.get(part, {}).items()}
    cells = {name: to_json(value) if isinstance(value, (dict, list)) else value for name, value in cells.items()}
    scalars = {name: value for name, value in row.items() if not isinstance(value, dict)}
    return {**scalars, **cells}
