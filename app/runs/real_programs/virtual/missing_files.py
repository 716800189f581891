"""Finds the file, folder or module that a node has missed because its working folder is empty."""

import glob
import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path

_MISSING_FILE = re.compile(
    r"no such file|ENOENT|not ?found|not exist|missing(?! \d)"
    r"|(?:cannot|can't|could not|unable to|failed to) (?:open|find|load)",
    re.IGNORECASE,
)
_PATH = re.compile(r"""'([^']+)'|"([^"]+)"|\b(?:open|stat) ([^:']+):|([^\s:'"]*[./][^\s:'"]+)""")
_PYTHON_MODULE = re.compile(r"No module named '(\w+)")
_IMPORT_FOLDERS = ("", "*/", "*/*/", "../", "../*/")  # where a relative entry of `sys.path` usually leads
_NODE_MODULE = re.compile(r"Cannot find module '([^']+)'")
_NODE_SUFFIXES = (".js", ".json", ".cjs", ".mjs", ".ts")
_STATEMENT_LINES = 2  # A traceback has the failed statement, and perhaps a line that underlines it, above the error.


def find_missing_path(log: Sequence[str], own_folder: Path, user_folder: Path, *, is_confined: bool) -> str:
    """Return a path that exists from `user_folder`, and that an error in `log` misses; or an empty string.

    A program that `is_confined` to `own_folder` cannot reach absolute paths either.
    """
    own_folder = own_folder.resolve()
    for candidate in _candidates(log, user_folder):
        path = os.path.relpath(candidate, own_folder) if candidate.startswith(f"{own_folder.parent}/") else candidate
        if is_confined and path.startswith("/"):
            if os.path.lexists(path):
                return path
        elif not path.startswith("/"):
            for one in (path, os.path.dirname(path)):  # noqa: PTH120 - a new file needs its folder
                if one and os.path.lexists(user_folder / one) and not os.path.lexists(own_folder / one):
                    return one
    return ""


def _candidates(log: Sequence[str], user_folder: Path) -> Iterator[str]:
    """Yield the paths that the errors in `log` may refer to, starting with the latest error."""
    for index, line in reversed(list(enumerate(log))):
        if module := _PYTHON_MODULE.search(line):
            for pattern in [f"{folder}{module[1]}{suffix}" for folder in _IMPORT_FOLDERS for suffix in (".py", "/")]:
                yield from sorted(glob.glob(pattern, root_dir=user_folder))  # noqa: PTH207 - it skips hidden folders
        elif _MISSING_FILE.search(line):
            if module := _NODE_MODULE.search(line):
                yield from (module[1] + suffix for suffix in _NODE_SUFFIXES)
            statement = [] if _PATH.search(line.partition(": ")[2]) else log[max(0, index - _STATEMENT_LINES) : index]
            for text in (line, *statement):
                yield from map("".join, _PATH.findall(text))
