"""The syntax of sequence diagrams in Mermaid and PlantUML.

Participants get generated ids, so a name is only ever a label. In labels, every character that is not known to be
harmless becomes a numeric character reference.
"""

import re
from collections.abc import Callable
from typing import NamedTuple

from engine.base.printable import clean


class DiagramSyntax(NamedTuple):
    """The templates of a diagram language, its function that escapes a label, and the size limit of a diagram."""

    name: str
    start: str
    participant: str
    delivered: str
    undelivered: str
    note: str
    end: str
    escape: Callable[[str], str]
    max_characters: int


_MERMAID_SPECIAL = re.compile(r"[^\w .,=()/+*?!@|…-]")
# Doubled marks such as `--` and `__` are Creole markup, and so is a mark at the start of a line.
_PLANTUML_SPECIAL = re.compile(r"[^\w .,:=()+?…/-]|^[\W_]|([-_/.=])(?=\1)|(?<=([-_/.=]))\2")


def _escape_mermaid(text: str) -> str:
    return _MERMAID_SPECIAL.sub(lambda match: f"#{ord(match[0])};", clean(text))


def _escape_plantuml(text: str) -> str:
    return _PLANTUML_SPECIAL.sub(_plantuml_reference, clean(text))


def _plantuml_reference(match: re.Match[str]) -> str:
    """Return a code point reference. PlantUML 1.2020 crashes on the other form, `&#36;`, for some characters."""
    return f"<U+{ord(match[0]):04X}>" if match[0].isascii() else match[0]


SYNTAXES = {
    "mermaid": DiagramSyntax(
        name="Mermaid",
        start="sequenceDiagram\n    title {title}\n",
        participant="    participant {id} as {text}\n",
        delivered="    {source}->>{target}: {text}\n",
        undelivered="    {source}--x{target}: {text}\n",
        note="    Note over {over}: {text}\n",
        end="",
        escape=_escape_mermaid,
        max_characters=50_000,  # Mermaid's `maxTextSize`; it draws an error instead of a longer diagram
    ),
    "plantuml": DiagramSyntax(
        name="PlantUML",
        start="@startuml\ntitle {title}\n",
        participant='participant "{text}" as {id}\n',
        delivered="{source} -> {target} : {text}\n",
        undelivered="{source} -->x {target} : {text}\n",
        note="note over {over} : {text}\n",
        end="@enduml\n",
        escape=_escape_plantuml,
        max_characters=200_000,
    ),
}
