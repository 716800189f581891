"""Recordings and links of definitions that 1.7.0 ran, and that are now refused, open with a notice."""

import pytest

from app.base.storage.link_address import VERSION, pack
from app.runs.links.reader import read_link
from app.runs.recordings.check import check
from app.runs.recordings.header import RecordingHeader
from app.runs.recordings.loader import open_recording
from app.runs.recordings.reader import parse_recording
from app.runs.recordings.trust import Trust
from scenarios.launch import launch
from tests.support.paths import RELEASES

pytestmark = pytest.mark.integration

FOLDER = RELEASES / "2678727d" / "recordings"
REFUSED = [
    "workflow-map-metadata",
    "workflow-newer-jsonata",
    "workflow-newer-jsonata-inline",
    "workflow-template-invalid",
]


@pytest.mark.parametrize("name", REFUSED)
def test_the_recording_verifies_with_a_notice(run_cli, name):
    output = run_cli(f"replay {(FOLDER / name).as_posix()}.swarm --verify")
    assert "the replay matches" in output.out
    assert "this definition is no longer accepted; it runs as in the release that recorded it" in output.err


@pytest.mark.parametrize("name", REFUSED)
def test_the_run_can_be_saved_again(name):
    recording, _ = open_recording(str(FOLDER / f"{name}.swarm"), Trust(None))
    sims = [launch("workflow", recording.params, recording.seed)]
    header = RecordingHeader("workflow", sims[0].scenario, recording.params, recording.seed)
    saved = parse_recording("\n".join([*header.lines(None), ""]), "saved")
    sims.append(launch("workflow", saved.params, saved.seed))
    for sim in sims:
        sim.finish()
    assert sims[0].digest == sims[1].digest


def test_a_link_opens():
    text = (FOLDER / "workflow-newer-jsonata-inline.swarm").read_text(encoding="utf-8")
    session = read_link(f"#workflow/{VERSION}/{pack(text)}")
    assert not check(session.replay.recording).report.mismatches
