"""Reads the schemas that users give: as JSON, in a file, or as a change to the current schema."""

import json
from typing import Any

from engine.base.errors import FileError, ParameterError, abbreviate
from scenarios.inputs.text import FileType, read_text
from scenarios.streams.protocol.avro import MAX_SCHEMA_CHARS, SchemaError, decode_json, parse_schema

SCHEMA_FILE = FileType("schema", MAX_SCHEMA_CHARS)
DEFAULT_SCHEMA = json.dumps(
    {
        "type": "record",
        "name": "Command",
        "fields": [{"name": "action", "type": "string"}, {"name": "amount", "type": "int"}],
    },
    sort_keys=True,
    separators=(",", ":"),
)
CHANGE_SYNTAX = "add FIELD TYPE [DEFAULT], remove FIELD or change FIELD TYPE"
_JSON_STARTS = ("{", "[", '"')


def is_file_name(value: str) -> bool:
    """Return whether the value of a schema parameter names a file, rather than being JSON or empty."""
    return bool(value) and not value.startswith(_JSON_STARTS)


def load_schema(parameter: str, value: str) -> str:
    """Return the schema that `parameter` holds or names, as normalized JSON. Raises ParameterError."""
    label = f"{parameter}={value}" if is_file_name(value) else parameter
    try:
        return _normalize(read_text(value, SCHEMA_FILE, label) if is_file_name(value) else value)
    except FileError as error:
        raise ParameterError(str(error)) from None
    except SchemaError as error:
        raise ParameterError(f"{label}: {error}") from None


def evolve(current: str, change: str) -> str:
    """Return the schema that `change` describes: JSON, or one of `CHANGE_SYNTAX` applied to the schema `current`.

    Raises SchemaError if the change or the resulting schema is invalid.
    """
    if change.startswith(_JSON_STARTS):
        return _normalize(change)
    schema = json.loads(current)
    if not isinstance(schema, dict) or schema["type"] != "record":
        raise SchemaError("the current schema is not a record, so it has no fields; give the new schema as JSON")
    fields = schema["fields"]
    match change.split(maxsplit=3):
        case ["add", name, type_name]:
            fields.append({"name": name, "type": _type(type_name)})
        case ["add", name, type_name, default]:
            fields.append({"name": name, "type": _type(type_name), "default": _json_or_word(default)})
        case ["remove", name]:
            fields.remove(_find_field(fields, name))
        case ["change", name, type_name]:
            _find_field(fields, name)["type"] = _type(type_name)
        case _:
            raise SchemaError(
                f"{abbreviate(change)!r} is not a schema or a change; write {CHANGE_SYNTAX}, or a schema as JSON. "
                "For a file, set the parameter new_schema"
            )
    return _normalize(json.dumps(schema))


def _normalize(text: str) -> str:
    """Validate a schema, and return it in a form that does not depend on white space or the order of attributes."""
    normalized = json.dumps(decode_json(text), sort_keys=True, separators=(",", ":"))
    parse_schema(normalized)
    return normalized


def _find_field(fields: list[dict[str, Any]], name: str) -> dict[str, Any]:
    for field in fields:
        if field["name"] == name:
            return field
    known = ", ".join([field["name"] for field in fields]) or "none"
    raise SchemaError(f"the schema has no field {abbreviate(name)!r}; its fields are {abbreviate(known)}")


def _type(text: str) -> Any:
    """Return the type in `text`: a name such as `long`, or JSON such as `["null","long"]`."""
    return decode_json(text) if text.startswith(_JSON_STARTS) else text


def _json_or_word(text: str) -> Any:
    """Return the JSON value in `text`, or `text` itself if it is a bare word."""
    try:
        return decode_json(text)
    except SchemaError:
        if text.startswith(_JSON_STARTS):
            raise
        return text
