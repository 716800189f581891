"""Compatibility verdicts agree with what fastavro can read, and invalid schemas are refused with their cause."""

import copy
import io
import json
import random

import fastavro
import pytest
from fastavro.read import SchemaResolutionError

from engine.base.errors import ParameterError
from scenarios.launch import launch
from scenarios.streams.protocol.avro import PRIMITIVES, SchemaError, parse_schema
from scenarios.streams.protocol.compatibility import incompatibility, read_problem
from scenarios.streams.protocol.schema_input import DEFAULT_SCHEMA, evolve, load_schema

VALUES = {"null": None, "boolean": True, "int": 1, "long": 2, "float": 1.5, "double": 2.5, "bytes": b"b", "string": "s"}


def record(*fields, name="R", **more):
    return {"type": "record", "name": name, "fields": list(fields), **more}


def field(name, kind, **more):
    return {"name": name, "type": kind, **more}


def enum(symbols, **more):
    return {"type": "enum", "name": "E", "symbols": list(symbols), **more}


def fastavro_can_read(reader, writer, values):
    reader, writer = fastavro.parse_schema(reader), fastavro.parse_schema(writer)
    for value in values:
        buffer = io.BytesIO()
        fastavro.schemaless_writer(buffer, writer, value)
        try:
            fastavro.schemaless_reader(io.BytesIO(buffer.getvalue()), writer, reader)
        except SchemaResolutionError:
            return False
    return True


def can_read(reader, writer):
    return not read_problem(json.dumps(reader), json.dumps(writer))


def examples(schema):
    """Return values of `schema` that together use every union branch and enum symbol."""
    if isinstance(schema, str):
        return [VALUES[schema]]
    if isinstance(schema, list):  # A tuple tells fastavro which branch to write.
        names = [branch if isinstance(branch, str) else branch.get("name", branch["type"]) for branch in schema]
        return [(name, value) for name, branch in zip(names, schema, strict=True) for value in examples(branch)]
    match schema["type"]:
        case "array":
            return [examples(schema["items"])]
        case "map":
            return [{str(key): value for key, value in enumerate(examples(schema["values"]))}]
        case "enum":
            return schema["symbols"]
        case "fixed":
            return [b"x" * schema["size"]]
    columns = {one["name"]: examples(one["type"]) for one in schema["fields"]}
    rows = max(map(len, columns.values()), default=1)
    return [{name: values[row % len(values)] for name, values in columns.items()} for row in range(rows)]


class RandomSchemas:
    """Creates random schemas, and random changes to them. Every named type gets a new name."""

    def __init__(self, seed):
        self.rng = random.Random(seed)
        self.count = 0

    def name(self):
        self.count += 1
        return f"n{self.count}"

    def type(self, depth):
        rng = self.rng
        match rng.choice(["array", "map", "union", "record", "enum", "fixed", "", "", ""]) if depth else "":
            case "array":
                return {"type": "array", "items": self.type(depth - 1)}
            case "map":
                return {"type": "map", "values": self.type(depth - 1)}
            case "union":
                return rng.sample(PRIMITIVES, rng.randint(1, 3)) + [self.record(depth - 1)] * rng.randint(0, 1)
            case "record":
                return self.record(depth - 1)
            case "enum":
                return enum("ABC", name=self.name())
            case "fixed":
                return {"type": "fixed", "name": self.name(), "size": 2}
        return rng.choice(PRIMITIVES)

    def record(self, depth):
        return record(*[field(self.name(), self.type(depth)) for _ in range(self.rng.randint(1, 3))], name=self.name())

    def changed(self, schema):
        """Return `schema`, which may be modified, with one change."""
        rng = self.rng
        if isinstance(schema, str):
            return rng.choice([*PRIMITIVES, list(dict.fromkeys(["null", schema]))])
        if isinstance(schema, list):
            if isinstance(schema[-1], dict) and rng.random() < 0.5:
                return [*schema[:-1], self.changed(schema[-1])]
            unused = [one for one in PRIMITIVES if one not in schema]
            return rng.choice([schema[0], schema[1:] or schema, [rng.choice(unused), *schema]])
        if "name" in schema and rng.random() < 0.1:
            return self.renamed(schema)
        match schema["type"]:
            case "array":
                return schema | {"items": self.changed(schema["items"])}
            case "map":
                return schema | {"values": self.changed(schema["values"])}
            case "enum":
                return schema | {"symbols": list(rng.choice(["AB", "ABCD", "CA"]))} | rng.choice([{}, {"default": "A"}])
            case "fixed":
                return schema | {"size": 3}
        self.change_fields(schema["fields"])
        return schema

    def renamed(self, named):
        return named | {"name": self.name()} | self.rng.choice([{}, {"aliases": [named["name"]]}])

    def change_fields(self, fields):
        rng = self.rng
        change = rng.choice(["add", "remove", "rename", "retype", "retype", "retype"]) if fields else "add"
        if change == "add":
            fields.append(field(self.name(), "int", **rng.choice([{}, {"default": 0}])))
            return
        chosen = fields.pop(rng.randrange(len(fields)))
        if change == "rename":
            fields.append(self.renamed(chosen))
        elif change == "retype":
            fields.append(field(chosen["name"], self.changed(chosen["type"])))


