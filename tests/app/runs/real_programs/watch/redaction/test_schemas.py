"""The schema of a secret parameter keeps its type and description, and loses its values."""

import json

import pytest

from app.runs.real_programs.watch.redaction import REDACTED, Redactor


def schema(value, values):
    text = {"type": "string", "description": 'From "log_in"', "minLength": 8}
    login = {"type": "object", "properties": {"default": text | {"default": value}}, "additionalProperties": False}
    properties = {
        "session_id": text,
        "password": text | {"default": value, "examples": values, "x-sample": value},
        "token": {"anyOf": [{"type": "string", "enum": values}, {"type": "null"}], "default": None},
        "auth": {"$ref": "#/$defs/Credentials"},
        "city": {"type": "string", "default": "Oslo"},
    }
    return {"$defs": {"Credentials": login}, "properties": properties, "required": ["password", "city"]}


def test_only_the_values_of_a_secret_parameter_are_removed():
    given, expected = schema("swordfish", ["marlin"]), schema(REDACTED, REDACTED)
    assert Redactor().json(given) == expected
    for indent in (None, 1):
        assert Redactor().text(json.dumps(given, indent=indent)) == json.dumps(expected, indent=indent)


@pytest.mark.parametrize(
    "value",
    [
        {"password": {"type": "string", "description": "swordfish"}},
        {"properties": {"password": "swordfish"}},
        {"properties": {"password": {"type": "string", "value": "swordfish"}}},
        {"properties": {"password": {"type": "title", "title": "swordfish"}}},
        {"properties": {"password": {"title": [{"text": "swordfish"}]}}},
        {"properties": {"secrets": {"items": ["swordfish"]}}},
    ],
)
def test_data_that_resembles_a_schema_is_removed(value):
    assert "swordfish" not in str(Redactor().json(value)) + Redactor().text(json.dumps(value))
