"""The counters and distributions of the traces. Snapshots in recordings store their names."""

from engine.declarations.counters import Count, SampleSet
from scenarios.real_programs.otlp.notes import SpanFailed

SPANS = Count("spans")
INTERNAL_SPANS = Count("internal spans")
CALLS = Count("calls")
TOOL_CALLS = Count("tool calls")
ERRORS = Count.of(SpanFailed)
TOKENS = Count("tokens")
LATENCY = SampleSet("latency")
