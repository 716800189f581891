"""No part of a value under a secret name survives, in seeded random documents and through every source."""

import json
import random
import re

import msgspec
import pytest
from opentelemetry.proto.common.v1.common_pb2 import AnyValue, ArrayValue, KeyValue, KeyValueList
from opentelemetry.proto.trace.v1.trace_pb2 import Span, Status

from app.runs.real_programs.watch.otlp.spans import SpanConverter
from app.runs.real_programs.watch.proxy.observer import Observer
from app.runs.real_programs.watch.redaction import Redactor
from app.runs.real_programs.watch.redis_streams.changes import ChangeTracker
from app.runs.real_programs.watch.redis_streams.reader import StreamSnapshot
from app.runs.real_programs.watch.redis_streams.workers import RedactedLogs
from tests.support.watching import tool_call

MARK = "7777"  # in every leaf of a secret value, and nowhere else
RANDOM_HASH = re.compile(
    r'"(?:fingerprint|work)":"[0-9a-f]{16}"|redacted-\w{6}'
)  # its key is random, so it can contain MARK
PUBLIC = "Oslo"
NAMES = ("credentials", "password", "apiKey", "X-Api-Key", "client_secret", "Authorization", "db.auth", "API Key")
AWKWARD = ('"', "'", "\\", "}", "]", "{", "[", ", ", ": ", "\n", " ", "é", '", "', "%22", "x")
PROSE = ("Error: ", 'He said "no. ', "It's [1] {of} ", "```json\n", "", "import os\nx = f(y)\n")
SEEDS = [*range(3), *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(3, 42))]


class Documents:
    """Makes random documents with one secret value and one public value."""

    def __init__(self, seed, awkward=AWKWARD):
        self.rng = random.Random(seed)
        self.awkward = awkward

    def noise(self):
        return "".join(self.rng.choices(self.awkward, k=self.rng.randrange(4)))

    def secret(self, depth=0):
        kind = self.rng.randrange(5 if depth < 3 else 2)
        if kind == 0:
            return f"{self.noise()}{MARK}{self.noise()}{MARK}{self.noise()}"
        if kind == 1:
            return self.rng.choice([int(MARK), float(f"0.{MARK}")])
        parts = [self.secret(depth + 1) for _ in range(self.rng.randint(1, 3))]
        members = {f"k{MARK}{number}": part for number, part in enumerate(parts)}
        return [parts, members, json.dumps(members)][kind - 2]

    def named_secret(self):
        name, value = self.rng.choice(NAMES), self.secret()
        identifier = name.replace(" ", "_")
        return self.rng.choice(
            [
                {name: value},
                {"a": 1, name: value, "z": [2]},
                [{"key": name, "value": {"stringValue": value}}],
                [{"value": value, "type": "x", "name": name}],
                [[identifier, value]],
                ["user", "bob", identifier, value],
            ]
        )

    def serialized(self, value):
        style = self.rng.randrange(5)
        if style == 0:
            return repr(value)
        if style == 1:  # as .NET writes it
            return json.dumps(value).replace("\\\\", "\\u005c").replace('\\"', "\\u0022")
        return json.dumps(value, indent=2 if style == 2 else None, ensure_ascii=style == 3)

    def document(self, *, may_cut=True):
        value = {"city": PUBLIC, "data": self.named_secret(), "town": PUBLIC}
        for _ in range(self.rng.randrange(5)):
            text = self.rng.choice(PROSE) + self.serialized(value) + self.rng.choice(PROSE)
            if may_cut and self.rng.random() < 0.3 and not self.has_value_first(text):
                text = text[: self.rng.randrange(len(text))]
            value = self.rng.choice([{"text": text}, [text], {"a": [{"b": text}], "c": 1}])
        return value

    def text(self):
        return self.serialized(self.document())

    def chunks(self):
        while self.has_value_first(text := self.text()):
            pass
        cuts = sorted(self.rng.choices(range(len(text)), k=8))
        return [text[start:end] for start, end in zip([0, *cuts], [*cuts, len(text)], strict=True)]

    @staticmethod
    def has_value_first(text):
        """Return whether a cut could separate a value from its name, after which nothing marks it as secret."""
        return "type" in text


