"""The counters and distributions of proxied traffic. Snapshots in recordings store their names."""

from engine.declarations.counters import Count, SampleSet
from scenarios.real_programs.proxy import notes

CALLS = Count.of(notes.Called)
TOOL_CALLS = Count("tool calls")
FAILED_CALLS = Count("failed calls")
EXECUTIONS = Count.of(notes.Executed)
LATENCY = SampleSet("latency")

# Anomalies
UNANSWERED_CALLS = Count.of(notes.NoReply)
FAILED_TASKS = Count("task-failed")
REPEATED_EXECUTIONS = Count.of(notes.RepeatedExecution)
INCOMPLETE_STREAMS = Count.of(notes.StreamEndedEarly)
STRAY_LINES = Count("stray lines")
INVALID_REPLIES = Count("invalid replies")
