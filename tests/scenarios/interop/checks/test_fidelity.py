"""Compare with the message counts of the official SDKs, and with the expected executions per call."""

import pytest

from scenarios.interop.protocol.messages.envelopes import summarize
from tests.scenarios.interop.support import IDLE, run, traffic
from tests.support.fidelity import Row, agree, mean

pytestmark = pytest.mark.fidelity


def summaries(sim, one, other):
    return [summarize(message) for *ends, message in traffic(sim) if set(ends) == {one, other}]


def test_the_messages_of_one_task(request):
    rows = []
    for version, expected in (("2025-11-25", 5), ("2026-07-28", 4)):
        sim = run("at 1s submit pay-invoice", mcp=version, **IDLE)
        count = len(summaries(sim, "agent-3", "tools"))
        rows.append(Row(f"MCP {version}: messages up to the first tool result", expected, count, 0, 1))
    a2a = summaries(sim, "client", "agent-3")
    rows += [
        Row("A2A: requests of a streamed task", 1, sum(one.method == "SendStreamingMessage" for one in a2a), 0, 1),
        Row("A2A: events of a streamed task", 4, sum(one.kind == "event" for one in a2a), 0, 1),
    ]
    agree(request, "interop, one task", rows, source="official MCP and A2A SDKs")


def test_executions_per_call_without_deduplication(request):
    rows = []
    for loss in (0.1, 0.3, 0.5):
        runs = [run(seed=seed, tasks=60, rate=10, loss=loss, deduplicate=False) for seed in range(20)]
        samples = [sim.metrics()["executions_per_call"] for sim in runs]
        rows.append(mean(f"executions per call, loss {loss:.0%}", samples, 1 / (1 - loss)))
    agree(request, "interop, retries without deduplication", rows, source="1 / (1 − p)")