def through_mcp(documents):
    observer = Observer(Redactor())
    messages = [
        ("client", tool_call(1, input=documents.document())),
        ("server", {"jsonrpc": "2.0", "id": 1, "result": {"content": [{"type": "text", "text": documents.text()}]}}),
        ("server", {"jsonrpc": "2.0", "id": 1, "error": {"code": 1, "message": documents.text()}}),
        ("server", {"jsonrpc": "2.0", "id": 1, "error": documents.document()}),
    ]
    return [observer.line(side, json.dumps(message).encode())[0].message for side, message in messages]


def through_mcp_progress(documents):
    observer = Observer(Redactor())
    progress = [{"progressToken": 1, "message": chunk} for chunk in documents.chunks()]
    return [observer.message("server", {"method": "notifications/progress", "params": one}).message for one in progress]


def through_printed_lines(documents):
    observer = Observer(Redactor())
    while documents.has_value_first(text := documents.text()):
        pass
    lines = text.splitlines()
    stray = [observer.line("server", line.encode())[0].message for line in lines]
    return [stray, RedactedLogs({"w1": lines}, Redactor())["w1"]]


def through_a2a(documents):
    observer = Observer(Redactor())
    body = {"message": {"messageId": "m", "parts": [{"text": documents.text()}, {"data": documents.document()}]}}
    request = observer.http_request("POST", "/message:stream", (), body, "")
    observed = [request, observer.http_response(500, (), documents.text(), request)]
    for chunks in zip(documents.chunks(), documents.chunks(), strict=True):
        for artifact, chunk in zip("ab", chunks, strict=True):
            event = {"artifactUpdate": {"artifact": {"artifactId": artifact, "parts": [{"text": chunk}]}}}
            observed.append(observer.message("server", event, "", request, streamed=True))
    return [one.message for one in observed]


def any_value(value):
    if isinstance(value, dict):
        pairs = [KeyValue(key=key, value=any_value(one)) for key, one in value.items()]
        return AnyValue(kvlist_value=KeyValueList(values=pairs))
    if isinstance(value, list):
        return AnyValue(array_value=ArrayValue(values=map(any_value, value)))
    return AnyValue(**{{str: "string_value", int: "int_value", float: "double_value"}[type(value)]: value})


def through_otlp(documents):
    attributes = {"input.value": documents.text(), "tree": documents.document(), "credentials": documents.secret()}
    span = Span(
        trace_id=bytes(16),
        span_id=bytes(8),
        name=documents.text(),
        attributes=any_value(attributes).kvlist_value.values,
        status=Status(code=Status.STATUS_CODE_ERROR, message=documents.text()),
    )
    return SpanConverter(Redactor()).convert("shop", span)


def through_redis(documents):
    fields = {b"password": json.dumps(documents.secret()).encode(), b"body": documents.text().encode()}
    commands = ChangeTracker(Redactor()).commands({b"q": StreamSnapshot(1, (1, 0), {}, {(1, 0): fields})})
    return list(map(str, commands))


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(
    "source", [through_mcp, through_mcp_progress, through_printed_lines, through_a2a, through_otlp, through_redis]
)
def test_no_source_records_a_part_of_a_secret(source, seed):
    for case in range(8):
        recorded = msgspec.json.encode(source(Documents(f"{seed}/{case}"))).decode()
        assert MARK not in RANDOM_HASH.sub("", recorded), case


@pytest.mark.parametrize("seed", SEEDS)
def test_json_in_strings_is_redacted_like_the_same_data_outside_them(seed):
    awkward = [one for one in AWKWARD if one != "'"]  # after one, a final backslash makes the next name go too
    for case in range(30):
        documents = Documents(f"{seed}/{case}", awkward)
        value = {"data": documents.named_secret(), "city": PUBLIC}
        depth, text = documents.rng.randint(1, 4), value
        for _ in range(depth):
            text = json.dumps(text, indent=documents.rng.choice([None, 1]))
        shown = Redactor().text(text, limit=100_000)
        for _ in range(depth):
            shown = json.loads(shown)
        assert shown == Redactor().json(value), case
