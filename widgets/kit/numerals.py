"""Large digits made of half blocks."""

NUMERALS = {
    "0": ("███", "█ █", "█ █", "█ █", "███"),
    "1": (" █ ", "██ ", " █ ", " █ ", "███"),
    "2": ("███", "  █", "███", "█  ", "███"),
    "3": ("███", "  █", "███", "  █", "███"),
    "4": ("█ █", "█ █", "███", "  █", "  █"),
    "5": ("███", "█  ", "███", "  █", "███"),
    "6": ("███", "█  ", "███", "█ █", "███"),
    "7": ("███", "  █", "  █", "  █", "  █"),
    "8": ("███", "█ █", "███", "█ █", "███"),
    "9": ("███", "█ █", "███", "  █", "███"),
    ".": (" ", " ", " ", " ", "█"),
    ",": (" ", " ", " ", " ", "█"),
}
"""Each digit is three cells wide and five half cells high."""
_HALF_BLOCKS = {("█", "█"): "█", ("█", " "): "▀", (" ", "█"): "▄", (" ", " "): " "}


def large_number(text: str) -> tuple[str, ...]:
    """Return `text`, which consists of digits, points and commas, as three lines of large digits."""
    rows = [" ".join(NUMERALS[character][row] for character in text) for row in range(5)]
    rows.append(" " * len(rows[0]))
    return tuple(["".join(_HALF_BLOCKS[pair] for pair in zip(*rows[row : row + 2], strict=True)) for row in (0, 2, 4)])
