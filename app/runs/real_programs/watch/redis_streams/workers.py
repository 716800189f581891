"""Runs one process for each worker of the `watch-redis` scenario."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from itertools import dropwhile

from app.runs.real_programs.realtime.processes import STDERR_LINES, ProgramError, Supervisor, decode_log_line
from app.runs.real_programs.realtime.run import RealTimeRun
from app.runs.real_programs.watch.redaction import Redactor
from engine.base.commands.vocabulary import ScenarioCommand
from engine.runtime.trace.trace import Noted
from scenarios.real_programs.redis_streams.notes import WorkerStarts

URL_VARIABLE = "REDIS_URL"
NAME_VARIABLE = "SWARMSCOPE_WORKER"
MAX_QUOTED_CHARS = 200


class RedactedLogs(Mapping[str, Sequence[str]]):
    """A live view of `logs` without credentials. A secret value may span several lines."""

    def __init__(self, logs: Mapping[str, Sequence[str]], redactor: Redactor) -> None:
        self._logs = logs
        self._redact = lru_cache(maxsize=2 * STDERR_LINES)(redactor.log_chunk)

    def __getitem__(self, name: str) -> Sequence[str]:
        lines: Iterable[str] = self._logs[name]
        if len(self._logs[name]) >= STDERR_LINES:  # the name of an indented secret may have scrolled out of the log
            lines = dropwhile(lambda line: line[:1].isspace(), lines)
        shown, context = [], ""
        for line in lines:
            redacted, context = self._redact(context, f"\n{line}")
            shown.append(redacted.removeprefix("\n"))
        return shown

    def __iter__(self) -> Iterator[str]:
        return iter(self._logs)

    def __len__(self) -> int:
        return len(self._logs)


class WorkerProcesses:
    """Starts, kills and stops processes of `command` as the workers of `run` start, crash and freeze.

    `announce` is told when a process exits by itself. With `omits_output`, it does not get the last output.
    """

    def __init__(
        self,
        run: RealTimeRun,
        command: Sequence[str],
        url: str,
        redactor: Redactor,
        announce: Callable[[str], None],
        *,
        omits_output: bool,
    ) -> None:
        self._omits_output = omits_output
        self._run = run
        self._command = command
        self._url = url
        self._redactor = redactor
        self._announce = announce
        self._supervisor = Supervisor(self)
        self._crashes: Counter[str] = Counter()
        self.logs = RedactedLogs(self._supervisor.standard_error, redactor)
        """The latest lines of each worker's standard output and standard error."""

    async def close(self) -> None:
        await self._supervisor.close()

    def on_note(self, note: Noted) -> None:
        name = self._run.sim.name_of(note.agent)
        if isinstance(note.data, WorkerStarts):
            self._supervisor.start(name, self._command, {URL_VARIABLE: self._url, NAME_VARIABLE: name})
        elif note.kind == "crash":
            self._crashes[name] += 1
            self._supervisor.kill(name)
        elif note.kind in ("freeze", "thaw"):
            self._supervisor.set_frozen(name, note.kind == "freeze")

    def on_lines(self, name: str, lines: Sequence[bytes]) -> None:
        log = self._supervisor.standard_error[name]
        log += [decode_log_line(line) for line in lines[-STDERR_LINES:]]

    def on_exit(self, name: str, how: str) -> None:
        lines = () if self._omits_output else self.logs[name]
        if last_line := next((line.strip() for line in reversed(lines) if line.strip()), ""):
            how += f" (last output: {self._redactor.log_text(last_line, MAX_QUOTED_CHARS)})"
        self._announce(f"{name} {how}")
        crashes = self._crashes[name]
        self._run.submit([ScenarioCommand("exits", (name, how))], lambda: self._crashes[name] != crashes)

    def on_error(self, error: ProgramError) -> None:
        self._run.end(error)
