"""The glyphs that the program can draw."""

import ast
import re
from functools import cache

from tests.support.paths import ROOT

SHOWN = ("app", "engine", "widgets", "scenarios")
NOT_DRAWN = (
    ROOT / "app" / "base" / "reports" / "glyphs.py",  # also lists glyphs that only users' scenarios draw
    ROOT / "app" / "runs" / "exercises" / "fit.py",  # its marks go into a panel that is only measured
)
ESCAPE = re.compile(r"\\[xuUN0-7]")  # of a character by its code or name


@cache
def drawn_glyphs() -> set[str]:
    """Return all glyphs in the program's strings, except docstrings."""
    found: set[str] = set()
    for file in (file for folder in SHOWN for file in (ROOT / folder).rglob("*.py") if file not in NOT_DRAWN):
        source = file.read_text(encoding="utf-8")
        if source.isascii() and not ESCAPE.search(source):
            continue
        nodes = list(ast.walk(ast.parse(source)))
        told = {node.value for node in nodes if isinstance(node, ast.Expr)}
        texts = [node for node in nodes if isinstance(node, ast.Constant) and node not in told]
        found.update(*[node.value for node in texts if isinstance(node.value, str)])
    return {sign for sign in found if not sign.isascii() and sign.isprintable()}
