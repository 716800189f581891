"""A forward-chaining reasoner that keeps its inferences up to date as stated facts come and go.

The rules have these names in OWL 2 RL:

    subclass     scm-sco              A subclass B, B subclass C          → A subclass C
    type         cax-sco              x type A, A subclass B              → x type B
    transitive   prp-trp              R type transitive, x R y, y R z     → x R z
    inverse      prp-inv1, prp-inv2   R inverse Q or Q inverse R, x R y   → y Q x
    capability   (not in OWL)         x can A, A subclass B               → x can B

Reflexive facts, such as `A subclass A` in a cycle, are not inferred.
"""

import sys
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from scenarios.knowledge.protocol.facts import CAN, INVERSE, SUBCLASS, TRANSITIVE, TYPE, Fact

_INHERITING_RULES = {TYPE: "type", CAN: "capability"}  # by the relation whose object is generalized
_CHAINING_RULES = ("subclass", "transitive")
_NOTHING: Mapping[str, None] = {}

_Index = dict[str, dict[str, dict[str, None]]]  # by relation and by one end; dicts keep their order, unlike sets


class Proof(NamedTuple):
    """The rule that inferred a fact, and the facts that it was applied to."""

    rule: str
    premises: tuple[Fact, ...]


class Change(NamedTuple):
    """The effect of an update on the inferred facts, and the number of rounds in which it inferred any."""

    inferred: list[Fact]
    withdrawn: list[Fact]
    rounds: int


class TooManyFactsError(Exception):
    """The graph has outgrown its `max_facts`."""


