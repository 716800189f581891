"""Compare and format state values: those of one agent at two times, or those of two agents."""

from collections.abc import Iterator, Sequence

from engine.base.viewdata.panes import Item, StateChange
from widgets.kit.text import Line, clean, format_count

MAX_LISTED_CHANGES = 4  # for a collapsed value
MAX_BRIEF_FIELDS = 2  # for a record nested in another value

ItemPair = tuple[Item | None, Item | None]


def pair_items(items: Sequence[Item], others: Sequence[Item]) -> Iterator[ItemPair]:
    """Yield each of `items` with its counterpart in `others` or None, and then the unpaired `others`.

    Named items are paired by name, and unnamed items by equality. A declared field may have the name of an attribute,
    so its meaning is compared too.
    """
    unpaired = list(others)
    named = {(other.name, other.meaning): other for other in others if other.name}
    for item in items:
        counterpart = None
        if item.name:
            counterpart = named.pop((item.name, item.meaning), None)
        elif item in unpaired:
            counterpart = item
        if counterpart is not None:
            unpaired.remove(counterpart)
        yield item, counterpart
    yield from ((None, other) for other in unpaired)


def find_changes(item: Item | None, before: Item | None) -> Iterator[tuple[str, ItemPair]]:
    """Yield each difference between two versions of a value as (path, (new, old)), with a path such as `5 prepares`."""
    if item == before:
        return
    if item is None or before is None or not (item.parts and before.parts):
        yield "", (item, before)
        return
    differences = [(new or old, (new, old)) for new, old in pair_items(item.parts, before.parts) if new != old]
    for part, (new, old) in differences:
        name = part.name if part else ""
        yield from ((f"{name} {path}".strip(), pair) for path, pair in find_changes(new, old))


def format_differences(item: Item, other: Item) -> str:
    """Return the parts of `item` that differ from `other`, such as `5 committed no`."""
    differences = [(path, new) for path, (new, _) in find_changes(item, other) if new is not None]
    texts = [f"{clean(path)} {format_brief_value(new)}".strip() for path, new in differences[:MAX_LISTED_CHANGES]]
    return ", ".join(
        [*texts, f"{len(differences) - MAX_LISTED_CHANGES} more"] if len(differences) > MAX_LISTED_CHANGES else texts
    )


def format_state_change(change: StateChange) -> Line:
    """Return a change as `old → new`, `+ new` or `− old`."""
    if change.more:
        return [(f"and {format_count(change.more)} more changes", "dim")]
    if not change.before:
        return [("+ ", "title"), (clean(change.after), "title")]
    if not change.after:
        return [("− ", "title"), (clean(change.before), "dim")]
    if change.before == change.after:
        return [(clean(change.after), "title"), (" (changed slightly)", "dim")]
    return [(f"{clean(change.before)} ", "dim"), ("→ ", "dim"), (clean(change.after), "title")]


def format_change(item: Item | None, before: Item | None) -> Line:
    """Return the change from `before` to `item`. One of them is None if the value was added or removed."""
    if item is not None and before is not None:
        return format_state_change(StateChange("", before.text, item.text))
    old, new = ("" if side is None else format_brief_value(side) for side in (before, item))
    return format_state_change(StateChange("", old, new))


def format_brief_value(item: Item) -> str:
    """Return a short text for a value. For a record, use its first non-empty scalar fields."""
    if not item.parts or item.is_many or item.is_summarized:
        return clean(item.text)
    fields = [part for part in item.parts if part.tone != "dim" and not part.parts and part.text != item.name]
    return " ".join([f"{clean(part.name)} {clean(part.text)}" for part in fields[:MAX_BRIEF_FIELDS]]) or clean(
        item.text
    )


def preview_contents(item: Item) -> str:
    """Return the contents of a collapsed value: a collection's newest entries, or a record's non-empty fields."""
    parts = item.parts[::-1] if item.is_many else [part for part in item.parts if part.tone != "dim"]
    if item.is_many and all(part.name and part.parts and not part.is_many for part in parts[:1]):
        return "; ".join([f"{clean(part.name)}: {format_brief_value(part)}" for part in parts[:8]])
    return ", ".join([f"{clean(part.name)} {format_brief_value(part)}".strip() for part in parts[:12]])
