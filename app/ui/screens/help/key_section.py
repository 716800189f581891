"""The section of the help that lists the keys, as the user has bound them."""

from collections.abc import Collection, Iterable, Sequence
from typing import Any

from textual.app import App
from textual.binding import Binding
from textual.widget import Widget

from app.base.config.settings_file import settings_file
from app.ui.bindings.actions import PALETTE_KEY, SUSPEND, Action
from app.ui.bindings.keymap import RESERVED
from app.ui.bindings.pane_keys import PANES, pane_bindings
from app.ui.screens.help.blocks import Block, Definitions, Heading, HelpSection, Paragraph
from app.ui.screens.interfaces import app_services
from app.ui.screens.key_hints import displayed_key
from app.ui.settings.settings import EXAMPLE
from scenarios.inputs.access import is_visitor

KEY_CELLS = 9
MOST_USEFUL_RANK = 10
"""Actions up to this rank come first. The footer prefers them too."""
MAX_UNGROUPED_ACTIONS = 20


def key_section(
    app: App[Any], actions: Sequence[Action], unavailable: Collection[str], panes: Sequence[type[Widget]]
) -> HelpSection:
    """Return the keys of `actions`, the most useful first, and then those of the widgets `panes`.

    Actions whose ids are in `unavailable` are marked. Only the first pane's keys can be clicked, because a click
    focuses that pane.
    """
    blocks: list[Block] = []
    for heading, group in _groups(actions).items():
        rows = [
            (displayed_key(app, action), action.help + (" (unavailable now)" if action.id in unavailable else ""))
            for action in group
        ]
        targets = [action.target for action in group]
        blocks += [*([Heading(heading)] if heading else []), Definitions(rows, KEY_CELLS, targets)]
    for pane in panes:
        heading = next(heading for heading, widget in PANES.items() if widget is pane)
        rows = list(_pane_rows(app, pane))
        blocks += [Heading(heading), _key_table(rows) if pane is panes[0] else Definitions(rows, KEY_CELLS)]
    everywhere = [(key, effect[0].upper() + effect[1:]) for key, effect in RESERVED.items()]
    if suspend_key := app_services(app).key_overrides.get(SUSPEND.id, SUSPEND.key):
        everywhere.append((suspend_key, SUSPEND.help))
    blocks += [
        Heading("On every screen"),
        _key_table(everywhere),
        Paragraph(_closing_remark(), is_remark=True),
    ]
    return HelpSection("Keys", "Keys", blocks)


def _closing_remark() -> str:
    remark = "Text marked with the mouse is copied."
    if is_visitor():  # who cannot edit the settings file
        return remark
    return (
        f"{remark} To rebind a key, add a line such as `{EXAMPLE}` under `[keys]` in `{settings_file()}`. "
        "The manual's page of keys names each action. With `hjkl = true`, those four keys act as arrow keys."
    )


def _key_table(rows: Sequence[tuple[str, str]]) -> Definitions:
    return Definitions(rows, KEY_CELLS, [key for key, _ in rows])


def _groups(actions: Sequence[Action]) -> dict[str, list[Action]]:
    """Return the actions by heading. The most useful ones come first, without a heading."""
    if len(actions) <= MAX_UNGROUPED_ACTIONS:
        return {"": sorted(actions, key=lambda action: action.rank)}
    groups: dict[str, list[Action]] = {"": []}
    for action in actions:
        groups.setdefault("" if action.rank <= MOST_USEFUL_RANK else action.group, []).append(action)
    return groups


def _pane_rows(app: App[Any], pane: type[Widget]) -> Iterable[tuple[str, str]]:
    for binding in pane_bindings(pane):
        keys = app_services(app).key_overrides.get(binding.id or "", binding.key) or PALETTE_KEY
        yield app.get_key_display(Binding(keys.split(",")[0], "")), binding.tooltip or binding.description