@pytest.mark.integration
@pytest.mark.parametrize("pairs", [200, pytest.param(3_000, marks=pytest.mark.slow)])
def test_verdicts_equal_fastavros_on_random_changes(pairs):
    schemas = RandomSchemas(pairs)
    outcomes = set()
    for _ in range(pairs):
        old = schemas.record(3)
        new = schemas.changed(copy.deepcopy(old))
        if schemas.rng.random() < 0.3:
            new = schemas.changed(new)
        backward, forward = fastavro_can_read(new, old, examples(old)), fastavro_can_read(old, new, examples(new))
        expected = {"backward": backward, "forward": forward, "full": backward and forward}
        assert {mode: not incompatibility(json.dumps(old), json.dumps(new), mode) for mode in expected} == expected
        outcomes.add((backward, forward))
    assert len(outcomes) == 4


def test_every_pair_of_primitives_gets_fastavros_verdict():
    for writer in PRIMITIVES:
        for reader in PRIMITIVES:
            assert can_read(reader, writer) == fastavro_can_read(reader, writer, [VALUES[writer]]), (reader, writer)


@pytest.mark.parametrize(("reader_type", "expected"), [("long", True), ("string", False)])
def test_recursive_types_and_namespaces_are_resolved(reader_type, expected):
    def linked_list(kind, namespace):
        return record(field("value", kind), field("next", ["null", "R"]), namespace=namespace)

    reader, writer = linked_list(reader_type, "com.new"), linked_list("int", "com.old")
    value = {"value": 1, "next": {"value": 2, "next": None}}
    assert can_read(reader, writer) == fastavro_can_read(reader, writer, [value]) == expected


@pytest.mark.parametrize(
    ("schema", "message"),
    [
        ('{"type": "record",\n "name" "R"}', "line 2, column 9 is not valid JSON"),
        (7, "the schema has the type 7"),
        ({"name": "R"}, 'the schema has no "type"'),
        ({"type": "array"}, 'has no "items"'),
        (record(field("a", "integer")), 'field a of record R has the unknown type "integer"'),
        (record(field("a", "int"), field("a", "long")), 'record R has the field "a" twice'),
        (record(field("a b", "int")), 'invalid name "a b"'),
        (record("a"), 'has the field "a"; a field is an object'),
        (record(field("a", "int", default="0")), 'has the default "0"; it must be a value of int'),
        (record(field("a", "int", aliases=[1])), "each must be a string"),
        (record(field("a", record())), 'defines the type "R" again'),
        (record(fields=3), 'has 3 as its "fields"; it must be an array'),
        (["int", ["long"]], "a union directly inside a union"),
        (["int", "int"], 'the union branch "int" twice'),
        (enum("AB", default="C"), 'has the default "C"'),
        ({"type": "fixed", "name": "F", "size": -1}, "a size is 0 or more"),
        ("[" * 102 + "]" * 102, "nested too deeply: the limit is 100"),
        ("[" * 30_000 + "]" * 30_000, "nested too deeply"),
        (" " * 100_001, "too long: the limit is 100,000"),
        ("1" * 5_000, "too many digits"),
    ],
    ids=lambda value: str(value)[:20],
)
def test_an_invalid_schema_is_refused(schema, message):
    with pytest.raises(SchemaError) as caught:
        parse_schema(schema if isinstance(schema, str) else json.dumps(schema))
    assert message in str(caught.value)


@pytest.mark.parametrize(
    ("change", "fields"),
    [
        ("remove amount", [field("action", "string")]),
        ("change amount long", [field("action", "string"), field("amount", "long")]),
        ("add x null null", [..., ..., field("x", "null", default=None)]),
        ('add x ["null","int"] null', [..., ..., field("x", ["null", "int"], default=None)]),
        ("add x string two words", [..., ..., field("x", "string", default="two words")]),
        (json.dumps(record(field("x", "int"))), [field("x", "int")]),
    ],
)
def test_a_change_gives_a_new_schema(change, fields):
    old = json.loads(DEFAULT_SCHEMA)["fields"]
    expected = [old[index] if one is ... else one for index, one in enumerate(fields)]
    assert json.loads(evolve(DEFAULT_SCHEMA, change))["fields"] == expected


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_schema_file_equals_the_inline_schema(tmp_path, encoding):
    path = tmp_path / "command.avsc"
    path.write_text(json.dumps(json.loads(DEFAULT_SCHEMA), indent=2), encoding=encoding, newline="\r\n")
    assert load_schema("schema", str(path)) == DEFAULT_SCHEMA
    assert launch("streams", {"schema": str(path)}, 1).params.file_parameters() == ("schema",)


def test_an_error_in_a_schema_file_names_the_file_and_the_line(tmp_path):
    path = tmp_path / "command.avsc"
    path.write_text('{\n  "type": "record",\n  oops\n}')
    with pytest.raises(ParameterError, match=r"^new_schema=.*command\.avsc: line 3, column 3 "):
        launch("streams", {"new_schema": str(path)}, 1)


def test_a_union_branch_with_the_same_full_name_is_preferred():
    branches = [
        record({"name": "order", "type": "string"}, name="Created", namespace="shop.order"),
        record({"name": "user", "type": "string"}, name="Created", namespace="shop.user"),
    ]
    writer = json.dumps(record({"name": "body", "type": branches}))
    assert read_problem(json.dumps(record({"name": "body", "type": branches[::-1]})), writer) == ""
    renamed = [branches[0], {**branches[1], "namespace": "crm", "aliases": ["shop.user.Created"]}]
    assert read_problem(json.dumps(record({"name": "body", "type": renamed})), writer) == ""
    assert "field order is missing" in read_problem(json.dumps(record({"name": "body", "type": branches[:1]})), writer)
