"""Generate docs/commands.md from the grammar's tables: `python docs/make_commands.py`."""

from __future__ import annotations

import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent


def main() -> None:
    """Rewrite the page."""
    sys.path.insert(0, str(HERE.parent))
    from app.base.reports.command_reference import reference_markdown

    (HERE / "commands.md").write_text(reference_markdown(), encoding="utf-8")


if __name__ == "__main__":
    main()
