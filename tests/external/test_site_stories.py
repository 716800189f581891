"""A presenter steers a story on the static site, with the same keys as in a terminal."""

import re

from tests.support.browser import SiteTab


def moment(tab):
    return re.search(r"time (\S+)", tab.text)[1]


def test_a_presenter_steers_a_story(window, site):
    tab = SiteTab(window, f"{site}#pbft?seed=11")
    tab.wait_for(r"committed seq.*#3")
    tab.press("Space", until="‖ PAUSED")
    tab.click("#2", until="following the selected")

    moments = []
    for stop in (1, 2, 3):
        tab.press("N", until=rf" {stop}/… ")
        moments.append(moment(tab))

    tab.press("[", until=" 2/… ")
    assert moment(tab) == moments[1]
    tab.press("]", until=" 3/… ")
    assert moment(tab) == moments[2]

    tab.press("1", "z")
    tab.wait_until(lambda: "2 Agents" not in tab.text)
    assert "VIEW-CHANGE" in tab.text
    tab.press("z", until="2 Agents")

    tab.choose_action("again", until=r"(?s)waits while you read.* [12]/… ")
    assert "r0 crashed" in tab.text and "r1 crashed" not in tab.text

    tab.press("Escape")
    tab.wait_until(lambda: "waits while you read" not in tab.text)
    tab.press("i", until="Selected agent")
    tab.press(*"lying primary", until="▸ +Story: Let the primary lie")
    assert tab.errors == []
