"""The static site keeps the user's place through a reload, and works without the network once it has loaded."""

import re

from app.base.storage.link_address import unpack
from scenarios.catalog import FEATURED
from tests.support.browser import SITE_PATH, SiteTab

MENU = "Course: 0 of"
CRASHED = r"c-03 [^│]*crashed"
NOTE_CTRL_R = """addEventListener("keydown", (event) => {
    if (event.ctrlKey && event.key.toLowerCase() === "r") {
        (window.ctrlR ??= []).push(event);
    }
}, true)"""
DELETE_RECORDINGS = """async () => {
    const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const database = await result(indexedDB.open((await indexedDB.databases())[0].name));
    const folder = "/home/visitor/.stored/state/swarmscope/shelf/";
    const store = database.transaction("files", "readwrite").objectStore("files");
    await result(store.delete(IDBKeyRange.bound(folder, `${folder}~`)));
}"""


def moment(tab):
    """Wait until the run rests, and return its number of events, its time and its digest."""
    tab.wait_for(r"\A(?!.*seeking).*‖ PAUSED")
    return re.search(r"(?m)^end (.*)", unpack(tab.copy_link().rpartition("/")[2]))[1]


def move(tab, key):
    """Press a key that moves the paused run, and wait until it has arrived."""
    before = moment(tab)
    tab.press(key)
    tab.wait_until(lambda: moment(tab) != before)


def assert_a_reload_keeps_the_moment(tab):
    before = moment(tab)
    tab.page.reload()
    assert moment(tab) == before


def tutorial_state(tab):
    """Wait until the tutorial needs a key. Return the number of its step, and what `T` would do."""
    found = []
    tab.wait_until(lambda: found.append(re.search(r"(?s)(\d) of 6.* T  (do it|next|skip)", tab.text)) or found[-1])
    return int(found[-1][1]), found[-1][2]


def go_to_step(tab, step):
    """Let the tutorial do its steps up to `step`, and wait until the browser has stored that place."""
    while (before := tutorial_state(tab))[0] < step:
        tab.press("T")
        tab.wait_until(lambda: tutorial_state(tab) != before)
    tab.wait_until(lambda: f'"step":{step - 1},' in tab.stored_text("bookmarks.json"))


def saved_runs(tab):
    """Go to Saved runs, and return the rows of the list."""
    tab.press("m", until=MENU)
    tab.click("Saved runs", until="enter Replay")
    return [" ".join(row.split()) for row in re.findall(r"(?m)^\W*(\w[^│\n]*, seed \d+[^│\n]*)", tab.text)]


def test_a_tutorial_keeps_its_step_and_has_one_saved_run(window, site):
    window.add_init_script(NOTE_CTRL_R)
    tab = SiteTab(window, f"{site}#gossip?tutorial=first")
    tab.wait_for("1 of 6")
    go_to_step(tab, 5)

    # A headless browser has no shortcuts, so check that the page leaves the keys to it.
    tab.press("Control+r", "Control+Shift+R", "?", until="│ Gossip")
    assert tab.page.evaluate("ctrlR.map((event) => event.defaultPrevented)") == [False, False]
    tab.press("Escape", until=r"(?s)seed 7 .*5 of 6")
    for _ in range(2):
        tab.page.reload()
        tab.wait_for(r"(?s)seed 7 .*5 of 6.*Resumed")

    tab.choose_action("New seed", until="Your place with seed 7 is kept")
    tab.press("Space")
    go_to_step(tab, 2)
    seed = re.search(r"seed (\d+)", tab.text)[1]
    assert saved_runs(tab) == [
        f"Your first five minutes, seed {seed} step 2 of 6",
        "Your first five minutes, seed 7 step 5 of 6",
    ]
    tab.follow("#gossip?tutorial=first", until=r"(?s)seed 7 .*5 of 6")
    assert tab.errors == []


def test_a_reload_returns_to_the_moment_on_the_screen(window, site):
    tab = SiteTab(window, f"{site}#auction?seed=9")
    tab.wait_for(r"auction · .*time (?!0\.00s)")
    tab.press("Space", until="‖ PAUSED")
    assert_a_reload_keeps_the_moment(tab)  # of a run without a recording

    for _ in range(4):
        move(tab, "N")
    tab.wait_for("4/…")
    stop_time = moment(tab)
    tab.wait_until(lambda: stop_time in tab.stored_text("shelf/auction-9.swarm"))
    assert_a_reload_keeps_the_moment(tab)
    tab.wait_for("4/…")

    tab.press(":", *"crash c-03", "Enter", until=CRASHED)
    for _ in range(2):
        move(tab, ".")
    tab.wait_until(lambda: "crash c-03" in tab.stored_text("shelf/auction-9.swarm"))
    move(tab, ",")
    assert_a_reload_keeps_the_moment(tab)  # after a rewind
    tab.wait_for(CRASHED)
    assert len(saved_runs(tab)) == 1

    tab.page.go_back()
    tab.wait_for(CRASHED)
    assert tab.errors == []
    tab.page.goto(f"{site}licences.txt")
    tab.page.evaluate(DELETE_RECORDINGS)
    tab.page.go_back()
    tab.wait_for("The browser no longer has this saved run")


