"""The worker, which holds patients' records and executes tasks on them."""

from typing import Any

from msgspec import Struct

from engine.declarations.display import AgentDisplay, Field, Formatter
from scenarios.security.protocol import access, notes
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.decisions import DeniedError
from scenarios.security.protocol.params import SecurityParams
from scenarios.security.protocol.principal import Principal


class Stored(Struct, frozen=True):
    """The value of a record, and the time on the worker's clock at which it was written."""

    value: int
    written: int
    truly_written: int  # for the compliance report, which clock skew must not affect

    def display_text(self, formatter: Formatter) -> str:
        return str(self.value)


class Worker(Principal):
    """A server that checks each task, executes it, and deletes written data after the retention period.

    As in Kerberos, it remembers each task until the task expires, and denies expired ones.
    """

    durable = (*Principal.durable, "records", "_replay_cache", "_latest_time")
    display = AgentDisplay(
        Field(
            "records",
            "the stored value of each patient record",
            format=lambda value, formatter: formatter.text({f"r{record}": stored for record, stored in value.items()}),
        ),
        Field("replayCache", "tasks remembered to detect replays", "_replay_cache", count=True),
        *Principal.display.fields,
        timers={"dispose": "retention period of r{}"},
    )

    def __init__(self, params: SecurityParams) -> None:
        super().__init__(params)
        self.records: dict[int, Stored] = {}
        self._replay_cache: dict[tuple[int, int], tuple[int, m.Result]] = {}  # client and nonce → expiry and answer
        self._latest_time = 0  # a clock that is set back must not revive a task that the cache has forgotten

    def on_start(self) -> None:
        self.schedule_disposals()

    def on_timer(self, name: Any) -> None:
        match name:
            case "dispose", record:
                self.dispose(record)
            case _:
                super().on_timer(name)

    def serve(self, packet: m.Call, body: m.Body) -> m.Result | None:
        if not isinstance(body, m.Task):
            return None
        if not self._params.replay_protection:
            return self._decide(packet, body)
        self._forget_expired_tasks()
        key = packet.source, body.nonce
        if key in self._replay_cache:
            # This may be a retry after a lost response, so the first answer is repeated.
            self.deny(packet, DeniedError("replay_protection", "nonce already used"), body)
            return self._replay_cache[key][1]
        if body.expires <= self._latest_time:
            return self._refuse(packet, body, DeniedError("replay_protection", "expired task"))
        result = self._decide(packet, body)
        self._replay_cache[key] = body.expires, result
        return result

    def _forget_expired_tasks(self) -> None:
        """Drop expired tasks from the front of the cache, which is roughly in the order of expiry."""
        self._latest_time = max(self._latest_time, self.ctx.now)
        cache = self._replay_cache
        while cache and cache[oldest := next(iter(cache))][0] <= self._latest_time:
            del cache[oldest]

    def _decide(self, packet: m.Call, task: m.Task) -> m.Result:
        try:
            right = self.authorize(task, packet.source)
        except DeniedError as denial:
            return self._refuse(packet, task, denial)
        self.allow(packet, task, right)
        return m.Result(task.nonce, value=self._execute(task))

    def authorize(self, task: m.Task, client: int) -> str:
        """Return the right by which `client` may have `task` executed. Raise DeniedError if it has none."""
        if not self._params.access_control:
            return access.UNCHECKED
        return access.authorize(task, self.ctx.name_of(client), self.ctx.now, access.token_secret(self.ctx.seed))

    def _refuse(self, packet: m.Call, task: m.Task, denial: DeniedError) -> m.Result:
        self.deny(packet, denial, task)
        return m.Result(task.nonce, denial.reason)

    def _execute(self, task: m.Task) -> int | None:
        if task.operation == "read":
            stored = self.records.get(task.record)
            return None if stored is None else stored.value
        self.dispose(task.record)
        if task.operation == "write":
            self.records[task.record] = Stored(task.value, self.ctx.now, self.ctx.true_time)
            self._schedule_disposal(task.record)
        return None

    # Retention

    def schedule_disposals(self) -> None:
        """Set a timer for the end of each record's retention period."""
        for record in self.records:
            self._schedule_disposal(record)

    def _schedule_disposal(self, record: int) -> None:
        due = self.records[record].written + self._params.retention_us
        self.ctx.set_timer(("dispose", record), max(0, due - self.ctx.now))

    def dispose(self, record: int) -> None:
        """Delete the data of `record`, if there is any."""
        if stored := self.records.pop(record, None):
            self.ctx.cancel_timer(("dispose", record))
            self.ctx.note(notes.Disposed(record, self.ctx.true_time - stored.truly_written))
