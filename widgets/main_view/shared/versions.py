"""The colours that tell conflicting versions of a message apart. Each version also has a letter."""

from engine.base.viewdata.main_view import FALSE_MESSAGE

_TONES = ("blue", "rose", "violet")


def tag_ink(tag: str) -> str:
    """Return the ink of a version's letter, or of the tag of a false message."""
    return "bad" if tag == FALSE_MESSAGE else _TONES[(ord(tag[0]) - ord("A")) % len(_TONES)]
