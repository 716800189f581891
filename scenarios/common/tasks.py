"""The task type of the scenarios that divide work, and the reader for task files.

docs/reference/input-files.md describes the file format. To accept a task file, derive the scenario's parameters
from `TaskParams` and call `read_tasks(params.tasks)`.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from fractions import Fraction
from functools import lru_cache
from graphlib import CycleError, TopologicalSorter
from itertools import islice
from typing import Annotated, Literal, NamedTuple

from msgspec import Struct

from engine.base.errors import FileError, ParameterError, abbreviate
from engine.base.printable import clean
from engine.declarations.display import Formatter
from engine.declarations.params import NetworkParams, param
from scenarios.common.traces import PRIORITIES
from scenarios.inputs.cells import Cells
from scenarios.inputs.doubtful_times import doubt_about_numbers, refuse_doubt
from scenarios.inputs.table import Table, TableSchema, format_table, list_lines, read_table
from scenarios.inputs.text import MEGABYTE, FileType, check_line_count, decode, read_bytes
from scenarios.inputs.time_columns import TimeColumns, is_time_unit
from scenarios.inputs.timestamps import is_timestamp

TASK_FILE = FileType("task file", 5 * MEGABYTE, allows_pipes=True)
MAX_LINES = 20_000
MAX_ID_CHARS = 40
MAX_CYCLE_SHOWN = 8  # tasks of a dependency cycle that its error message lists
NO_CAPABILITY = "none"
NORMAL_PRIORITY = PRIORITIES.index("normal")

SCHEMA = TableSchema(
    columns={
        "size": ("size", "duration", "work", "length", "run time", "runtime", "service", "service time"),
        "id": ("id", "task id", "task", "name"),
        "description": ("description", "title"),
        "priority": ("priority",),
        "deadline": ("deadline", "due"),
        "capabilities": ("capabilities", "required capabilities", "capability", "requires", "skills"),
        "arrival": ("arrival", "arrival time", "release", "release time", "time"),
        "dependencies": ("dependencies", "depends on", "after", "predecessors"),
    },
    positional=("id", "size", "description", "priority", "deadline", "capabilities", "arrival", "dependencies"),
    is_value=lambda cell: False,  # the columns have no customary order, so a header is required
    is_unit=is_time_unit,
    without_totals=("capabilities", "dependencies"),
)

_PRIORITY_NUMBER = re.compile(r"'?([+-]?[0-9]{1,6})(?:[.,]0{1,2})?")
_TRANSFER_WITH_COMMA = re.compile(r":\s*\d+,\d+\s*[a-z]*(?:$|[\s;|])")  # `a:1,5` is one dependency or two
_FRACTION = re.compile(r"([0-9]{1,9}) */ *([1-9][0-9]{0,8}) *([a-zµ]*)")

TaskStatus = Literal["pending", "assigned", "running", "done", "failed"]


class Dependency(NamedTuple):
    """The id of a task that must finish first, and the µs that its output takes to reach another worker."""

    task: str
    transfer: int = 0


class Task(Struct, frozen=True, kw_only=True):
    """A unit of work. Times are in µs.

    Tasks are immutable, so messages can carry them. Change the status or assignee with `msgspec.structs.replace`.
    """

    id: str
    size: int  # the run time on a worker of normal speed
    description: str = ""
    priority: int = NORMAL_PRIORITY  # higher is more urgent
    deadline: int | None = None  # counted from the start of the run
    capabilities: tuple[str, ...] = ()  # a worker needs all of them
    status: TaskStatus = "pending"
    assignee: int | None = None  # an agent id
    arrival: int = 0
    dependencies: tuple[Dependency, ...] = ()
    run_times: tuple[int, ...] = ()  # the run time on each worker, if they differ; `size` is then their mean

    def can_run_with(self, capabilities: Collection[str]) -> bool:
        """Return whether a worker with `capabilities` has all that the task requires."""
        return all(required in capabilities for required in self.capabilities)

    def is_late(self, finish: int) -> bool:
        """Return whether finishing at `finish` (µs) misses the deadline."""
        return self.deadline is not None and finish > self.deadline

    def display_text(self, formatter: Formatter) -> str:
        return self.id


class TaskParams(NetworkParams, frozen=True, kw_only=True):
    """Base class for the parameters of a scenario that can read its tasks from a file."""

    tasks: Annotated[str, param("CSV file of tasks to run instead of generated ones")] = ""

    def file_parameters(self) -> tuple[str, ...]:
        return ("tasks",) if self.tasks else ()

    def input_excerpts(self) -> dict[str, str]:
        """Return what the run uses of each input. See `scenarios.inputs.excerpts`."""
        return {"tasks": tasks_excerpt(self.tasks)} if "tasks" in self.file_parameters() else {}

    def input_warnings(self) -> tuple[str, ...]:
        return _load(self.tasks).warnings if self.tasks else ()


class _TaskFile(NamedTuple):
    tasks: tuple[Task, ...]
    warnings: tuple[str, ...]
    excerpt: str  # a table with only the rows and columns that were read
    doubt: str  # why a new run refuses the times


def read_tasks(path: str) -> tuple[Task, ...]:
    """Return the tasks in the file at `path`, in file order. There is at least one.

    Ids are unique, and dependencies name tasks of the file and have no cycle. Raises ParameterError, with the line, if
    the file is invalid.
    """
    file = _load(path)
    refuse_doubt(file.doubt, path)
    return file.tasks


def tasks_doubt(path: str) -> str:
    """Return why a new run refuses the times in the task file at `path`, if it does. Raises ParameterError."""
    return _load(path).doubt


def tasks_excerpt(path: str) -> str:
    """Return a table that has only the rows and columns that are read from the file at `path`."""
    return _load(path).excerpt


def parse_capabilities(text: str) -> tuple[str, ...]:
    """Return the capabilities of one task or worker, sorted and in lower case. Each word of `text` is one."""
    return tuple(sorted(set(re.findall(r"[^\s,;|+]+", clean(text).lower())) - {NO_CAPABILITY}))


def dependency_order(tasks: Iterable[Task]) -> list[Task]:
    """Return `tasks` so that each follows those of its dependencies that are among them. Raises CycleError."""
    by_id = {task.id: task for task in tasks}
    graph = {task.id: [one.task for one in task.dependencies if one.task in by_id] for task in by_id.values()}
    return [by_id[task_id] for task_id in TopologicalSorter(graph).static_order()]


def _load(path: str) -> _TaskFile:
    label = f"tasks={path}"
    try:
        return _parse(read_bytes(path, TASK_FILE, label), label)
    except FileError as error:
        raise ParameterError(str(error)) from None


@lru_cache(maxsize=2)  # by contents: every rewind and every run of a sweep sets up the scenario again
def _parse(data: bytes, label: str) -> _TaskFile:
    text = decode(data, TASK_FILE, label)
    if not text.startswith("sep=") or text.count("\n") > MAX_LINES + 1:  # An excerpt adds that line.
        check_line_count(text, MAX_LINES, TASK_FILE, label)
    table = read_table(text, SCHEMA, label)
    if not table.lines:
        raise FileError(f"{label} has no tasks; write a header such as id,size and then one task per line")
    parser = _TaskColumnParser(table, label)
    tasks = parser.tasks()
    return _TaskFile(tasks, (*table.warnings, *_slash_warnings(table, label)), format_table(table), parser.doubt)


def _split_size(cell: str) -> list[str]:
    """Return the text of each run time in `cell`. A fraction such as `1/2` is one time."""
    if fraction := _FRACTION.fullmatch(cell):
        # An exponent avoids the decimal mark, which the other cells decide.
        return [f"{round(Fraction(int(fraction[1]), int(fraction[2])) * 10**12)}e-12{fraction[3]}"]
    is_numeric = cell[:1].isdigit() or cell.startswith(".")  # unlike n/a or #DIV/0!
    return [part.strip() for part in re.split("[|/]" if is_numeric else "[|]", cell)]


def _slash_warnings(table: Table, label: str) -> Iterator[str]:
    """Say how sizes with a slash were read, because it can also separate run times, or the parts of a date."""
    sizes = [(line, cell) for line, cell in zip(table.lines, table.columns["size"].cells, strict=True) if "/" in cell]
    if lines := [line for line, cell in sizes if _FRACTION.fullmatch(cell)]:
        yield f"{label}: the size on {list_lines(lines)} is read as a fraction; separate run times with |, as in 1|2"
    if lines := [line for line, cell in sizes if not _FRACTION.fullmatch(cell)]:
        yield f"{label}: the size on {list_lines(lines)} is read as a run time on each worker; separate them with |"


class _TaskColumnParser:
    """Converts the columns of a task file to tasks. Its methods raise FileError for an invalid cell."""

    def __init__(self, table: Table, label: str) -> None:
        self._table = table
        self._label = label
        self.doubt = ""  # about the arrivals or the deadlines that have been read
        self._error = TimeColumns(table, (), label).error
        self._row_of = self._index_ids()
        # The texts of all times, by column and row. A cell may hold none or several.
        self._times = {
            "size": [_split_size(cell) for cell in self._cells("size")],
            "arrival": [[cell] if cell else [] for cell in self._cells("arrival")],
            "deadline": [[cell] if cell else [] for cell in self._cells("deadline")],
        }
        self._links = [self._split_dependencies(row, cell) for row, cell in enumerate(self._cells("dependencies"))]
        self._times["dependencies"] = [[transfer for _, transfer in links if transfer] for links in self._links]

    def tasks(self) -> tuple[Task, ...]:
        """Return the task of each row."""
        sizes = self._sizes()
        arrivals, deadlines = self._arrivals_and_deadlines()
        dependencies = self._dependencies()
        descriptions, priorities, capabilities = map(self._cells, ("description", "priority", "capabilities"))
        tasks = tuple(
            Task(
                id=task_id,
                size=round(sum(sizes[row]) / len(sizes[row])),
                description=clean(descriptions[row]),
                priority=self._priority(row, priorities[row]),
                deadline=deadlines[row],
                capabilities=parse_capabilities(capabilities[row]),
                arrival=arrivals[row],
                dependencies=dependencies[row],
                run_times=tuple(sizes[row]) if len(sizes[row]) > 1 else (),
            )
            for task_id, row in self._row_of.items()
        )
        self._check_acyclic(tasks)
        return tasks

    def _cells(self, name: str) -> Sequence[str]:
        column = self._table.columns.get(name)
        return list(column.cells) if column else [""] * len(self._table.lines)

    def _index_ids(self) -> dict[str, int]:
        """Return the row of each id. Without an id column, the tasks are t1, t2 and so on."""
        if "id" not in self._table.columns:
            return {f"t{row + 1}": row for row in range(len(self._table.lines))}
        row_of: dict[str, int] = {}
        for row, task_id in enumerate(map(clean, self._cells("id"))):
            if not 0 < len(task_id) <= MAX_ID_CHARS:
                raise self._error("id", row, f"it must have 1 to {MAX_ID_CHARS} characters")
            if row_of.setdefault(task_id, row) != row:
                raise self._error("id", row, f"line {self._table.lines[row_of[task_id]]} has the same id; rename one")
        return row_of

    def _priority(self, row: int, cell: str) -> int:
        if cell.lower() in ("", *PRIORITIES):
            return PRIORITIES.index(cell.lower() or "normal")
        if number := _PRIORITY_NUMBER.fullmatch(cell):
            return int(number[1])
        raise self._error("priority", row, "it must be low, normal, high or a whole number, where higher runs first")

    def _sizes(self) -> list[list[int]]:
        """Return each row's size, or its run time on each worker."""
        width = max(map(len, self._times["size"]))
        for row, parts in enumerate(self._times["size"]):
            if not all(parts):
                raise self._error("size", row, "it must be a number of seconds above 0")
            if len(parts) not in (1, width):
                raise self._error("size", row, f"other rows have run times for {width} workers; give {width} or one")
        return self._read_times("size", self._times["size"], are_durations=True)

    def _arrivals_and_deadlines(self) -> tuple[list[int], list[int | None]]:
        arrival_texts, deadline_texts = self._times["arrival"], self._times["deadline"]
        if any(is_timestamp(texts[0]) for texts in deadline_texts if texts):
            # Timestamps count from the earliest one, so both columns must be read together.
            for row, (arrival, deadline) in enumerate(zip(arrival_texts, deadline_texts, strict=True)):
                if deadline and not (arrival and is_timestamp(arrival[0]) and is_timestamp(deadline[0])):
                    raise self._error(
                        "deadline", row, "give seconds from the start, or timestamps for all arrivals and deadlines"
                    )
            both = self._read_times("deadline", [a + d for a, d in zip(arrival_texts, deadline_texts, strict=True)])
            arrivals, deadlines = [times[:1] for times in both], [times[1:] for times in both]
        else:
            arrivals = self._read_times("arrival", arrival_texts)
            deadlines = self._read_times("deadline", deadline_texts, are_durations=True)
        for row, (start, end) in enumerate(zip(arrivals, deadlines, strict=True)):
            if start and end and end[0] <= start[0]:
                raise self._error("deadline", row, "it must be after the arrival; both count from the start of the run")
        return [times[0] if times else 0 for times in arrivals], [times[0] if times else None for times in deadlines]

    def _split_dependencies(self, row: int, cell: str) -> list[tuple[str, str]]:
        """Return the id and the text of the transfer time of each dependency in a cell such as `a; b:1.5`."""
        if _TRANSFER_WITH_COMMA.search(cell):
            raise self._error("dependencies", row, "the comma is ambiguous; use a decimal point, and ; between tasks")
        cell = clean(cell)
        links = []
        for entry in [cell] if cell in self._row_of else re.split("[,;|]", cell):
            if link := self._link(entry):  # an id may contain spaces
                links.append(link)
                continue
            for word in entry.split():
                if not (link := self._link(word)):
                    raise self._error("dependencies", row, f"no task has the id {abbreviate(word)!r}")
                links.append(link)
        return links

    def _link(self, text: str) -> tuple[str, str] | None:
        """Split `ID` or `ID:TRANSFER`. Return None if `text` is neither."""
        if text.strip() in self._row_of:
            return text.strip(), ""
        task_id, _, transfer = map(str.strip, text.rpartition(":"))
        is_one_time = re.fullmatch(r"\S+(?: [a-zµ]+)?", transfer) and transfer.partition(" ")[2] not in self._row_of
        return (task_id, transfer) if task_id in self._row_of and is_one_time else None

    def _dependencies(self) -> list[tuple[Dependency, ...]]:
        rows = []
        for links, times in zip(self._links, self._transfer_times(), strict=True):
            remaining = iter(times)
            transfers = {task_id: next(remaining) if text else 0 for task_id, text in links}
            rows.append(tuple(Dependency(*item) for item in transfers.items()))
        return rows

    def _transfer_times(self) -> list[list[int]]:
        # `durations` rejects 0 but reads an empty text as 0.
        texts = [["" if re.fullmatch(r"[0.]+", text) else text for text in row] for row in self._times["dependencies"]]
        return self._read_times("dependencies", texts, are_durations=True)

    def _read_times(self, name: str, texts: list[list[str]], *, are_durations: bool = False) -> list[list[int]]:
        """Convert `texts`, a list for each row of the column `name`, to µs."""
        if not any(texts):
            return [[] for _ in texts]
        # One time per row makes a table that TimeColumns can read. It infers the decimal mark from all columns.
        columns = {
            other: self._table.columns[other]._replace(cells=Cells(text for row in rows for text in row))
            for other, rows in (self._times | {name: texts}).items()
            if other in self._table.columns
        }
        lines = [line for line, row in zip(self._table.lines, texts, strict=True) for _ in row]
        reader = TimeColumns(self._table._replace(columns=columns, lines=lines), columns, self._label)
        times = iter(reader.read_durations(name) if are_durations else reader.read_times(name))
        if name in ("arrival", "deadline"):
            self.doubt = self.doubt or doubt_about_numbers(reader, name)
        return [list(islice(times, len(row))) for row in texts]

    def _check_acyclic(self, tasks: Sequence[Task]) -> None:
        try:
            dependency_order(tasks)
        except CycleError as error:
            cycle = error.args[1]
            shown = " → ".join(cycle[:MAX_CYCLE_SHOWN]) + (" → …" if len(cycle) > MAX_CYCLE_SHOWN else "")
            problem = f"the tasks {shown} form a cycle; remove one of these dependencies"
            raise self._error("dependencies", self._row_of[cycle[0]], problem) from None
