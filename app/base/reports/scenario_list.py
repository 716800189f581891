"""The output of `list`, as JSON data and as text. It imports no scenario."""

from app.base.reports.formatting import format_page, format_table
from scenarios.catalog import CATALOG


def scenario_list_data() -> list[dict[str, str]]:
    """Return the scenarios as `list --json` prints them.

    The output is a list with an object for each scenario.

    Keys:
        name, title, family, question, teaches: As in [`describe`](#describe).
    """
    keys = "name", "title", "family", "question"
    return [{key: getattr(item, key) for key in keys} | {"teaches": item.description} for item in CATALOG]


def format_scenario_list() -> str:
    """Format the scenarios and their descriptions, grouped by family."""
    families: dict[str, list[tuple[str, str, str]]] = {}
    for item in CATALOG:
        families.setdefault(item.family, []).append((item.name, item.title, item.description))
    return format_page("", *[(family, format_table(rows)) for family, rows in families.items()])
