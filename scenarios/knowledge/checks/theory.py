"""The size of the closure of a chain of classes, and the rounds that it takes."""

from collections import Counter
from collections.abc import Collection, Mapping
from typing import Any

from engine.declarations.theory import Theory
from scenarios.knowledge.protocol.facts import SUBCLASS, TRANSITIVE, TYPE, Fact
from scenarios.knowledge.queries.cluster import census
from scenarios.knowledge.queries.run import KnowledgeRun

ClassChain = tuple[int, ...]
"""Classes that are each a subclass of the next, as the number of instances of each, lowest first."""


def find_chains(facts: Collection[Fact]) -> list[ClassChain] | None:
    """Return the chains that subclass and type `facts` form.

    Return None if classes branch or form a cycle, or if an instance has several types or is a class.
    """
    links = [(subject, obj) for subject, relation, obj in facts if relation == SUBCLASS]
    typed = [(subject, obj) for subject, relation, obj in facts if relation == TYPE]
    parent = dict(links)
    parents = set(parent.values())
    instances = Counter([name for _, name in typed])
    if len(parent) < len(links) or len(parents) < len(links) or len(dict(typed)) < len(typed):
        return None
    if TRANSITIVE in instances or any(name in parent or name in parents for name, _ in typed):
        return None
    chains = []
    for name in [lowest for lowest in parent if lowest not in parents]:
        classes = [name]
        while classes[-1] in parent:
            classes.append(parent[classes[-1]])
        chains.append(tuple([instances[member] for member in classes]))
    return chains if sum([len(chain) - 1 for chain in chains]) == len(links) else None


def chain_inferences(chain: ClassChain) -> int:
    """Return the facts that follow from a chain of n classes: (n − 1)(n − 2)/2, and each instance's higher classes."""
    n = len(chain)
    return (n - 1) * (n - 2) // 2 + sum([count * (n - 1 - level) for level, count in enumerate(chain)])


def chain_rounds(classes: int, *, is_linear: bool) -> int:
    """Return the rounds in which the subclass closure of n `classes` grows: n − 2, or else ⌈log₂(n − 1)⌉."""
    return classes - 2 if is_linear else (classes - 2).bit_length()


def theories(sim: KnowledgeRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Return the inferences and the rounds that the stated facts need, if they form chains of classes."""
    stated = census(sim).stated
    is_taxonomy = bool(stated) and all(relation in (SUBCLASS, TYPE) for _, relation, _ in stated)
    chains = find_chains(stated) if is_taxonomy else None
    if chains is None:
        return {"inferred": Theory(), "rounds": Theory()}
    rounds = Theory()
    if sim.params.dataset == "chain" and not sim.params.rate and not sim.disturbed:
        rounds = Theory(chain_rounds(len(chains[0]), is_linear=sim.params.joins == "stated"))
    return {"inferred": Theory(sum(map(chain_inferences, chains))), "rounds": rounds}
