"""Helpers for reading drawn pictures."""

from widgets.kit.viewport import Picture


def text_lines(picture: Picture) -> list[str]:
    """Return the text of each line, without trailing spaces."""
    return ["".join(text for text, _ in line).rstrip() for line in picture.lines]


def inks_of(picture: Picture, text: str) -> set[str]:
    """Return the inks of the pieces that consist of `text`."""
    return {ink for line in picture.lines for piece, ink in line if piece.strip() == text}
