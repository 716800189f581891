"""`swarmscope watch otlp` receives the spans of the official OpenTelemetry SDK."""

import os
import signal
import subprocess
import sys

import pytest

from tests.support.cli import command_output
from tests.support.observing import result_after, watching
from tests.support.paths import ROOT
from tests.support.processes import PATIENCE_S


@pytest.mark.parametrize(
    ("settings", "ending"),
    [({}, signal.SIGTERM), ({"EXPORTER_OTLP_COMPRESSION": "gzip", "BSP_MAX_EXPORT_BATCH_SIZE": "1"}, signal.SIGINT)],
    ids=["one batch", "children first, with gzip"],
)
def test_the_example_is_shown_and_its_recording_verifies(capsys, tmp_path, settings, ending):
    recording = str(tmp_path / "run.swarm")
    with watching("otlp", "--port", "0", "--record", recording) as (process, announcement):
        settings = {**settings, "EXPORTER_OTLP_TRACES_ENDPOINT": announcement.split()[-1]}
        environment = {**os.environ, "no_proxy": "*", **{f"OTEL_{name}": value for name, value in settings.items()}}
        example = [sys.executable, ROOT / "docs" / "examples" / "otlp" / "traced_agents.py"]
        subprocess.run(example, env=environment, check=True, timeout=PATIENCE_S)
        result = result_after(process, ending)
    assert [tuple(row.values()) for row in result["calls"]] == [
        ("external", "planner", "agent", 1, 0),
        ("planner", "small-model", "model", 1, 0),
        ("planner", "booker", "agent", 2, 1),
        ("booker", "charge_card", "tool", 2, 0),
    ]
    assert [problem["kind"] for problem in result["problems"]] == ["error", "repeated tool call"]
    assert result["metrics"]["tokens"] == 150
    verified = command_output(capsys, "replay", recording, "--verify")
    assert "is complete and was not changed" in verified and f"up to event {result['events']:,} " in verified
