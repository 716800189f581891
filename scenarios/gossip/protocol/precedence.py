"""The rule that decides which of two versions of an update wins, with its words.

Agents compare by `Entry.newer_than`, and observers by `Version.newer_than`. Both call `rank`. The reasons, stories and
tutorials take their sentences from here, so change them together with `rank`.
"""

NOT_DELETED = -1


def rank(version: int, origin: int, deleted_at: int = NOT_DELETED, text: str = "") -> tuple[int, int, int, str]:
    """Return the sort key of an entry among those of its update. The greatest wins.

    Different entries must have different ranks, so that merging is commutative and idempotent.
    """
    return version, deleted_at, origin, text


def is_older(version: int, than: int) -> bool:
    """Return whether the number `version` loses to the number `than`, for entries that are otherwise alike."""
    return rank(version, origin=0) < rank(than, origin=0)


# By version number
VERSION_RULE = "When two versions meet, the higher one wins."
FORWARDING_RULE = "An agent keeps the highest version that it sees, and passes that one on."
BRIEF_FORWARDING_RULE = "Agents pass on the highest version."
CLOCK_RULE = "Agents order the versions of an update by their numbers, and not by time."

# Then by deletion
CERTIFICATE_RULE = "A death certificate replaces the deleted version, and spreads like an update."

# Then by publisher
WINNING_ORIGIN = "the higher origin"
ORIGIN_RULE = "Of equal versions, agents keep the one whose publisher has the highest number."
BRIEF_ORIGIN_RULE = "Of equal versions, that of the agent with the higher number wins."

# Then by text, which differs only if a Byzantine agent has extended it
WINNING_TEXT = "the text that sorts last"
TEXT_RULE = "Of two texts for one version, an agent keeps the later in alphabetical order, which is the extended one."
