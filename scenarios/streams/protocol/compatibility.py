"""Decides whether one Avro schema can read the data of another, as in "Schema Resolution" of the specification.

The tests compare its verdicts with what fastavro can read.
"""

from collections.abc import Iterator
from functools import lru_cache

from scenarios.streams.protocol.avro import NAMED_TYPES, Schema, parse_schema

PROMOTIONS = {
    "int": ("long", "float", "double"),
    "long": ("float", "double"),
    "float": ("double",),
    "string": ("bytes",),
    "bytes": ("string",),
}
"""The other types as which a written type can be read."""

_Comparison = tuple[Schema, Schema, str]
"""A reader's type, a writer's type, and the field in which they occur."""


class _UnreadableError(Exception):
    """The reader cannot read some value that the writer may write."""


def incompatibility(old: str, new: str, compatibility: str) -> str:
    """Return why the schema `new` may not follow `old` under `compatibility`, or an empty string if it may."""
    if compatibility != "forward" and (problem := read_problem(new, old)):
        return f"the new schema cannot read old data: {problem}"
    if compatibility != "backward" and (problem := read_problem(old, new)):
        return f"the old schema cannot read new data: {problem}"
    return ""


@lru_cache(maxsize=256)
def read_problem(reader: str, writer: str) -> str:
    """Return why the schema `reader` cannot read every value of `writer`, or an empty string. Both are JSON texts."""
    comparisons: list[_Comparison] = [(parse_schema(reader), parse_schema(writer), "the value")]
    compared: set[tuple[Schema, Schema]] = set()  # ends the comparison of recursive types
    try:
        while comparisons:
            reader_type, writer_type, where = comparisons.pop()
            if (reader_type, writer_type) not in compared:
                compared.add((reader_type, writer_type))
                comparisons += _compare(reader_type, writer_type, where)
    except _UnreadableError as error:
        return str(error)
    return ""


def _compare(reader: Schema, writer: Schema, where: str) -> Iterator[_Comparison]:
    """Check the outermost level of two types, and yield the pairs of types inside them."""
    if writer.kind == "union":
        yield from [(reader, branch, where) for branch in writer.children]
        return
    options = reader.children if reader.kind == "union" else [reader]
    matches = [option for option in options if _matches(option, writer)]
    match = min(matches, key=lambda option: _name_distance(option, writer), default=None)
    if match is None:
        raise _UnreadableError(f"{where} is written as {writer} and read as {reader}")
    if match.kind == "record":
        yield from _compare_fields(match, writer)
    elif match.kind in ("array", "map"):
        yield match.children[0], writer.children[0], where
    elif match.kind == "enum" and not match.has_default_symbol:
        known = set(match.symbols)
        if unknown := [symbol for symbol in writer.symbols if symbol not in known]:
            raise _UnreadableError(f"{match} has no symbol {unknown[0]} and no default")


def _matches(reader: Schema, writer: Schema) -> bool:
    """Return whether two types that are not unions agree in kind, name and size, or the writer's can be promoted."""
    if reader.kind != writer.kind:
        return reader.kind in PROMOTIONS.get(writer.kind, ())
    if reader.kind not in NAMED_TYPES:
        return True
    has_name = writer.short_name in (reader.short_name, *reader.aliases) or writer.name in reader.aliases
    return has_name and reader.size == writer.size


def _name_distance(reader: Schema, writer: Schema) -> int:
    """Rank the matching branches of a union: the same full name first, then that name as an alias, then the others."""
    if reader.name == writer.name:
        return 0
    return 1 if writer.name in reader.aliases else 2


def _compare_fields(reader: Schema, writer: Schema) -> Iterator[_Comparison]:
    """Pair the fields by name or alias. The reader ignores extra fields, and needs a default for missing ones."""
    written = {field.name: field for field in writer.fields}
    for field in reader.fields:
        source = next((written[name] for name in (field.name, *field.aliases) if name in written), None)
        if source is not None:
            yield field.type, source.type, f"field {field.name}"
        elif not field.has_default:
            raise _UnreadableError(f"field {field.name} is missing and has no default")
