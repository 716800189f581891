"""The parameters of the interop scenario."""

from collections.abc import Collection
from math import ceil
from typing import Annotated, Literal, Self

from msgspec.structs import replace

from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import NetworkParams, param

MAX_CALLS = 10
MAX_TASKS = 1_000_000
MAX_TIMEOUT = 86_400.0


class InteropParams(NetworkParams, frozen=True, kw_only=True):
    """The agents, their protocol versions, the load, and how retries are handled."""

    agents: Annotated[int, param("number of remote agents, besides the legacy agent", low=1, high=1000)] = 3
    tasks: Annotated[int, param("tasks that arrive at the client; 0: no limit", low=0, high=MAX_TASKS)] = 12
    rate: Annotated[
        float, param("tasks that arrive per second; 0: only those of the submit command", low=0.0, high=1000.0)
    ] = 1.0
    calls: Annotated[int, param("tool calls that a remote agent makes for each task", low=1, high=MAX_CALLS)] = 2
    deduplicate: Annotated[
        bool, param("whether servers recognize a retry: A2A by its messageId, and MCP by an idempotency key")
    ] = True
    discovery: Annotated[
        Literal["mixed", "a2a", "anp"],
        param("what remote agents publish. a2a: an agent card; anp: a signed description; mixed: they alternate"),
    ] = "mixed"
    mcp: Annotated[
        Literal["mixed", "2026-07-28", "2025-11-25"],
        param("MCP version of the remote agents. 2026-07-28: stateless; 2025-11-25: sessions; mixed: they alternate"),
    ] = "mixed"
    work: Annotated[float, param("duration of a tool execution or an ACP run", unit="s", low=0.001, high=3600.0)] = 0.2
    timeout: Annotated[
        float,
        param(
            "time after which a caller retries; by default at least twice the longest call",
            unit="s",
            low=0.01,
            high=MAX_TIMEOUT,
        ),
    ] = 1.0

    ignored_params = (UNUSED_TOPOLOGY, Ignored("tasks", when={"rate": 0.0}, hint="no task arrives by itself"))

    @property
    def longest_call(self) -> float:
        """The longest time in seconds from a tool call to its result, unless delays are lognormal."""
        return self.work + self.latency * (2 if self.latency_model == "constant" else 3)

    def with_derived_defaults(self, explicit: Collection[str]) -> Self:
        return self if "timeout" in explicit else replace(self, timeout=max(self.timeout, 2 * self.longest_call))

    def input_warnings(self) -> tuple[str, ...]:
        if self.timeout > self.longest_call:
            return ()
        return (
            f"timeout={self.timeout:g} can expire before a tool result arrives, so calls are retried without any loss; "
            f"try timeout={ceil(2 * self.longest_call)}",
        )
