"""The static site as a web page: its address, in a frame, on a tablet, and when it cannot start.

Starting Python takes seconds, so each test does as much as it can in one page.
"""

import re
import shutil

import pytest

from tests.support.browser import SITE_PATH, SiteTab, course_notes, new_window, serve_folder

MENU = "Course: 0 of"
ON_A_MAC = "Object.defineProperty(navigator, 'platform', {value: 'MacIntel'})"
SET_HIDDEN = """(hidden) => {
    Object.defineProperty(document, "hidden", {value: hidden, configurable: true});
    document.dispatchEvent(new Event("visibilitychange"));
}"""
ALT = 1  # among the modifiers of the DevTools protocol


def wait_for_address(tab, pattern):
    tab.wait_until(lambda: re.fullmatch(pattern, tab.frame.evaluate("location.hash")))
    return tab.frame.evaluate("location.hash")


def history_length(tab):
    return tab.page.evaluate("history.length")


def header(tab):
    return tab.text.partition("\n")[0]


def wait_until_clock_stops(tab):
    def is_unchanged():
        before = header(tab)
        tab.page.wait_for_timeout(600)
        return header(tab) == before

    tab.wait_until(is_unchanged)


def wait_until_clock_runs(tab):
    before = header(tab)
    tab.wait_until(lambda: header(tab) != before)


def open_notes(window, web_root, site, name, *links, attributes=""):
    """Open course notes with a frame for each link. Their origin differs from that of the site."""
    (web_root / name).write_text(course_notes(*links, attributes=attributes), encoding="utf-8")
    return SiteTab(window, site.removesuffix(SITE_PATH).replace("127.0.0.1", "localhost") + name)


def test_the_address_follows_the_screen(window, site):
    window.add_init_script(ON_A_MAC)
    tab = SiteTab(window, f"{site}#raft?servers=3")
    tab.wait_for(r"(?s)raft · .*Y Link")
    seed = re.search(r"seed (\d+)", tab.text)[1]
    wait_for_address(tab, rf"#raft\?seed={seed}&servers=3")
    length = history_length(tab)
    tab.choose_action("New seed", until=rf"seed (?!{seed} )\d+")
    raft = wait_for_address(tab, rf"#raft\?seed=(?!{seed}&)\d+&servers=3")

    tab.press(":", *"partition s1 ", until=": *partition s1")
    option_7 = {"key": "|", "code": "Digit7", "windowsVirtualKeyCode": 55, "modifiers": ALT}
    devtools = window.new_cdp_session(tab.page)
    devtools.send("Input.dispatchKeyEvent", {"type": "keyDown", "text": "|", **option_7})
    devtools.send("Input.dispatchKeyEvent", {"type": "keyUp", **option_7})
    tab.press(*" *", "Enter", until="PARTITIONED")
    assert history_length(tab) == length

    tab.press("m", until=MENU)
    wait_for_address(tab, "")
    tab.press("3", until="Block tree")
    proof_of_work = wait_for_address(tab, r"#pow\?seed=\d+")
    tab.page.evaluate(SET_HIDDEN, True)
    wait_until_clock_stops(tab)
    tab.page.evaluate(SET_HIDDEN, False)
    wait_until_clock_runs(tab)

    tab.page.go_back()
    tab.wait_for(MENU)
    tab.page.go_back()
    tab.wait_for(r"raft · .*PAUSED.*\n PARTITIONED")
    assert tab.page.url == site + raft
    tab.page.go_forward()
    tab.page.go_forward()
    tab.wait_for(rf"pow · .*seed {proof_of_work.partition('=')[2]} ")
    assert (tab.page.url, history_length(tab)) == (site + proof_of_work, length + 2)

    tab.follow("#nothing", until="there is no scenario")
    wait_for_address(tab, re.escape(proof_of_work))
    tab.follow("#", until=MENU)
    assert tab.errors == []


def test_an_embedded_run_waits_for_its_reader(window, web_root, site):
    tab = open_notes(window, web_root, site, "notes.html", f"{site}#pow?seed=7", f"{site}#raft")

    def scroll_position():
        return tab.page.evaluate("scrollY")

    def focused():
        return tab.page.evaluate("document.activeElement.id || document.activeElement.tagName")

    tab.page.frame_locator("iframe").first.get_by_text("Loading…").wait_for()
    assert not [url for url in tab.urls if url.endswith("worker.js")]
    tab.scroll_to_frame()
    tab.wait_for("Block tree")
    assert len([url for url in tab.urls if url.endswith("worker.js")]) == 1
    assert focused() == "BODY"

    top = scroll_position()
    tab.page.mouse.move(*tab.position("Block tree"))
    tab.page.mouse.wheel(0, 40)
    tab.wait_until(lambda: scroll_position() == top + 40)
    tab.page.evaluate("scrollTo(0, 0)")
    wait_until_clock_stops(tab)
    tab.scroll_to_frame()
    wait_until_clock_runs(tab)

    length = history_length(tab)
    tab.click("? Help", until="│ Proof of work")
    tab.page.mouse.move(500, 300)
    tab.page.mouse.wheel(0, 120)
    tab.wait_until(lambda: "│ Proof of work" not in tab.text)
    assert scroll_position() == top
    tab.press("Escape", until="q Quit")
    tab.press("m", until=MENU)
    tab.press("4", until="pbft · ")
    wait_for_address(tab, r"#pbft\?seed=\d+")
    assert history_length(tab) == length

    assert "Esc, then Tab" in tab.frame.inner_text("#frame-hint")
    tab.press("Tab")
    assert focused() == "IFRAME"
    tab.press("Escape", "Tab")
    tab.wait_until(lambda: focused() == "text-1")
    tab.press("Shift+Tab")
    tab.wait_until(lambda: tab.frame.evaluate("document.activeElement.id") == "frame-hint")
    tab.press("Enter", "Space", until="PAUSED")
    tab.press("q")
    with tab.frame.expect_navigation():
        tab.frame.click("#ended button")
    assert tab.frame.url == f"{site}#pow?seed=7"
    assert tab.errors == []


