"""Generate docs/reference/keys.md from the key bindings: `python docs/tools/make_keys.py`."""

import sys
from collections.abc import Iterable
from pathlib import Path

from textual.binding import Binding

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT))

from app.ui.bindings.actions import CALL, COMPARE_ONLY, HUNT, INSPECT, INSPECT_FAULTS, LIVE, MENU, REAL_TIME, Action  # noqa: E402
from app.ui.bindings.pane_keys import PANES, pane_bindings  # noqa: E402
from app.ui.settings.settings import EXAMPLE  # noqa: E402

WRITTEN = {
    "full_stop": ".", "comma": ",", "colon": ":", "slash": "/", "question_mark": "?", "plus": "+", "equals_sign": "=",
    "minus": "-", "left_square_bracket": "[", "right_square_bracket": "]", "less_than_sign": "<",
    "greater_than_sign": ">", "escape": "esc", "left_parenthesis": "(", "right_parenthesis": ")",
    "left_curly_bracket": "{", "right_curly_bracket": "}", "exclamation_mark": "!", "underscore": "_",
}  # fmt: skip
"""The label of each key whose name in Textual differs from it."""

LISTS = "In lists"
"""The heading of the keys that other panes inherit."""


def keys_page() -> str:
    """docs/reference/keys.md."""
    lines = [
        "# Keys",
        "",
        "This page lists the default keys. [The interface](../interface.md) explains what they are for.",
        "",
        "Press `?` to list the keys, including your own bindings. Press `ctrl+p` to search for an action by name.",
        "`ctrl+q` quits from any screen. `ctrl+z` suspends Swarmscope and its run, and the shell's `fg` resumes both.",
        "To change a key, [bind the id](configuration.md#key-bindings) in its Action column in `settings.toml`:",
        "",
        "    [keys]",
        f"    {EXAMPLE}",
        "",
        "`make docs` generates this page.",
    ]
    for group in dict.fromkeys(action.group for action in LIVE):
        lines += _table(group, _rows([action for action in LIVE if action.group == group]))
    list_rows = _bound(pane_bindings(PANES[LISTS]))
    for heading, pane in PANES.items():
        rows = _bound(pane_bindings(pane))
        if heading != LISTS and set(list_rows) <= set(rows):
            lines += _table(heading, [row for row in rows if row not in list_rows])
            lines += ["", "The [keys of lists](#in-lists) work here too."]
        else:
            lines += _table(heading, rows)
    lines += _table("With the inspector open", _rows([*INSPECT, *INSPECT_FAULTS]))
    lines += _table("With an opened call", _rows(CALL))
    lines += _table("Two branches side by side", _rows(COMPARE_ONLY))
    lines += _table("With real programs", _rows(REAL_TIME))
    lines += _table("In the menu", _rows(MENU))
    lines += _table("During a fault search", _rows(HUNT))
    return "\n".join(lines) + "\n"


def _rows(actions: Iterable[Action]) -> list[tuple[str, str, str]]:
    return [(action.key, action.help, action.id) for action in actions]


def _bound(bindings: Iterable[Binding]) -> list[tuple[str, str, str]]:
    return [(one.key, one.tooltip or one.description, one.id or "") for one in bindings]


def _table(heading: str, rows: list[tuple[str, str, str]]) -> list[str]:
    lines = ["", f"## {heading}", "", "| Key | What it does | Action |", "|---|---|---|"]
    return lines + [f"| {_caps(key)} | {words} | {f'`{name}`' if name else ''} |" for key, words, name in rows]


def _caps(keys: str) -> str:
    return " ".join(f"`{WRITTEN.get(key, key)}`" for key in keys.split(","))


def main() -> None:
    """Regenerate the page."""
    (ROOT / "docs" / "reference" / "keys.md").write_text(keys_page(), encoding="utf-8")


if __name__ == "__main__":
    main()
