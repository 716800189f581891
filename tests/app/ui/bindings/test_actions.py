"""The lists of actions agree with the screens, and no two actions share an id or a key."""

from typing import Any

import pytest

from app.ui.bindings.actions import COMPARE, COMPARE_ONLY, HUNT, INSPECT, LIVE, MENU
from app.ui.screens.live.screen import LiveScreen
from app.ui.screens.live.several_runs.compare import CompareScreen
from app.ui.screens.live.why.inspector import InspectScreen
from app.ui.screens.menu.hunt import HuntScreen
from app.ui.screens.menu.screen import MenuScreen

SCREENS = [
    (LiveScreen, LIVE),
    (CompareScreen, COMPARE),
    (MenuScreen, MENU),
    (HuntScreen, HUNT),
    (InspectScreen, INSPECT),
]


@pytest.mark.parametrize(("screen", "actions"), SCREENS)
def test_every_action_has_a_method(screen: type, actions: Any) -> None:
    for action in actions:
        assert callable(getattr(screen, f"action_{action.action.partition('(')[0]}")), action.id


def test_every_action_has_one_id_and_a_key_of_its_own() -> None:
    for actions in ((*LIVE, *COMPARE_ONLY), COMPARE, MENU, HUNT, INSPECT):
        keys = [key for action in actions for key in action.key.split(",")]
        assert len(keys) == len(set(keys))
    ids = [action.id for action in (*LIVE, *COMPARE_ONLY, *MENU, *HUNT, *INSPECT)]
    assert len(ids) == len(set(ids))
