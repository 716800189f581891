"""Decides which stated facts an agent accepts. The result depends only on the statements, not on their order.

Any agent can retract a stated fact, which cancels all assertions of it so far. Inferences that have no other proof are
withdrawn.

After `R type functional`, a subject has only one object for `R`. The statement with the greatest weight, `trust` ×
confidence, wins, and the later one wins a tie. The others return if the winner is retracted. OWL instead concludes that
the two objects are the same thing (prp-fp). Here, different names are different things.
"""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from scenarios.knowledge.protocol.facts import FUNCTIONAL, TYPE, Fact, Statement


class Verdicts(NamedTuple):
    """The facts that new statements affect, by whether they are now accepted."""

    accepted: list[Fact]
    rejected: list[Fact]


def trust_in(source: int, trust: Sequence[float]) -> float:
    """Return the trust in the agent `source`. The last value of `trust` applies to all later agents."""
    return trust[min(source, len(trust) - 1)]


class Beliefs:
    """The facts that are asserted and not retracted, and the outcome of each contradiction among them.

    A retraction cancels every assertion of its fact that is not later. Two facts contradict each other if they give a
    subject different objects for a functional relation. The one with the greater weight wins.
    """

    def __init__(self, trust: Sequence[float]) -> None:
        self.trust = trust
        self.claims: dict[Fact, Statement] = {}  # the strongest assertion of each fact that is not retracted
        self.overruled: dict[Fact, Fact] = {}  # the winner, for each claim that has lost a contradiction
        self.by_relation: dict[str, dict[str, dict[Fact, None]]] = {}  # the claims, by relation and subject
        self._assertions: dict[Fact, dict[int, Statement]] = {}  # by fact and source
        self._retracted_at: dict[Fact, int] = {}

    def weight(self, statement: Statement) -> float:
        """Return the trust in the source of `statement` times its confidence, rounded so that equal products tie."""
        return round(trust_in(statement.source, self.trust) * statement.confidence, 12)

    def rank(self, statement: Statement) -> tuple[float, int, int, int]:
        """Return the sort key of a statement. Of two with equal weight, the later one is stronger."""
        return self.weight(statement), statement.time, -statement.source, statement.version

    def last_stated(self, fact: Fact) -> int:
        """Return the time in µs of the latest statement about `fact`, or -1 if there is none."""
        times = [statement.time for statement in self._assertions.get(fact, {}).values()]
        return max([self._retracted_at.get(fact, -1), *times])

    def revise(self, statements: Iterable[Statement]) -> Verdicts:
        """Take new `statements` into account."""
        verdicts = Verdicts([], [])
        contested: dict[tuple[str, str], None] = {}  # subjects and relations whose claims are judged together
        for fact in self._record(statements):
            subject, relation, obj = fact
            is_claimed = self._update_claim(fact)
            if not is_claimed:
                verdicts.rejected.append(fact)
            if self._is_functional(relation):
                contested[subject, relation] = None
            elif is_claimed:
                verdicts.accepted.append(fact)
            if (relation, obj) == (TYPE, FUNCTIONAL):
                contested |= {(other, subject): None for other in self.by_relation.get(subject, ())}
        for subject, relation in contested:
            self._judge(subject, relation, verdicts)
        return Verdicts([fact for fact in verdicts.accepted if fact not in self.overruled], verdicts.rejected)

    def _record(self, statements: Iterable[Statement]) -> dict[Fact, None]:
        """Store `statements`, and return the facts that they are about."""
        facts: dict[Fact, None] = {}
        for statement in statements:
            fact = statement.fact
            facts[fact] = None
            if statement.is_retraction:
                self._retracted_at[fact] = max(statement.time, self._retracted_at.get(fact, -1))
            else:
                self._assertions.setdefault(fact, {})[statement.source] = statement
        return facts

    def _update_claim(self, fact: Fact) -> bool:
        """Find the strongest assertion of `fact` that is not retracted. Return whether there is one."""
        subject, relation, _ = fact
        retracted_at = self._retracted_at.get(fact, -1)
        valid = [statement for statement in self._assertions.get(fact, {}).values() if statement.time > retracted_at]
        if valid:
            self.claims[fact] = max(valid, key=self.rank) if len(valid) > 1 else valid[0]
            self.by_relation.setdefault(relation, {}).setdefault(subject, {})[fact] = None
        elif self.claims.pop(fact, None):
            del self.by_relation[relation][subject][fact]
            self.overruled.pop(fact, None)
        return bool(valid)

    def _is_functional(self, relation: str) -> bool:
        return (relation, TYPE, FUNCTIONAL) in self.claims

    def _judge(self, subject: str, relation: str, verdicts: Verdicts) -> None:
        """Accept the strongest claim about `subject` if `relation` is functional, and otherwise all of them."""
        rivals = self.by_relation.get(relation, {}).get(subject, ())
        if not rivals:
            return
        winner = max([self.claims[fact] for fact in rivals], key=self.rank).fact
        for fact in rivals:
            if fact != winner and self._is_functional(relation):
                self.overruled[fact] = winner
                verdicts.rejected.append(fact)
            else:
                self.overruled.pop(fact, None)
                verdicts.accepted.append(fact)
