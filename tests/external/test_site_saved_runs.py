"""Saved runs on the static site: links to them, recordings from files, and a full storage."""

import re

from app.base.storage.link_address import unpack
from tests.support.browser import SiteTab

MENU = "Course: 0 of"
CRASHED = r"✕ r\d crashed"
REFUSE_PICKER = """() => {
    HTMLInputElement.prototype.showPicker = () => { throw new DOMException("", "NotAllowedError"); };
}"""
FILL_STORAGE = """async () => {
    const request = indexedDB.open("~filler");
    request.onupgradeneeded = () => request.result.createObjectStore("blocks", { autoIncrement: true });
    await new Promise((resolve) => (request.onsuccess = resolve));
    const add = (size) => new Promise((resolve) => {
        const transaction = request.result.transaction("blocks", "readwrite");
        transaction.objectStore("blocks").add(crypto.getRandomValues(new Uint8Array(size)));
        Object.assign(transaction, { oncomplete: () => resolve(true), onabort: () => resolve(false) });
    });
    for (const size of [50_000, 500]) {
        while (await add(size));
    }
}"""


def open_run_with_a_crash(window, site):
    tab = SiteTab(window, f"{site}#pbft?seed=11")
    tab.wait_for(r"pbft · .*time (?!0\.00s)")
    tab.press("Space", until="‖ PAUSED")
    tab.press("c", until=CRASHED)
    tab.wait_until(lambda: " crash r" in tab.stored_text("shelf/pbft-11.swarm"))
    return tab


def go_to_saved_runs(tab):
    tab.press("m", until=MENU)
    if "[Saved runs]" not in tab.text:
        tab.click("Saved runs", until="enter Replay")


def test_a_saved_run_is_copied_as_a_link(window, site, run_cli):
    tab = open_run_with_a_crash(window, site)
    end = re.search(r"(?m)^end .*", unpack(tab.copy_link().rpartition("/")[2]))[0]
    go_to_saved_runs(tab)
    link = tab.copy_link("y")
    assert link.startswith(f"{site}#pbft/1/")
    assert end in unpack(link.rpartition("/")[2])
    assert "/home/visitor" not in tab.text
    run_cli(f"replay '{link}' --verify")
    tab.follow(link, until=rf"(?s)pbft · .*PAUSED.*{CRASHED}")
    assert tab.errors == []


def test_the_file_picker_opens_a_recording(window, site, tmp_path, run_cli):
    for seed in (41, 42):
        run_cli(f"run raft --seed {seed} --until 1 --record {tmp_path}/raft-{seed}.swarm")
    tab = SiteTab(window, site)
    pickers = []
    tab.page.on("filechooser", lambda picker: pickers.append(picker))  # early, because listening starts slowly
    tab.wait_for(MENU)
    tab.click("Saved runs", until="No saved runs yet")
    tab.click("o Open")
    tab.wait_until(lambda: pickers)
    pickers.pop().set_files(tmp_path / "raft-41.swarm")
    tab.wait_for("raft · .*seed 41")

    tab.page.evaluate(REFUSE_PICKER)  # as a browser does if the key was pressed too long ago
    tab.press("m", until=MENU)
    tab.press("o")
    tab.page.click("#open input")
    tab.wait_until(lambda: pickers)
    pickers.pop().set_files(tmp_path / "raft-42.swarm")
    tab.wait_for("raft · .*seed 42")
    tab.press("m", until=MENU)
    assert tab.errors == []


def test_the_row_of_a_dropped_recording_names_its_file(window, site, tmp_path):
    tab = open_run_with_a_crash(window, site)
    tab.press("s", until="Save the run")
    recording = tab.download(tmp_path)
    assert recording.name == "pbft-11.swarm"  # which is also the name of the autosave
    for _ in range(2):
        tab.press("m", until=MENU)
        tab.drop(recording, until="pbft · .*seed 11")
    go_to_saved_runs(tab)
    dropped, own = re.findall(r"(?m)^\W*\w[^│\n]*, seed 11 +([^│\n]*?) *│", tab.text)
    assert dropped == "pbft-11.swarm" and ".swarm" not in own


def test_a_full_storage_is_reported_and_no_run_is_deleted(window, site):
    tab = SiteTab(window, f"{site}licences.txt")
    quota = {"origin": tab.page.evaluate("location.origin"), "quotaSize": 300_000}
    window.new_cdp_session(tab.page).send("Storage.overrideQuotaForOrigin", quota)
    tab = open_run_with_a_crash(window, site)
    tab.press("m", until=MENU)
    tab.wait_until(lambda: "1 command" in tab.stored_text("recent.json"))
    saved = tab.stored_text("shelf/pbft-11.swarm")
    tab.page.evaluate(FILL_STORAGE)

    tab.follow("#raft?seed=7", until="raft · ")
    tab.press("c", until="The browser's storage is full")
    tab.page.reload()
    tab.wait_for("raft · ")
    assert tab.stored_text("shelf/pbft-11.swarm") == saved
    assert '"seed":11' in tab.stored_text("recent.json")
