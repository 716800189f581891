"""Takes back the user's actions, and names the command that a rewound run will repeat."""

from __future__ import annotations

from app.bindings.actions import BY_ID
from app.screens.key_hints import displayed_key
from app.screens.live.host import ScreenHost
from app.screens.live.shown_run import ShownRun
from engine.base.errors import CommandError
from engine.base.plural import plural
from widgets.kit.text import clip_words, format_seconds
from widgets.status.replay import ReplayNotice

MAX_COMMAND_CELLS = 60


def undo_latest_action(host: ScreenHost, run: ShownRun) -> None:
    """Take back the latest action and say so, or say why that is not possible."""
    left = run.driver.history.branch.number
    try:
        first, *others = run.driver.undo()
    except CommandError as error:
        host.refuse(error.message)
        return
    more = f" and {plural(len(others), 'more command')}" if others else ""
    kept = f" Branch {left} keeps the old run." if left != run.driver.history.branch.number else ""
    host.inform(f"Took back “{clip_words(first, MAX_COMMAND_CELLS)}”{more}.{kept}", timeout=6)
    host.draw(everything=True)


def replay_notice(host: ScreenHost, run: ShownRun) -> ReplayNotice | None:
    """Return the notice about the next command that will happen again after a rewind, or None if there is none.

    A tutorial explains its own rewinds, and real programs do not repeat their past.
    """
    runs = run.driver.runs
    if not run.driver.has_rewound or host.tutorial is not None or not runs.can_advance:
        return None
    repeated = runs.next_repeated_command()
    if repeated is None:
        return None
    when = "" if repeated.at is None else f"{format_seconds(repeated.at, 2)}s"
    key = "" if runs.refusal else displayed_key(host.app, BY_ID["branch"])
    return ReplayNotice(str(repeated.command), when, key)
