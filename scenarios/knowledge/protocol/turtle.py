"""Reads the facts of a Turtle file with rdflib, which is an optional dependency. Import this module on demand."""

import json
import logging
import re
import warnings
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Self

from rdflib import OWL, RDF, RDFS, BNode, Graph, Literal, URIRef
from rdflib.plugins.parsers.notation3 import BadSyntax, RDFSink, SinkParser
from rdflib.term import Node

from engine.base.errors import FileError
from engine.base.printable import clean
from scenarios.knowledge.protocol.facts import (
    ALIASES,
    DEPENDS_ON,
    FUNCTIONAL,
    INVERSE,
    SUBCLASS,
    TRANSITIVE,
    TYPE,
    Fact,
)
from scenarios.knowledge.protocol.questions import is_variable

MAX_TRIPLES = 10_000
BASE_IRI = "file:///dataset/"  # fixed, so that relative IRIs do not depend on where the file is

_VOCABULARY: dict[Node, str] = {
    RDF.type: TYPE,
    RDFS.subClassOf: SUBCLASS,
    OWL.inverseOf: INVERSE,
    OWL.TransitiveProperty: TRANSITIVE,
    OWL.FunctionalProperty: FUNCTIONAL,
}
_RESERVED = {*_VOCABULARY.values(), *ALIASES}
_SYNTAX_REASON = re.compile(r"Bad syntax \((.*?)\) at \^", re.DOTALL)
_NUMBER = re.compile(r"[-+]?[0-9.]+(?:[eE][-+]?[0-9]+)?")

_Triple = tuple[Node, Node, Node]


class _TripleList(Graph):
    """Collects triples in the order of the file. A real graph's order, like its blank nodes, differs between runs."""

    def __init__(self, label: str) -> None:
        super().__init__()
        self.label = label
        self.in_order: dict[_Triple, None] = {}

    def add(self, triple: _Triple) -> Self:
        self.in_order[triple] = None
        if len(self.in_order) > MAX_TRIPLES:
            raise FileError(f"{self.label} is too large: the limit for a dataset is {MAX_TRIPLES:,} triples")
        return self


def parse_turtle(text: str, label: str) -> tuple[Fact, ...]:
    """Return the facts in `text`, sorted. Raises FileError, with the line, if it is not valid Turtle."""
    triples = _read_triples(text, label)
    names = _names(_nodes_of(triples))
    return tuple(sorted({(names[subject], names[relation], names[obj]) for subject, relation, obj in triples}))


def turtle_excerpt(text: str, label: str) -> str:
    """Return a Turtle text that has only the triples of `text`. Raises FileError."""
    triples = _read_triples(text, label)
    terms = {node: _format_term(node, number) for number, node in enumerate(_nodes_of(triples))}
    return "".join([f"{terms[subject]} {terms[relation]} {terms[obj]} .\n" for subject, relation, obj in triples])


def _format_term(node: Node, number: int) -> str:
    if isinstance(node, BNode):
        return f"_:b{number}"
    if not isinstance(node, Literal):
        return f"<{node}>"
    suffix = f"@{node.language}" if node.language else f"^^<{node.datatype}>" if node.datatype else ""
    return json.dumps(str(node), ensure_ascii=False) + suffix


def _nodes_of(triples: list[_Triple]) -> list[Node]:
    return list(dict.fromkeys([node for triple in triples for node in triple]))


def _read_triples(text: str, label: str) -> list[_Triple]:
    """Return the triples in the order of the file.

    The parser gets only the text. It opens no IRI, and `owl:imports` is a fact like any other.
    """
    triples = _TripleList(label)
    parser = SinkParser(RDFSink(triples), baseURI=BASE_IRI, turtle=True)
    try:
        with _silenced():
            parser.loadBuf(text + "\n")
    except FileError, MemoryError:
        raise
    except Exception as error:  # on truncated input, the parser also raises IndexError, AssertionError and others
        line = text.rstrip().count("\n", 0, parser.startOfLine) + 1
        raise FileError(f"{label}, line {line} is not valid Turtle: {_reason(error)}") from None
    return list(triples.in_order)


@contextmanager
def _silenced() -> Iterator[None]:
    """Hide rdflib's complaints about the values of literals. Only their text is used."""
    logger = logging.getLogger("rdflib.term")
    was_disabled, logger.disabled = logger.disabled, True
    try:
        with warnings.catch_warnings(action="ignore"):
            yield
    finally:
        logger.disabled = was_disabled


def _reason(error: Exception) -> str:
    if isinstance(error, RecursionError):
        return "its brackets are nested too deeply"
    if isinstance(error, BadSyntax) and (found := _SYNTAX_REASON.search(str(error))):
        return clean(found[1])[:100]
    return "a statement is malformed or incomplete; check its quotes, brackets and final full stop"


def _names(nodes: list[Node]) -> dict[Node, str]:
    """Return a name for each node: a short one, or the whole IRI or literal if the short one is ambiguous."""
    blanks = [node for node in nodes if isinstance(node, BNode)]
    names: dict[Node, str] = {node: f"_:b{number}" for number, node in enumerate(blanks, 1)}
    names |= _VOCABULARY
    short = {node: _short_name(node) for node in nodes if node not in names}
    uses = Counter(short.values())
    for node, name in short.items():
        is_usable = name and uses[name] == 1 and name not in _RESERVED and not is_variable(name)
        names[node] = name if is_usable else _full_name(node)
    return names


def _short_name(node: Node) -> str:
    """Return the last segment of an IRI, a number as it is, or another literal in single quotes."""
    text = clean(str(node))
    if isinstance(node, URIRef):
        name = re.split(r"[#/:]", text)[-1]
        return DEPENDS_ON if ALIASES.get(name) == DEPENDS_ON else name
    return text if isinstance(node, Literal) and node.datatype and _NUMBER.fullmatch(text) else f"'{text}'"


def _full_name(node: Node) -> str:
    if not isinstance(node, Literal):
        return clean(str(node))
    suffix = f"@{node.language}" if node.language else f"^^{node.datatype}" if node.datatype else ""
    return clean(f"'{node}'{suffix}")
