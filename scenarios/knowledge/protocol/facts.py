"""Facts, the statements that agents make about them, and the names that have a built-in meaning."""

from msgspec import Struct

from engine.declarations.display import Formatter
from engine.declarations.notes import AgentId

Fact = tuple[str, str, str]
"""A subject, a relation and an object."""

# Relations
SUBCLASS = "subclass"
TYPE = "type"
INVERSE = "inverse"
CAN = "can"
NEEDS = "needs"
DEPENDS_ON = "depends-on"

# Classes of relations, as in `part-of type transitive`
TRANSITIVE = "transitive"
FUNCTIONAL = "functional"

ALIASES = {
    "rdf:type": TYPE,
    "rdfs:subClassOf": SUBCLASS,
    "subClassOf": SUBCLASS,
    "owl:inverseOf": INVERSE,
    "inverseOf": INVERSE,
    "owl:TransitiveProperty": TRANSITIVE,
    "TransitiveProperty": TRANSITIVE,
    "owl:FunctionalProperty": FUNCTIONAL,
    "FunctionalProperty": FUNCTIONAL,
    "dependsOn": DEPENDS_ON,
}
"""Other spellings that commands accept."""


class Statement(Struct, frozen=True):
    """An agent's assertion or retraction of a fact. `version` counts the statements of its source, from 1."""

    source: AgentId
    version: int
    fact: Fact
    time: int  # µs on the source's clock, but later than every statement about this fact that the source has seen
    confidence: float = 1.0
    is_retraction: bool = False
    true_time: int = 0  # for the views, which clock skew must not affect

    def display_text(self, formatter: Formatter) -> str:
        return ("retract " if self.is_retraction else "") + fact_text(self.fact)


def fact_text(fact: Fact) -> str:
    """Return `fact` as three words. A term that contains a space is quoted."""
    return " ".join([f'"{term}"' if " " in term else term for term in fact])
