"""The static site opens what an earlier release stored in a visitor's browser."""

import json

import pytest

from app.ui.settings.themes import COLOUR_BLIND
from tests.support.browser import TERMINAL, SiteTab
from tests.support.paths import RELEASES

FILL_DATABASE = """async ({ database, version, store, files }) => {
    const request = indexedDB.open(database, version);
    request.onupgradeneeded = () => {
        const created = request.result.createObjectStore(store);
        Object.entries(files).forEach(([path, text]) => created.put(new TextEncoder().encode(text), path));
    };
    await new Promise((resolve, reject) => Object.assign(request, { onsuccess: resolve, onerror: reject }));
    request.result.close();
}"""
FIRST_LINE_COLOURS = f"""() => {{
    const line = {TERMINAL}.buffer.active.getLine(0);
    return Array.from({{length: line.length}}, (_, column) => line.getCell(column).getFgColor());
}}"""
STORED = json.loads((RELEASES / "774cd732" / "browser.json").read_text(encoding="utf-8"))


def stored_state(name):
    return json.loads(STORED["files"][f"/home/visitor/.stored/state/swarmscope/{name}"])["data"]


def fill_database(window, site, stored):
    with window.new_page() as page:
        page.goto(f"{site}licences.txt")  # a page of the same origin that does not open the database
        page.evaluate(FILL_DATABASE, stored)


@pytest.fixture
def tab(window, site):
    fill_database(window, site, STORED)
    return SiteTab(window, site)


def test_the_site_shows_the_theme_runs_progress_place_and_layout_of_a_visitor(tab):
    tab.wait_for("Proof of work")
    assert int(COLOUR_BLIND["accent"][1:], 16) in tab.page.evaluate(FIRST_LINE_COLOURS)

    labels = [f"{run['title']}, seed {run['seed']}" for run in stored_state("recent.json")]
    tab.click("Saved runs", until="(?s)" + ".*".join(labels))
    tab.click("Tutorials", until=r"CRDTs +1/\d")
    tab.press("/", *"quorum overlap", until="Quorums that overlap")
    tab.wait_until(lambda: "Paxos" not in tab.text and "Resume at step 2 of 5" in tab.text)
    tab.press("Enter", until=r"(?s)quorum · 5 agents.*2 of 5")

    tab.follow("#pow?seed=7", until="Block tree")
    widths = stored_state("layouts.json")["pow medium"]["sizes"]["overview"]["100"]
    column = round(tab.size[0] * widths[0] / sum(widths))
    tab.wait_for(rf"(?m)^.{{{column}}}╭─ 3 Messages")
    assert set(STORED["files"]) <= set(tab.stored_files())
    assert tab.errors == []


def test_a_tab_of_an_earlier_release_keeps_its_run_and_its_tutorial(window, site):
    stored = json.loads((RELEASES / "2678727d" / "browser-place.json").read_text(encoding="utf-8"))
    fill_database(window, site, stored)
    tab = SiteTab(window, f"{site}licences.txt")
    tab.page.evaluate(
        "([entry, site]) => history.replaceState(entry, '', `${site}#${entry.fragment}`)", [stored["history"], site]
    )
    tab.page.reload()
    tab.wait_for(r"(?s)raft · .*seed 7 .*PAUSED.*s2 crashed")

    tab.follow("#gossip?tutorial=first", until=r"(?s)4 of 6.*Resumed")
    tab.press("m", until="Course: 0 of")
    tab.click("Saved runs", until="enter Replay")
    tab.wait_for(r"(?s)Your first five minutes, seed 7 +step 4 of 6.*Raft, seed 7")
    assert tab.text.count("Gossip, seed 7") == 2  # their place depends on today's date
    assert set(stored["files"]) <= set(tab.stored_files())
