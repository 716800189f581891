"""The undo key, and its notifications."""

from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.shown_run import ShownRun
from engine.base.commands.in_words import selectors_in_words
from engine.base.errors import CommandError
from engine.base.plural import plural
from widgets.kit.text import clip_words

MAX_COMMAND_CELLS = 60


def undo_latest_action(host: ScreenHost, run: ShownRun) -> None:
    """Undo the latest action and say so, or say why that is not possible."""
    left = run.driver.history.branch
    try:
        first, *others = run.driver.undo()
    except CommandError as error:
        host.refuse(error.message)
        return
    more = f" and {plural(len(others), 'more command')}" if others else ""
    holder = left.parent if left.is_abandoned else left.number
    kept = f" Branch {holder} still has it." if left is not run.driver.history.branch else ""
    host.inform(f"Undid “{clip_words(selectors_in_words(first), MAX_COMMAND_CELLS)}”{more}.{kept}", timeout=6)
    host.draw(everything=True)
