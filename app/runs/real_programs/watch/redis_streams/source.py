"""Connects a Redis server and the worker processes to a run."""

import asyncio
from collections.abc import Mapping, Sequence

from redis.exceptions import RedisError

from app.runs.real_programs.realtime.run import RealTimeRun
from app.runs.real_programs.watch.observing import ObservingSource
from app.runs.real_programs.watch.redaction import Redactor
from app.runs.real_programs.watch.redis_streams.changes import ChangeTracker
from app.runs.real_programs.watch.redis_streams.limits import SKIPPED_STREAMS, UNFINISHED_SEARCH, exceeded_limits
from app.runs.real_programs.watch.redis_streams.reader import FIRST_SCAN_STEPS, SCAN_COUNT, StreamReader
from app.runs.real_programs.watch.redis_streams.workers import WorkerProcesses
from engine.base.commands.vocabulary import Command, Crash, Freeze, Restart, ScenarioCommand, Thaw
from engine.base.errors import CommandError, SwarmscopeError
from engine.runtime.execution.conditions import agents_selected_by
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation

POLL_INTERVAL_S = 0.1
RECONNECT_INTERVAL_S = 0.5

PROCESS_FAULTS = (Crash, Restart, Freeze, Thaw)
OMITTED_OUTPUT = "(not shown, because of --no-stderr)"
NO_WORKERS = "watch redis can crash and freeze only the workers that it starts; add --workers N -- PROGRAM"


class RedisSource(ObservingSource):
    """Polls the server at `url`, and runs `program` for each worker. Raise SwarmscopeError if `url` is invalid.

    A server that fails the first poll ends the run. After that, it is polled until it answers again.
    """

    needs_proxy = (
        "watch redis only observes the server, and this fault needs a proxy; "
        "with --workers you can crash, restart, freeze and thaw the workers"
    )

    def __init__(
        self,
        url: str,
        redactor: Redactor,
        *,
        keys: Sequence[bytes] = (),
        program: Sequence[str] = (),
        omits_stderr: bool = False,
    ) -> None:
        super().__init__()
        self._url = url
        self._redactor = redactor
        self._program = program
        self._omits_stderr = omits_stderr
        self.starts_programs = bool(program)
        self._reader = StreamReader(url, keys)
        self._changes = ChangeTracker(redactor)
        self._is_connected = False
        self._was_scanning = False
        self._polling: asyncio.Task[None] | None = None
        self._workers: WorkerProcesses
        self.address = self._reader.address
        redactor.remember(self._reader.password, permanently=True)
        redactor.arguments(program)  # a worker may print the credentials among its arguments

    async def open(self, run: RealTimeRun) -> None:
        await super().open(run)
        self._workers = WorkerProcesses(
            run, self._program, self._url, self._redactor, self.announce, omits_output=self._omits_stderr
        )
        try:
            await self._poll()
        except (RedisError, OSError) as error:
            raise SwarmscopeError(f"cannot watch Redis at {self.address}: {self._describe(error)}") from None
        self._polling = asyncio.create_task(self._keep_polling())

    async def close(self) -> None:
        if self._polling is not None:
            self._polling.cancel()
        await self._workers.close()
        if self._polling is not None:
            await asyncio.wait([self._polling])
        await self._reader.close()

    def on_tick(self) -> None:
        if self._polling is not None and self._polling.done():
            self._polling.result()  # raises an unexpected error, which ends the run
        super().on_tick()

    def on_finish(self) -> None:
        if self._was_scanning:
            self.report_blind_spot(UNFINISHED_SEARCH)
        super().on_finish()

    def on_note(self, note: Noted) -> None:
        super().on_note(note)
        self._workers.on_note(note)

    def standard_error(self) -> Mapping[str, Sequence[str]]:
        return dict.fromkeys(self._workers.logs, (OMITTED_OUTPUT,)) if self._omits_stderr else self._workers.logs

    def refusal(self, kind: type[Command]) -> str:
        if kind in PROCESS_FAULTS:
            return "" if self._program else NO_WORKERS
        return super().refusal(kind)

    def check_command(self, command: Command, sim: Simulation) -> None:
        super().check_command(command, sim)
        if isinstance(command, Crash | Freeze):
            candidates = [agent for term in command.who.items for agent in agents_selected_by(sim, term.name)]
            if other := next((sim.names[agent] for agent in candidates if sim.agents[agent].role != "worker"), ""):
                raise CommandError(
                    f"{other} is not a process that Swarmscope started; name workers, as in w1, worker or 1 of worker"
                )

    async def _keep_polling(self) -> None:
        while self._run.is_live:
            interval = 0 if self._reader.is_scanning else POLL_INTERVAL_S
            await asyncio.sleep(interval if self._is_connected else RECONNECT_INTERVAL_S)
            try:
                await self._poll()
            except (RedisError, OSError) as error:
                if self._is_connected:
                    self._is_connected = False
                    reason = self._describe(error)
                    self.announce(f"lost the connection to Redis at {self.address}: {reason}. Trying again")
                    self.observe([ScenarioCommand("disconnected", (reason,))])

    async def _poll(self) -> None:
        snapshots = await self._reader.poll()
        if not self._is_connected:
            self._is_connected = True
            self.announce(f"watching Redis at {self.address}")
            self.observe([ScenarioCommand("connected", ())])
        self.observe(self._changes.commands(snapshots))
        if self._reader.is_scanning and not self._was_scanning:
            keys = FIRST_SCAN_STEPS * SCAN_COUNT
            self.report_problem(f"still searching more than {keys:,} keys for streams; --stream KEY skips the search")
        elif self._was_scanning and not self._reader.is_scanning:
            self.report_problem("the search for streams is complete")
        self._was_scanning = self._reader.is_scanning
        if self._reader.has_skipped_streams:
            self.report_blind_spot(SKIPPED_STREAMS)
        for key, stream in snapshots.items():
            for spot in exceeded_limits(self._changes.name(key), stream):
                self.report_blind_spot(spot)

    def _describe(self, error: BaseException) -> str:
        return self._redactor.text(self._reader.describe_error(error))
