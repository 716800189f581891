"""The counters and distributions of a run."""

from engine.declarations.counters import Count, SampleSet
from scenarios.interop.protocol import notes

TASKS = Count("tasks")
COMPLETED = Count("completed")
LATENCY = SampleSet("latency")
TOOL_CALLS = Count.of(notes.Called)
EXECUTIONS = Count("executions")
REPEATS = Count("repeats")
RETRIES = Count("retries")
DEDUPLICATED = Count("deduplicated")