class Reasoner:
    """A graph of stated facts and of all that follows from them.

    With `is_linear`, a chain grows by one link per round, because the second premise must not be a chain itself.
    Otherwise its length doubles in each round. Both give the same facts.
    """

    def __init__(self, *, is_linear: bool = False, max_facts: int = sys.maxsize) -> None:
        self.proofs: dict[Fact, Proof | None] = {}  # None if stated; every fact comes after its premises
        self._is_linear = is_linear
        self._max_facts = max_facts
        self._dependents: dict[Fact, dict[Fact, None]] = {}  # the facts whose proofs use each fact
        self._objects: _Index = {}
        self._subjects: _Index = {}

    def objects(self, subject: str, relation: str) -> Mapping[str, None]:
        """Return every x with the fact `subject relation x`, as the keys of a mapping."""
        index = self._objects.get(relation)
        return index.get(subject, _NOTHING) if index else _NOTHING

    def subjects(self, relation: str, obj: str) -> Mapping[str, None]:
        """Return every x with the fact `x relation obj`, as the keys of a mapping."""
        index = self._subjects.get(relation)
        return index.get(obj, _NOTHING) if index else _NOTHING

    def facts_with(self, relation: str) -> list[Fact]:
        """Return the facts that have this `relation`."""
        index = self._objects.get(relation, {})
        return [(subject, relation, obj) for subject, objects in index.items() for obj in objects]

    def is_stated(self, fact: Fact) -> bool:
        """Return whether `fact` is in the graph as a stated fact."""
        return fact in self.proofs and self.proofs[fact] is None

    def update(self, stated: Iterable[Fact], unstated: Iterable[Fact] = ()) -> Change:
        """Add the facts `stated`, remove those `unstated`, and update the inferences. Raises TooManyFactsError.

        Removal works as in DRed (Gupta et al. 1993): delete every fact whose proof used a removed one, and then restore
        those that have another proof. Counting proofs would not do, because facts in a cycle prove each other.
        """
        new: dict[Fact, Proof | None] = {}
        for fact in stated:
            if fact in self.proofs:
                self._unlink(fact)
                self.proofs[fact] = None
            else:
                new[fact] = None
        deleted = self.delete_with_dependents([fact for fact in unstated if self.is_stated(fact)])
        for fact in deleted:
            if fact not in new and (proof := self.find_proof(fact)):
                new[fact] = proof
        inferred, rounds = self._saturate(new)
        withdrawn = [fact for fact, proof in deleted.items() if proof and fact not in self.proofs]
        return Change([fact for fact in inferred if fact not in deleted], withdrawn, rounds)

    # Forward chaining

    def _saturate(self, new: dict[Fact, Proof | None]) -> tuple[list[Fact], int]:
        """Insert `new`, and apply the rules until nothing follows. Return the inferred facts and the rounds.

        The evaluation is semi-naive: each round tries only inferences with a premise from the round before.
        """
        inferred: list[Fact] = []
        rounds = 0
        while new:
            for fact, proof in new.items():
                self._insert(fact, proof)
            premises, new = new, {}
            for premise in premises:
                for fact, proof in self._consequences(premise):
                    if fact[0] != fact[2] and fact not in self.proofs:
                        new.setdefault(fact, proof)
                if len(self.proofs) + len(new) > self._max_facts:
                    raise TooManyFactsError
            inferred += new
            rounds += bool(new)
        return inferred, rounds

    def _consequences(self, fact: Fact) -> Iterator[tuple[Fact, Proof]]:
        """Yield the facts that follow in one step with `fact` as a premise."""
        subject, relation, obj = fact
        if self._is_transitive(relation):
            yield from self._chains_through(fact)
        for other, declaration in self._inverses(relation):
            yield (obj, other, subject), Proof("inverse", (fact, declaration))
        if relation in _INHERITING_RULES:
            for general in self.objects(obj, SUBCLASS):
                yield (subject, relation, general), Proof(_INHERITING_RULES[relation], (fact, (obj, SUBCLASS, general)))
        if relation == SUBCLASS:
            for inherited, rule in _INHERITING_RULES.items():
                for member in self.subjects(inherited, subject):
                    yield (member, inherited, obj), Proof(rule, ((member, inherited, subject), fact))
        elif relation == INVERSE:
            for one, other in ((subject, obj), (obj, subject)):
                for known in self.facts_with(one):
                    yield (known[2], other, known[0]), Proof("inverse", (known, fact))
        elif relation == TYPE and obj == TRANSITIVE:
            for known in self.facts_with(subject):
                yield from self._chains_through(known)

    def _chains_through(self, fact: Fact) -> Iterator[tuple[Fact, Proof]]:
        """Yield the new facts that join `fact` to one before or after it. Its relation is transitive."""
        subject, relation, obj = fact
        known = self.objects(subject, relation)
        for end in self.objects(obj, relation):
            if end not in known and self._may_extend((obj, relation, end)):
                yield (subject, relation, end), _chain_proof(fact, (obj, relation, end))
        if self._may_extend(fact):
            known = self.subjects(relation, obj)
            for start in self.subjects(relation, subject):
                if start not in known:
                    yield (start, relation, obj), _chain_proof((start, relation, subject), fact)

    def _may_extend(self, link: Fact) -> bool:
        """Return whether `link` may be the second premise of a chain."""
        proof = self.proofs[link] if self._is_linear else None
        return proof is None or proof.rule not in _CHAINING_RULES

    def _is_transitive(self, relation: str) -> bool:
        return relation == SUBCLASS or (relation, TYPE, TRANSITIVE) in self.proofs

    def _inverses(self, relation: str) -> Iterator[tuple[str, Fact]]:
        """Yield each inverse of `relation`, with the fact that declares it."""
        for other in self.objects(relation, INVERSE):
            yield other, (relation, INVERSE, other)
        for other in self.subjects(INVERSE, relation):
            yield other, (other, INVERSE, relation)

    # Retraction

    def delete_with_dependents(self, facts: list[Fact]) -> dict[Fact, Proof | None]:
        """Delete `facts` and every fact whose proof rests on one. Return them all with their former proofs."""
        deleted = {}
        unvisited = list(facts)
        while unvisited:
            fact = unvisited.pop()
            if fact in self.proofs:
                unvisited += self._dependents.pop(fact, ())
                deleted[fact] = self.remove(fact)
        return deleted

    def find_proof(self, fact: Fact) -> Proof | None:
        """Return a proof of `fact` in one step from the facts in the graph, or None."""
        subject, relation, obj = fact
        if subject == obj:
            return None
        is_transitive = self._is_transitive(relation)
        for middle in self.objects(subject, relation):
            first = subject, relation, middle
            if is_transitive and (middle, relation, obj) in self.proofs:
                return _chain_proof(first, (middle, relation, obj))
            if relation in _INHERITING_RULES and (middle, SUBCLASS, obj) in self.proofs:
                return Proof(_INHERITING_RULES[relation], (first, (middle, SUBCLASS, obj)))
        for other, declaration in self._inverses(relation):
            if (obj, other, subject) in self.proofs:
                return Proof("inverse", ((obj, other, subject), declaration))
        return None

    # Storage

    def _insert(self, fact: Fact, proof: Proof | None) -> None:
        subject, relation, obj = fact
        self.proofs[fact] = proof
        self._objects.setdefault(relation, {}).setdefault(subject, {})[obj] = None
        self._subjects.setdefault(relation, {}).setdefault(obj, {})[subject] = None
        for premise in proof.premises if proof else ():
            self._dependents.setdefault(premise, {})[fact] = None

    def remove(self, fact: Fact) -> Proof | None:
        """Remove `fact` alone, and return its proof."""
        subject, relation, obj = fact
        self._unlink(fact)
        del self._objects[relation][subject][obj]
        del self._subjects[relation][obj][subject]
        return self.proofs.pop(fact)

    def _unlink(self, fact: Fact) -> None:
        """Remove `fact` from the dependents of its premises."""
        proof = self.proofs[fact]
        for premise in proof.premises if proof else ():
            self._dependents.get(premise, {}).pop(fact, None)


def _chain_proof(first: Fact, second: Fact) -> Proof:
    relation = first[1]
    if relation == SUBCLASS:
        return Proof("subclass", (first, second))
    return Proof("transitive", (first, second, (relation, TYPE, TRANSITIVE)))
