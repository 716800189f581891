"""The static site in Firefox. `make release-check` runs this test."""

import re

import pytest

from tests.support.firefox import firefox_tab

MENU = "Course: 0 of"


@pytest.mark.slow
def test_a_demo_keeps_its_fault_through_a_reload(site, tmp_path, run_cli):
    with firefox_tab(tmp_path) as tab:
        tab.open(site)
        tab.wait_for(MENU)
        tab.press("4", until=r"pbft · .*time (?!0\.00s)")
        tab.press("Space", until="‖ PAUSED")
        tab.press("ArrowDown", until="▌ r1")
        tab.press("c", until="✕ r1 crashed")
        seed, moment = re.search(r"seed (\d+) .*time ([\d.]+s)", tab.text).groups()
        autosave = f"shelf/pbft-{seed}.swarm"
        tab.wait_until(lambda: "crash r1" in tab.stored_text(autosave))

        tab.reload()
        tab.wait_for(rf"(?s)seed {seed} .*time {moment} +‖ PAUSED.*✕ r1 crashed.*▌ r1")
        tab.press("Space", until=rf"time (?!{moment})[\d.]+s")
        tab.press("Space", "Backspace", until="Undid “crash r1”")
        tab.press("m", until=MENU)
        tab.wait_until(lambda: "branch 2 of 2" in tab.stored_text("recent.json"))
        (tmp_path / "firefox.swarm").write_text(tab.stored_text(autosave), encoding="utf-8")
        assert tab.errors == []
    run_cli(f"replay {tmp_path}/firefox.swarm --verify")  # Firefox has computed the digests of a terminal.
