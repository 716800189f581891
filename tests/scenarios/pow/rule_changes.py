"""Other fork choice rules, and what a test can observe of any rule."""

from functools import cache
from itertools import permutations
from typing import NamedTuple

from msgspec.structs import replace

from engine.declarations.params import specs
from scenarios.pow.protocol.fork_choice import ForkChoice, WeightWords
from tests.scenarios.pow.support import child_of, idle_miner

OTHER_RULES = {
    "lowest hash": {"tie_advantage": "a lower hash", "tie_rank": lambda self, tip: -int.from_bytes(tip.id)},
    "latest seen": {
        "tie_advantage": "a later arrival",
        "tie_rank": lambda self, tip: 0,
        "beats": lambda self, candidate, tip: self.rank(candidate) >= self.rank(tip),
    },
    "longest chain": {
        "words": WeightWords("most blocks", "more blocks", "fewer blocks", "as many blocks"),
        "weight": lambda self, tip: tip.height,
    },
}
"""The members of `ForkChoice` that each rule replaces."""


def change_rule(monkeypatch, name):
    """Change the owner of the fork choice, and nothing else, to one of the `OTHER_RULES`."""
    for member, value in OTHER_RULES[name].items():
        monkeypatch.setattr(ForkChoice, member, value)


def every_choice(params):
    """Return no setting, and then each choice of each parameter of the class `params` that is not its default."""
    settings = [{}]
    for spec in specs(params):
        values = (False, True) if spec.type == "yes/no" else () if spec.accepts_file else spec.choices
        settings += [{spec.name: value} for value in values if value != spec.default]
    return settings


def name_of(setting):
    return ",".join([f"{name}={value}" for name, value in setting.items()]) or "defaults"


class Observed(NamedTuple):
    """The decisions of a rule about pairs of branches."""

    keeps_first: bool  # in a tie
    takes_last: bool
    takes_lower_hash: bool
    longer_wins: bool  # at a constant difficulty
    counts_work: bool  # a shorter branch with more work wins
    counts_blocks: bool  # it loses


@cache
def _blocks():
    node = idle_miner()
    siblings = [child_of(node, node.tree.tip, miner=number % 4, time=number + 1) for number in range(6)]
    return siblings, child_of(node, siblings[0])


def observe(rule):
    """Return what `rule` decides, whatever its words say."""
    siblings, longer = _blocks()
    ties = [(rule.beats(later, first), later.id < first.id) for later, first in permutations(siblings, 2)]
    heavier = replace(siblings[1], work=3 * longer.work)

    def always_beats(winner, loser):
        return rule.beats(winner, loser) and not rule.beats(loser, winner)

    return Observed(
        keeps_first=not any(switches for switches, _ in ties),
        takes_last=all(switches for switches, _ in ties),
        takes_lower_hash=all(switches == is_lower for switches, is_lower in ties),
        longer_wins=all(always_beats(longer, sibling) for sibling in siblings),
        counts_work=always_beats(heavier, longer),
        counts_blocks=always_beats(longer, heavier),
    )
