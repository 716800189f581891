"""Names the command that a rewound run will repeat."""

from app.ui.bindings.actions import BY_ID
from app.ui.screens.key_hints import displayed_key
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.shown_run import ShownRun
from engine.base.commands.in_words import selectors_in_words
from widgets.kit.text import format_seconds
from widgets.status.replay import ReplayNotice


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
    return ReplayNotice(selectors_in_words(str(repeated.command)), when, key)
