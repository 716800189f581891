"""The tally of an election: the votes that count, their weights, and the result under each rule.

The quorum counts weight, including abstentions. The default weight is 1. Delegated votes follow their chain, and are
lost in a cycle or at a voter without a ballot. Unranked candidates share last place.

Ties go to the alphabetically first candidate, and `irv` eliminates the last. The outcome and the metric `tied` report
them.
"""

from collections import Counter
from collections.abc import Mapping
from functools import cached_property
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from scenarios.voting.protocol.choice import rules
from scenarios.voting.protocol.choice.profiles import Profile, Ranking


class CastVote(NamedTuple):
    """The vote of a single voter. `proxy` cast it, and is the voter itself unless the vote was delegated."""

    voter: int
    proxy: int
    weight: int
    ranking: Ranking


class PollVotes(Struct, frozen=True, dict=True):
    """The votes of a poll. `voters` is the number of eligible voters, and `weight` is their total weight."""

    rule: str
    candidates: tuple[str, ...]
    voters: int
    weight: int
    votes: tuple[CastVote, ...]

    @cached_property
    def weight_present(self) -> int:
        """The weight that counts towards the quorum, including abstentions."""
        return sum([vote.weight for vote in self.votes])

    @cached_property
    def weighted_profile(self) -> Profile:
        """The profile in which each voter has as many votes as its weight."""
        return Profile(self.candidates, [(vote.ranking, vote.weight) for vote in self.votes], self.weight)

    @cached_property
    def unweighted_profile(self) -> Profile:
        """The profile in which each voter has one vote."""
        return Profile(self.candidates, [(vote.ranking, 1) for vote in self.votes], self.voters)

    def profile(self, rule: str = "") -> Profile:
        """Return the profile that `rule` counts. The default is the poll's rule."""
        return self.unweighted_profile if (rule or self.rule) in rules.UNWEIGHTED else self.weighted_profile

    @cached_property
    def result(self) -> rules.RuleResult:
        """The result under the poll's rule."""
        return rules.RULES[self.rule](self.profile())

    @cached_property
    def results_by_rule(self) -> dict[str, rules.RuleResult]:
        """The result under each comparable rule."""
        names = rules.comparable_rules(self.rule, len(self.candidates))
        return {rule: rules.RULES[rule](self.profile(rule)) for rule in names}

    @cached_property
    def votes_by_proxy(self) -> dict[int, tuple[Ranking, int]]:
        """The ranking that each proxy cast, with its number of votes."""
        totals = Counter[tuple[int, Ranking]]()
        for vote in self.votes:
            totals[vote.proxy, vote.ranking] += 1 if self.rule in rules.UNWEIGHTED else vote.weight
        return {proxy: (ranking, votes) for (proxy, ranking), votes in totals.items()}

    def with_rankings(self, rankings: Mapping[int, Ranking]) -> PollVotes:
        """Return the tally that results if the proxies in `rankings` cast those rankings instead."""
        votes = [vote._replace(ranking=rankings.get(vote.proxy, vote.ranking)) for vote in self.votes]
        return self if tuple(votes) == self.votes else replace(self, votes=tuple(votes))  # `self` has cached counts