def test_touch_is_enough_for_the_main_job(browser, site):
    with new_window(browser, has_touch=True, is_mobile=True) as window:
        tab = SiteTab(window, site)
        tab.tap("Proof of work", until="─ Proof of work")
        tab.tap("enter Run", until="Block tree")
        tab.tap("(?<=space )Pause", until="PAUSED")
        tab.tap(r"(?<=\n│ )miner-3 +\w", until="▌ miner-3")
        tab.tap("c Crash", until="miner-3 crashed")
        tab.tap("i Actions", until="Repairs")
        tab.tap("Restart miner-3(?= +Start again)", until="miner-3 (restarted|lacked)")  # it depends on the seed
        tab.tap("p Partition", until="Partition the network")
        tab.tap("enter Partition", until="PARTITIONED")
        tab.tap("i Actions", until="Repairs")
        tab.tap("Heal(?= +Reconnect)", until=r"\A(?!(?s:.*)PARTITIONED)")
        status_line = tab.text.splitlines()[1].strip()
        tab.tap(r"(?<= )N \w.*\n.*\Z", until=rf"\A.*\n(?!.*{re.escape(status_line)})")
        assert tab.page.get_attribute("textarea.xterm-helper-textarea", "inputmode") == "none"

        tab.tap(r"\? Help", until="│ Proof of work")
        tab.swipe(500, 400, -200)
        tab.wait_until(lambda: "│ Proof of work" not in tab.text)
        tab.swipe(500, 150, 300)
        tab.wait_for("│ Proof of work")
        tab.tap("esc Close", until="q Quit")

        tab.tap("m Menu", until=MENU)
        tab.tap("Tutorials", until="enter Start")
        tab.tap("enter Start", until="1 of 6")
        tab.tap("T  next", until="2 of 6")
        tab.tap(",  back")
        tab.tap("space  continue", until="3 of 6")
        tab.tap("i  actions", until="Selected agent")
        tab.tap("enter Choose")
        tab.tap("space  continue", until="4 of 6")
        tab.tap("i  actions", until="Filled in by the tutorial")
        tab.tap("enter Apply")
        tab.tap("space  continue", until="5 of 6")
        tab.tap("yes, all of them")
        tab.tap("space  continue", until="6 of 6")
        tab.tap("i  actions", until="Repairs")
        tab.tap("enter Choose")
        tab.tap("space  continue", until="Tutorial complete")
        assert tab.errors == []


def test_a_page_that_cannot_start_names_the_remedy(window, web_root, site):
    with serve_folder(web_root, {"Content-Type": "text/plain"}) as address:
        window.route(f"{address}{SITE_PATH}", lambda route: route.fulfill(path=web_root / SITE_PATH / "index.html"))
        wrong_type = SiteTab(window, address + SITE_PATH)
    sandboxed = open_notes(window, web_root, site, "sandbox.html", site, attributes='sandbox="allow-scripts"')
    sandboxed.scroll_to_frame()
    sandboxed.frame.get_by_text("allow-same-origin").wait_for()
    wrong_type.frame.get_by_text("text/javascript").wait_for()
    assert "Loading" not in wrong_type.frame.inner_text("body")


@pytest.mark.slow
@pytest.mark.parametrize(("scripts", "starts"), [("'self'", False), ("'self' 'wasm-unsafe-eval'", True)])
def test_the_security_policy_of_the_manual_is_enough(window, web_root, scripts, starts):
    policy = f"default-src {scripts}; style-src 'self' 'unsafe-inline'; img-src data:"
    with serve_folder(web_root, {"Content-Security-Policy": policy}) as address:
        tab = SiteTab(window, address + SITE_PATH)
        if starts:
            tab.wait_for(MENU)
        else:
            tab.page.locator("#ended p", has_text="wasm-unsafe-eval").wait_for()


@pytest.mark.slow
def test_a_page_from_before_a_rebuild_asks_for_a_reload(window, web_root, tmp_path):
    folder = shutil.copytree(web_root / SITE_PATH, tmp_path / "site")
    with serve_folder(folder, {"Cache-Control": "max-age=600"}) as address:
        tab = SiteTab(window, f"{address}#pow?seed=7")
        tab.wait_for("Block tree")
        tab.press("c", until="crashed")
        old, index = next(folder.glob("swarmscope-*")), folder / "index.html"
        new = old.rename(folder / f"swarmscope-{'0' * 16}")
        index.write_text(index.read_text(encoding="utf-8").replace(old.name, new.name), encoding="utf-8")
        tab.press("e", until="Export the run")
        tab.press("Enter")
        with tab.page.expect_navigation():
            tab.page.locator("#outdated", has_text="The site has changed").get_by_role("button").click()
        tab.wait_for(r"pow · .*seed 7 .*PAUSED.*\n.* ✕ \S+ crashed")
