"""The propagation of one version among others, as the built-in gossip scenario draws it. This type is private."""

from __future__ import annotations

from engine.base.viewdata.main_view import Hearing, Spread


class VersionSpread(Spread, frozen=True):
    """A propagation that also says what each agent holds.

    Attributes:
        subject: The name of the update, such as `f1 v2`.
        versions: The version that each member holds, such as `v1`. It is empty if the ring has no use for them.
        misled: The ids of the agents that hold a false text.
        marked: The receipt that the status line has reported. Its arrow stays.
        marked_meaning: The words for that arrow in the legend.
    """

    subject: str = ""
    versions: tuple[str, ...] = ()
    misled: frozenset[int] = frozenset()
    marked: Hearing | None = None
    marked_meaning: str = ""
