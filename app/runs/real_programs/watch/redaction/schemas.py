"""Recognizes the JSON Schema of a parameter with a secret name. Only its values, such as `default`, are secret."""

from typing import Any

SCHEMA_MAPS = ("properties", "patternProperties", "$defs", "definitions", "schemas")
"""The keywords whose objects map names to schemas."""

_TYPES = ("string", "number", "integer", "boolean", "object", "array", "null")
_SUBSCHEMAS = ("anyOf", "oneOf", "allOf", "not", "items", "prefixItems", "additionalProperties", "propertyNames")
_DESCRIPTIONS = (
    *("type", "title", "description", "format", "pattern", "required", "$ref", "$comment", "x-mcp-header"),
    *("minLength", "maxLength", "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"),
    *("minItems", "maxItems", "uniqueItems", "minProperties", "maxProperties", "contentEncoding", "contentMediaType"),
    *("nullable", "deprecated", "readOnly", "writeOnly"),
)


def is_schema(value: Any) -> bool:
    """Return whether a member of one of the `SCHEMA_MAPS` is a schema, and not data that has the same place."""
    if not isinstance(value, dict):
        return False
    if "type" not in value:
        return not value or any(name in value for name in (*_SUBSCHEMAS, *_DESCRIPTIONS, "enum", "properties"))
    types = value["type"] if isinstance(value["type"], list) else [value["type"]]
    return all(isinstance(one, str) and one.lower() in _TYPES for one in types)


def holds_value(keyword: str, value: Any) -> bool:
    """Return whether this member of a schema may hold a value of the parameter. Any unknown keyword may."""
    if keyword in SCHEMA_MAPS:
        return not (isinstance(value, dict) and all(map(is_schema, value.values())))
    if keyword in _SUBSCHEMAS:
        return not (isinstance(value, bool) or all(map(is_schema, value if isinstance(value, list) else [value])))
    parts = value if keyword in ("type", "required") and isinstance(value, list) else [value]
    return keyword not in _DESCRIPTIONS or any(isinstance(part, dict | list) for part in parts)
