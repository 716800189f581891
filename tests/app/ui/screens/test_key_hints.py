"""Notices and hints name the user's keys, and never read a user's text as the name of a key."""

import ast
import re
from collections.abc import Iterator

import pytest

from app.ui.bindings.actions import BY_ID, SCREENS
from app.ui.bindings.pane_keys import SAME_KEYS_AS, pane_keys
from app.ui.guides.markup import spans
from app.ui.settings.settings import Settings
from app.ui.textual_internals import render_screen
from engine.base.duration import NEVER, SECOND
from scenarios.registry import find, names
from tests.support.app import forward, open_live_screen, press, screen_text, settle, toasts
from tests.support.paths import ROOT
from widgets.kit.clickable import ACTION_ID, TARGET, escape, hint_line, without_keys

IDS = [*[action.id for screen in SCREENS for action in screen], *pane_keys()]
KEYS = {action_id: chr(ord("一") + number) for number, action_id in enumerate(IDS)}
"""A key for every action and binding. No text of the application has these characters."""
KEYS |= {action_id: KEYS[leader] for action_id, leader in SAME_KEYS_AS.items()}

FIXED_KEYS = {
    "app/ui/base_app.py": {"ctrl+q"},
    "app/ui/guides/instructions.py": {"enter", "2"},
    "app/ui/screens/dialog.py": {"esc"},
    "app/ui/screens/help/scenario_sections.py": {"3"},  # a number of agents, not a key
    "app/ui/screens/live/why/call.py": {"enter"},
    "app/ui/screens/live/action_list/dialog.py": {"↓"},
    "app/ui/screens/live/dialogs/partition.py": {"space"},
    "app/ui/screens/live/dialogs/script.py": {"ctrl+s"},
    "app/ui/screens/live/controls/tutorial_forms.py": {"enter"},
    "app/ui/screens/live/controls/filters.py": {"enter", "esc"},
    "app/ui/screens/live/bottom/prompt_bar.py": {"tab", "esc"},
    "app/ui/settings/loader.py": {"ctrl+p"},
}
"""The keys that a file may write out, because they belong to a dialog or a prompt, or cannot be rebound."""
_KEY = r"(enter|esc|space|tab|home|end|backspace|PgUp|PgDn|ctrl\+\w|[^\sa{]|a(?! number))"
WRITTEN_KEY = re.compile(rf"`{_KEY}`|\b[Pp]ress {_KEY}(?=[ .,]|$)")
KEY_IN_PROSE = re.compile(r"[Pp]ress (?!\{)|\([a-z][,)]|\bbackspace\b")
KEY_IN_HINT = re.compile(r"(?:^|[;,] |and |with )(?:[b-z\d+]|space|enter)[ ,]")


def texts_in_source() -> Iterator[tuple[str, str]]:
    """Yield the file and the text of each string of the interface, except for docstrings."""
    for folder in ("app/ui", "app/runs/live", "widgets"):
        for path in sorted((ROOT / folder).rglob("*.py")):
            nodes = list(ast.walk(ast.parse(path.read_text(encoding="utf-8"))))
            docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
            for node in nodes:
                if isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in docstrings:
                    yield path.relative_to(ROOT).as_posix(), node.value


@pytest.mark.integration
def test_texts_name_keys_only_by_the_ids_of_actions() -> None:
    written: dict[str, set[str]] = {}
    unknown = set()
    for file, text in texts_in_source():
        for match in WRITTEN_KEY.finditer(text):
            written.setdefault(file, set()).add(match[1] or match[2])
        ids = ACTION_ID.findall(text)
        if re.search(r"[Pp]ress \{", text) or any(one in KEYS for one in ids if "." in one):
            unknown |= {one for one in ids if one not in KEYS}
    assert written == FIXED_KEYS
    assert not unknown


