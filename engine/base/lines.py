"""Line splitting for text that was typed, pasted or read from a file."""

BYTE_ORDER_MARK = "\ufeff"


def normalize_line_ends(text: str) -> str:
    """Return `text` with LF line ends, and without byte order marks at the start of lines.

    CR CR LF, which results from converting a file twice, counts as one line end. Byte order marks in the middle of a
    text come from concatenating files.
    """
    text = text.replace("\r\r\n", "\n").replace("\r\n", "\n").replace("\r", "\n")
    return text.lstrip(BYTE_ORDER_MARK).replace(f"\n{BYTE_ORDER_MARK}", "\n")


def split_lines(text: str) -> list[str]:
    """Split `text` at every kind of line end.

    Unicode separators such as U+2028 also end a line, unless the line has a quote: there they may be part of a string.
    """
    lines = []
    for line in normalize_line_ends(text).split("\n"):
        if '"' in line or not line:
            lines.append(line)
        else:
            lines += line.splitlines()
    return lines
