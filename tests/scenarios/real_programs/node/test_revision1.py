"""Recordings that 0.2.0 wrote replay exactly, although the clients and the network have changed since."""

from pathlib import Path

import pytest

from tests.support.cli import command_output

RECORDINGS = sorted((Path(__file__).parent / "recordings").glob("*.swarm"))  # never regenerate them


@pytest.mark.integration
@pytest.mark.parametrize("recording", RECORDINGS, ids=lambda path: path.stem)
def test_a_recording_has_its_digests_and_results(capsys, recording):
    assert "is complete and was not changed" in command_output(capsys, "replay", str(recording), "--verify")
