"""The Scenarios tab: one entry per built-in scenario, the featured ones first."""

from __future__ import annotations

from collections.abc import Sequence

from app.ui.screens.menu.entries import MenuEntry, Section, matches
from app.ui.screens.menu.launchers import DemoLauncher
from engine.declarations.authoring.overrides import declared_by
from scenarios import catalog
from scenarios.catalog import FEATURED, CatalogItem
from scenarios.inputs.access import listed_scenarios
from scenarios.patterns import PATTERNS, Pattern
from scenarios.registry import find


class ScenarioSource:
    """Lists the scenarios by family. `shortcuts` are the keys that run the featured scenarios."""

    def __init__(self, shortcuts: Sequence[str]) -> None:
        self._shortcuts = dict(zip(FEATURED, shortcuts, strict=True))

    def sections(self, query: str) -> list[Section]:
        families: dict[str, list[MenuEntry]] = {}
        items = [item for item in catalog_in_menu_order() if _item_matches(item, query)]
        named = _named_by(query, items)
        for item in items:
            family = "Featured" if item.name in FEATURED else item.family
            families.setdefault(family, []).append(self._menu_entry(item, query, is_suggested=item in named))
        own = [entry for entry in map(_file_entry, listed_scenarios()) if matches(query, entry.subtitle, entry.title)]
        sections = [Section(family, entries) for family, entries in families.items()]
        return [Section("This site", own), *sections] if own else sections

    def empty_text(self, query: str) -> str:
        return f'No scenarios match "{query}".'

    def _menu_entry(self, item: CatalogItem, query: str, *, is_suggested: bool) -> MenuEntry:
        return MenuEntry(
            key=item.name,
            label=item.title,
            launcher=DemoLauncher(item.name),
            title=item.title,
            subtitle=item.citation,
            summary=(item.summary, *_pattern_lines(item, query)),
            shortcut=self._shortcuts.get(item.name, " "),
            is_suggested=is_suggested,
        )


def _file_entry(file: str) -> MenuEntry:
    kind = find(file)
    return MenuEntry(
        key=file,
        label=kind.title,
        launcher=DemoLauncher(file),
        title=kind.title,
        subtitle=f"{kind.name} · {file}",
        summary=(declared_by(kind).description,),
        shortcut=" ",
    )


def catalog_in_menu_order() -> list[CatalogItem]:
    """Return the catalog with the featured scenarios first."""
    others = {item.name: item for item in sorted(catalog.CATALOG, key=lambda item: item.menu_position)}
    featured = [others.pop(name) for name in FEATURED]
    return [*featured, *others.values()]


def _named_by(query: str, items: Sequence[CatalogItem]) -> list[CatalogItem]:
    """Return the scenarios whose name or title matches `query`, or else those that have a matching pattern."""
    if not query:
        return []
    by_name = [item for item in items if matches(query, item.name, item.title)]
    return by_name or [item for item in items if _matching_pattern(item, query)]


def _matching_pattern(item: CatalogItem, query: str) -> Pattern | None:
    """Return the scenario's pattern with the shortest title that matches `query`."""
    found = [pattern for pattern in PATTERNS.get(item.name, ()) if matches(query, pattern.title)]
    return min(found, key=lambda pattern: len(pattern.title), default=None)


def _pattern_lines(item: CatalogItem, query: str) -> tuple[str, ...]:
    """Return the command for the pattern that `query` names, unless Enter starts the same run."""
    pattern = None if matches(query, item.name, item.title) else _matching_pattern(item, query)
    if pattern is None or not pattern.options:
        return ()
    return (f"To see {pattern.title}, run: {pattern.command(item.name)}",)


def _item_matches(item: CatalogItem, query: str) -> bool:
    patterns = [pattern.title for pattern in PATTERNS.get(item.name, ())]
    texts = (item.name, item.title, item.family, item.citation, item.summary, *item.tags, *patterns)
    # The long description comes last because reading it imports the scenario.
    return matches(query, *texts) or matches(query, *texts, declared_by(find(item.name)).description)
