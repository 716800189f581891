"""Generate docs/reference/commands.md from the grammar's tables: `python docs/tools/make_commands.py`."""

import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def main() -> None:
    """Rewrite the page."""
    sys.path.insert(0, str(ROOT))
    from app.base.reports.command_reference import reference_markdown

    (ROOT / "docs" / "reference" / "commands.md").write_text(reference_markdown(), encoding="utf-8")


if __name__ == "__main__":
    main()
