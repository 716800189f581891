"""Build the manual as a web site with a sidebar and a search: `make manual`. Any warning is an error."""

import re
import shlex
import shutil
import sys
from functools import partial
from pathlib import Path

from docutils import nodes
from search_index import IndexEntry, index_entries
from sphinx import addnodes
from sphinx.application import Sphinx

from app.version import __version__

ROOT = Path(__file__).parents[2]
OUTPUT = ROOT / "build" / "manual"
INDEX = "docs/README"
PROJECT_PAGES = ("README", "CONTRIBUTING", "CHANGELOG")
HEADING = re.compile(r"#{2,3} (.+)")
FIRST_LINK_OF_ROW = re.compile(r"\|[^\[]*\[([^\]]+)\]\(([^)#]+)\.md\)")
FIRST_LINK_OF_PARAGRAPH = re.compile(r"\[([^\]]+)\]\(([^)#]+)\.md\)")
CONFIGURATION = {
    "project": "Swarmscope",
    "release": __version__,
    "extensions": ["myst_parser"],
    "root_doc": INDEX,
    "include_patterns": ["docs/**", *[f"{page}.md" for page in PROJECT_PAGES]],
    "exclude_patterns": [".*", "build", "tests", "docs/examples"],
    "myst_heading_anchors": 6,
    "highlight_language": "none",
    "smartquotes": False,  # it would turn the two hyphens of an option into a dash
    "html_theme": "furo",
    "html_title": f"Swarmscope {__version__}",
    "html_show_copyright": False,
}


def sidebar(index: str) -> dict[str, list[str]]:
    """Return the pages that the text `index` lists, as entries of a `toctree`, by their headings."""
    sections: dict[str, list[str]] = {}
    heading = ""
    for line in index.splitlines():
        if match := HEADING.match(line):
            heading = match[1]
        elif match := FIRST_LINK_OF_ROW.match(line) or FIRST_LINK_OF_PARAGRAPH.match(line):
            sections.setdefault(heading, []).append(f"{match[1]} <{match[2]}>")
    return {**sections, "Project": [f"/{page}" for page in PROJECT_PAGES]}


def toctree(caption: str, entries: list[str]) -> str:
    """Return the directive that adds `entries` to the sidebar, and not to the page."""
    return "\n".join(["", "```{toctree}", ":hidden:", f":caption: {caption}", "", *entries, "```", ""])


def add_sidebar(site: Sphinx, page: str, source: list[str]) -> None:
    """Append the sidebar to the `source` of the index, and a scenario's tables to the scenario's page."""
    if page == INDEX:
        source[0] += "".join([toctree(heading, entries) for heading, entries in sidebar(source[0]).items()])
    elif page.startswith("docs/scenarios/"):
        source[0] += toctree("Reference", [f"../reference/scenarios/{Path(page).name}"])


def add_index_entries(entries: list[IndexEntry], site: Sphinx, tree: nodes.document) -> None:
    """Add those of `entries` that lead to the page `tree`. The search ranks main entries above all other results."""
    sections = list(tree.findall(nodes.section))
    by_anchor = {"": sections[0], **{section.get("slug"): section for section in sections}}
    for term, target in entries:
        if target.page == site.env.docname:
            section = by_anchor[target.anchor]
            section += addnodes.index(entries=[("single", term, section["ids"][0], "main", None)])


def main() -> int:
    """Build the site, and return the exit status."""
    shutil.rmtree(OUTPUT, ignore_errors=True)  # Sphinx does not repeat the warnings of an unchanged page
    site = Sphinx(ROOT, None, OUTPUT, OUTPUT / ".doctrees", "html", CONFIGURATION, warningiserror=True)
    site.connect("source-read", add_sidebar)
    site.connect("doctree-read", partial(add_index_entries, index_entries()))
    site.build()
    start = OUTPUT / "index.html"
    start.write_text(f'<!doctype html><meta http-equiv="refresh" content="0; url={INDEX}.html">\n', encoding="utf-8")
    print(f"Open {start} in a browser. Search results have excerpts only if you serve the folder:")
    print(f"    {shlex.join([sys.executable, '-m', 'http.server', '-b', '127.0.0.1', '-d', str(OUTPUT)])}")
    return site.statuscode


if __name__ == "__main__":
    sys.exit(main())
