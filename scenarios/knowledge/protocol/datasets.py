"""The facts that a run starts with, and those that it generates.

- `workshop` has skills, tasks, parts and one contradiction, divided among the first six agents.
- `chain` has `c1 subclass c2` up to `c10`, and `x type c1`, all stated by `a1`.
- `empty` has no facts.
- The triples of a Turtle file are stated by `a1`.

The closure of `chain` has 45 subclass facts and 10 types. It takes 4 rounds if the rule joins two known facts, and 8
with `joins=stated`. Without the middle link, as in `--experiment inference`, 20 and 5 remain: 9 stated facts and 16
inferred ones.
"""

import re
from contextlib import suppress
from functools import lru_cache

from engine.base.commands.selection import suggest
from engine.base.errors import FileError, ParameterError, abbreviate
from engine.base.install import missing_package
from engine.base.streams import Stream
from scenarios.inputs.text import MEGABYTE, FileType, read_text, user_path
from scenarios.knowledge.protocol.facts import SUBCLASS, TYPE, Fact
from scenarios.knowledge.protocol.reasoner import Reasoner, TooManyFactsError

BUILT_IN = ("workshop", "chain", "empty")
TURTLE_FILE = FileType("dataset", 2 * MEGABYTE)
MAX_FACTS = 20_000  # stated and inferred, in one agent
MAX_COPIES = 1_000_000  # the same, in all agents together
CHAIN_CLASSES = 10

# What a1, a2 and so on know at the start. `self` is the agent's own name.
_WORKSHOP = (
    "weld subclass join, glue subclass join, saw subclass cut, at type functional",
    "self can weld, bike at bay-1",
    "self can saw, depends-on type transitive",
    "frame needs join, tubes needs cut, frame depends-on tubes",
    "bike depends-on frame, bike at store",
    "bike type cycle, cycle subclass vehicle, wheel part-of bike, part-of inverse has-part",
)
_GENERATED = (
    "self can glue",
    "self can rivet",
    "rivet subclass join",
    "trailer type cycle",
    "trailer depends-on frame",
    "vehicle subclass product",
    "bell part-of bike",
    "bike at bay-2",
    "bike at store",
)
_GENERATED_CONFIDENCES = (0.6, 0.8, 1.0)


def initial_facts(dataset: str, agents: int) -> dict[int, list[Fact]]:
    """Return the facts that each agent states at the start, by its id. Raises ParameterError."""
    if dataset == "empty":
        return {}
    if dataset == "chain":
        links = [(f"c{number}", SUBCLASS, f"c{number + 1}") for number in range(1, CHAIN_CLASSES)]
        return {0: [*links, ("x", TYPE, "c1")]}
    if dataset == "workshop":
        shares: dict[int, list[Fact]] = {}
        for index, share in enumerate(_WORKSHOP):
            agent = index % agents
            shares.setdefault(agent, []).extend([_fact(text, f"a{agent + 1}") for text in share.split(", ")])
        return shares
    return {0: list(_read_file(dataset, agents))}


def dataset_excerpt(path: str) -> str | None:
    """Return only the triples of the Turtle file at `path`, or None if they cannot be read back. Raises FileError."""
    from scenarios.knowledge.protocol.turtle import turtle_excerpt

    label = f"dataset={path}"
    text = read_text(path, TURTLE_FILE, label)
    excerpt = turtle_excerpt(text, label)
    with suppress(FileError, UnicodeEncodeError):
        if len(excerpt.encode()) <= TURTLE_FILE.max_bytes and _parse(excerpt, label) == _parse(text, label):
            return excerpt
    return None


def random_fact(rng: Stream, agent_name: str) -> tuple[Fact, float]:
    """Return a fact about the workshop and a confidence. There are few such facts, so the graph stays bounded."""
    return _fact(rng.choice(_GENERATED), agent_name), rng.choice(_GENERATED_CONFIDENCES)


def _fact(text: str, agent_name: str) -> Fact:
    subject, relation, obj = text.split()
    return agent_name if subject == "self" else subject, relation, obj


def _read_file(path: str, agents: int) -> tuple[Fact, ...]:
    if re.fullmatch(r"[\w-]{0,40}", path) and not user_path(path).is_file():
        hint = suggest(path.lower(), BUILT_IN) or f"; name a Turtle file, or one of {', '.join(BUILT_IN)}"
        raise ParameterError(f"there is no dataset {abbreviate(path)!r}{hint}")
    label = f"dataset={path}"
    try:
        facts, size = _parse(read_text(path, TURTLE_FILE, label), label)
    except FileError as error:
        raise ParameterError(str(error)) from None
    if size * agents > MAX_COPIES:
        raise ParameterError(
            f"{label} is too large for {agents:,} agents: it has {size:,} facts with its inferences, and all agents "
            f"together may hold {MAX_COPIES:,}; set agents={MAX_COPIES // size} or fewer"
        )
    return facts


@lru_cache(maxsize=4)
def _parse(text: str, label: str) -> tuple[tuple[Fact, ...], int]:
    """Return the facts of a Turtle text, and their number with all inferences. Raises FileError."""
    try:
        from scenarios.knowledge.protocol.turtle import parse_turtle
    except ImportError:
        raise FileError(missing_package(label, "rdflib", "rdf")) from None
    facts = parse_turtle(text, label)
    if not facts:
        raise FileError(f"{label} has no triples; to start without facts, set dataset=empty")
    graph = Reasoner(max_facts=MAX_FACTS)
    try:
        graph.update(facts)
    except TooManyFactsError:
        raise FileError(
            f"{label} is too large: the limit for a dataset is {MAX_FACTS:,} facts, including the inferred ones"
        ) from None
    return facts, len(graph.proofs)
