"""The Scenarios tab: one entry per built-in scenario, the featured ones first."""

from __future__ import annotations

from collections.abc import Sequence

from app.ui.screens.menu.entries import MenuEntry, Section, matches
from app.ui.screens.menu.launchers import DemoLauncher
from engine.declarations.authoring.overrides import declared_by
from scenarios import catalog
from scenarios.catalog import FEATURED, CatalogItem
from scenarios.inputs.access import listed_scenarios
from scenarios.registry import find
from widgets.kit.clickable import clickable


class ScenarioSource:
    """Lists the scenarios by family. `shortcuts` are the keys that run the featured scenarios."""

    def __init__(self, shortcuts: Sequence[str]) -> None:
        self._shortcuts = dict(zip(FEATURED, shortcuts, strict=True))

    def sections(self, query: str) -> list[Section]:
        families: dict[str, list[MenuEntry]] = {}
        for item in catalog_in_menu_order():
            if _item_matches(item, query):
                family = "Featured" if item.name in FEATURED else item.family
                families.setdefault(family, []).append(self._menu_entry(item, query))
        own = [entry for entry in map(_file_entry, listed_scenarios()) if matches(query, entry.subtitle, entry.title)]
        sections = [Section(family, entries) for family, entries in families.items()]
        return [Section("This site", own), *sections] if own else sections

    def empty_text(self, query: str) -> str:
        return f'No scenarios match "{query}".'

    def _menu_entry(self, item: CatalogItem, query: str) -> MenuEntry:
        key = self._shortcuts.get(item.name)
        return MenuEntry(
            key=item.name,
            label=item.title,
            launcher=DemoLauncher(item.name),
            title=item.title,
            subtitle=item.citation,
            summary=(item.summary,),
            prefix=tuple(clickable(key, [(key, "accent!")])) if key else ((" ", "accent"),),
            is_suggested=bool(query) and matches(query, item.name, item.title),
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
        prefix=((" ", "accent"),),
    )


def catalog_in_menu_order() -> list[CatalogItem]:
    """Return the catalog with the featured scenarios first."""
    others = {item.name: item for item in sorted(catalog.CATALOG, key=lambda item: item.menu_position)}
    featured = [others.pop(name) for name in FEATURED]
    return [*featured, *others.values()]


def _item_matches(item: CatalogItem, query: str) -> bool:
    texts = (item.name, item.title, item.family, item.citation, item.summary, *item.tags)
    # The long description comes last because reading it imports the scenario.
    return matches(query, *texts) or matches(query, *texts, declared_by(find(item.name)).description)