@pytest.mark.integration
@pytest.mark.parametrize("scenario", names())
def test_experiments_write_out_no_key(scenario: str) -> None:
    for experiment in find(scenario).experiments:
        steps = [text for step in experiment.steps for text in (step.text, step.seen)]
        texts = [experiment.watch, experiment.keys, experiment.then, *steps]
        assert [text for text in texts if KEY_IN_PROSE.search(text)] == []
        assert not KEY_IN_HINT.search(experiment.keys)
        assert set(ACTION_ID.findall(experiment.keys)) <= BY_ID.keys()


@pytest.mark.integration
async def test_notices_name_the_rebound_keys() -> None:
    async with open_live_screen(settings=Settings(keys=KEYS)) as (screen, pilot):
        forward(screen, 1)
        await press(pilot, KEYS["back"])
        for action_id, named in [
            ("switch", ["branch"]),
            ("compare", ["same", "branch"]),
            ("phase-next", ["noted-next"]),
            ("noted-before", ["landmark-before", "start"]),
            ("try", ["findings"]),
            ("branch", ["switch", "compare"]),
        ]:
            await press(pilot, KEYS[action_id])
            [notice] = toasts(pilot.app)
            assert [one for one in notice if one in KEYS.values()] == [KEYS[one] for one in named], notice
            assert not WRITTEN_KEY.search(re.sub(r"[一-鿿]", "KEY", notice)), notice
        await press(pilot, KEYS["compare"], KEYS["save"])
        assert toasts(pilot.app) == [
            f"Cannot save a comparison. Press {KEYS['peel']}, then save the run with all its branches."
        ]


@pytest.mark.integration
@pytest.mark.parametrize(("scenario", "size"), [("pow", (200, 55)), ("gossip", (80, 24))])
async def test_hints_show_no_default_key(scenario: str, size: tuple[int, int]) -> None:
    async with open_live_screen(scenario=scenario, size=size, settings=Settings(keys=KEYS)) as (screen, pilot):
        screen.driver.history.advance(20 * SECOND, NEVER)
        await press(pilot, KEYS["crash"])
        forward(screen, 200)
        shown = set()
        for action_id in [
            "stage",
            "agents",
            "messages",
            "face",
            "face",
            "metrics",
            "face",
            "zoom",
            "zoom",
            "story",
            "timeline",
        ]:
            await press(pilot, KEYS[action_id])
            segments = [segment for strip in render_screen(screen) for segment in strip]
            shown |= {one.style.meta[TARGET] for one in segments if one.style and TARGET in one.style.meta}
            assert not ACTION_ID.search(screen_text(pilot.app))
        keys = {target for target in shown if target[1:-1] not in BY_ID}  # a key bar has the action as its target
        assert len(keys) >= 3
        assert keys <= set(KEYS.values())
        assert f"{KEYS['story']} Events" in screen_text(pilot.app)


@pytest.mark.integration(everywhere=True)
async def test_a_notice_leaves_a_typed_text_as_it_is() -> None:
    async with open_live_screen() as (screen, pilot):
        screen.action_pane(2)
        screen.filters.open_prompt()
        screen.filters.edit("{crash}")
        screen.filters.submit()
        await settle(pilot)
        await press(pilot, "c")
        assert toasts(pilot.app) == ['The filter "{crash}" hides the selected agent, a-01. Press esc to clear it.']


def test_an_escaped_text_in_a_hint_stays_text() -> None:
    name = r"`q` {quit} \x"
    markup = f"without {escape(name)} · {{quit}} Quit"
    assert "".join([text for text, _ in hint_line(markup, {"quit": "f9"}.__getitem__)]) == f"without {name} · f9 Quit"
    assert without_keys(markup) == f"without {escape(name)}"


def test_the_name_of_a_guides_target_stays_text() -> None:
    pieces = spans("{crash} stops {target}", lambda action: action.key, "{quit}")
    assert "".join([piece.text for piece in pieces]) == "c stops {quit}"