def test_a_fault_can_be_undone_after_a_reload_in_a_link_and_after_back(window, site):
    tab = SiteTab(window, f"{site}#pbft?seed=11")
    tab.wait_for(r"pbft · .*time (?!0\.00s)")
    tab.press("Space", until="‖ PAUSED")
    before = moment(tab)
    tab.press("c", until="✕ r0 crashed")
    link = tab.copy_link()
    tab.wait_until(lambda: "crash r0" in tab.stored_text("shelf/pbft-11.swarm"))

    def assert_the_crash_is_undone():
        tab.wait_for(r"(?s)\A(?!.*Checking).*PAUSED.*✕ r0 crashed")
        tab.press("Backspace", until="Undid “crash r0”")
        assert moment(tab) == before and "r0 crashed" not in tab.text.splitlines()[1]

    tab.page.reload()
    assert_the_crash_is_undone()

    tab.press("c", until="✕ r0 crashed")
    tab.press("m", until=MENU)
    tab.page.go_back()
    assert_the_crash_is_undone()

    tab.follow(link)
    assert_the_crash_is_undone()
    assert tab.errors == []


def test_a_reload_keeps_the_speed_the_selection_and_the_panes(window, site):
    tab = SiteTab(window, f"{site}#scaling?seed=5")
    tab.wait_for(r"(?s)scaling · .*time (?!0\.00s).*\n│ +w-3 ")
    tab.press("Space", "-", until="‖ PAUSED.*1/2×")
    tab.page.mouse.click(*tab.position(r"(?<=\n│ )w-3 +\w"))
    tab.wait_for("▌ w-3")
    tab.page.reload()
    tab.wait_for(r"(?s)‖ PAUSED[^\n]*1/2×.*▌ w-3")

    tab.press("3", "v", until="from ↓ to →")
    only_filtered_events = r"(?s)\A(?!.*2 Agents)(?!.*keeps the filter).*5 Events.*/w-3"
    tab.press("5", "z", "/", *"w-3", "Enter", until=only_filtered_events)
    tab.page.reload()
    tab.wait_for(only_filtered_events)
    tab.press("3", until="from ↓ to →")
    assert tab.errors == []


def test_the_featured_demos_open_offline(window, site, web_root):
    packs = {file.name for file in (web_root / SITE_PATH).glob("*/packs/*")}
    downloaded = set()
    window.on("requestfinished", lambda request: downloaded.add(request.url.rpartition("/")[2]))
    tab = SiteTab(window, site)
    tab.wait_for(MENU)
    tab.wait_until(lambda: packs <= downloaded)
    window.route("**/*", lambda route: route.abort())
    for key, name in enumerate(FEATURED, 1):
        tab.press(str(key), until=rf"{name} · .*time (?!0\.00s)")
        tab.press("N", "?", until="esc Close")
        tab.press("Escape", until="q Quit")
        tab.press("m", until=MENU)
    tab.press("q")
    tab.page.wait_for_selector("#ended")
    assert (tab.page.inner_text("#ended pre"), tab.errors) == ("", [])


def test_a_failed_download_gets_one_sentence_and_can_be_repeated(window, site):
    window.route("**/scenarios-pbft.bin", lambda route: route.abort())
    tab = SiteTab(window, site)
    tab.wait_for(MENU)
    tab.press("4", until="This needs a download, but the site is unreachable")
    assert "Error" not in tab.text and "error" not in tab.text
    window.unroute("**/scenarios-pbft.bin")
    tab.press("4", until="pbft · ")
    window.route("**/start.bin", lambda route: route.abort())
    tab.press("e", until="Export the run")
    tab.press("Enter", until="An export needs a download")
    tab.press("q")
    tab.page.wait_for_selector("#ended")
    assert tab.page.inner_text("#ended pre") == ""


def test_a_picture_has_no_notice_and_png_is_not_offered(window, site, tmp_path):
    tab = SiteTab(window, f"{site}#gossip?seed=7")
    tab.wait_for("Y Link")
    tab.press("Space", "Y", "e", until="Export the run")
    picture = tab.download(tmp_path).read_text(encoding="utf-8")
    assert "Agents" in picture and "Copied" not in picture and "127.0.0.1" not in picture

    tab.press("e", until="Export the run")
    tab.click("SVG: scalable picture", until="Perfetto: trace")
    assert not re.search("PNG|GIF", tab.text)
    tab.press("Escape")
    tab.wait_until(lambda: "Perfetto: trace" not in tab.text)
    tab.press("Escape", until="q Quit")
    tab.press("i", until="Selected agent")
    tab.press(*"export", until="Export: SVG")
    assert not re.search("PNG|GIF", tab.text)
