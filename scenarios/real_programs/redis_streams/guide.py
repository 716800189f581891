"""The guide to `swarmscope watch redis`."""

from engine.base.viewdata.chart_guides import SEQUENCE_DIAGRAM, TREE
from engine.base.viewdata.guide import Guide

GUIDE = Guide(
    main_view=(
        "The tree lists each stream, its consumer groups, their consumers, and the entries that a consumer has "
        "read but not acknowledged. If Swarmscope started the workers, select one and press {crash} to kill it, or "
        "{restart} to start it again."
    ),
    symbols={
        "□": "a stream, with its number of entries",
        "▇": "a group, with its backlog",
        "● ○": "a pending entry, and a consumer without any",
        "▲": "an entry that was delivered more than once",
        "!": "an entry that is stuck",
        "✕": "a consumer that is not running normally",
    },
    charts=(TREE, SEQUENCE_DIAGRAM),
)
