"""The search of the manual's site, in Chromium. Run `make manual` first."""

import runpy

import pytest

from tests.support.browser import serve_folder
from tests.support.paths import ROOT

pytestmark = pytest.mark.slow

MANUAL = ROOT / "build" / "manual"
FIRST_THREE_PAGES = """(queries) => queries.map(
    (query) => Search._performSearch(...Search._parseQuery(query)).slice(-3).map(([page]) => page)
)"""


@pytest.fixture(scope="module")
def manual():
    assert (MANUAL / "search.html").exists(), "run `make manual`"
    with serve_folder(MANUAL) as address:
        yield address


def test_the_page_of_each_term_is_among_the_first_three_results(manual, window):
    entries = runpy.run_path(str(ROOT / "docs" / "tools" / "search_index.py"))["index_entries"]()
    page = window.new_page()
    page.goto(f"{manual}search.html")
    page.wait_for_function("Search.hasIndex()")
    results = page.evaluate(FIRST_THREE_PAGES, [entry.term for entry in entries])
    assert [entry for entry, pages in zip(entries, results, strict=True) if entry.target.page not in pages] == []


@pytest.mark.parametrize(
    ("query", "address"),
    [
        ("view change", "docs/scenarios/pbft.html"),
        ("double spend", "docs/scenarios/pow.html"),
        ("pow", "docs/scenarios/pow.html"),
        ("crash", "docs/reference/commands.html#commands"),
        ("stop when", "docs/reference/commands.html#commands"),
        ("at most once", "docs/scenarios/messaging.html"),
        ("--until", "docs/reference/cli.html#run"),
    ],
)
def test_the_first_result_teaches_the_term_and_has_an_excerpt(manual, window, query, address):
    page = window.new_page()
    page.goto(f"{manual}search.html?q={query}")
    first = page.locator("ul.search li").first
    assert first.locator("a").get_attribute("href").startswith(address)
    assert first.locator(".context").inner_text()
