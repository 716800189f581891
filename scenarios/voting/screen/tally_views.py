"""Presents a tally: the result under each rule, as view data and as text."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from string import ascii_uppercase

from msgspec.structs import replace

from engine.base.plural import plural
from engine.base.viewdata.formatting import format_decimal
from engine.base.viewdata.main_view import BarRow, Bars, Election, MatrixCell, RuleRow, Words
from scenarios.voting.protocol.choice.profiles import format_ranking
from scenarios.voting.protocol.choice.rules import MAJORITIES, RULE_SUMMARIES, RuleResult, condorcet_winner
from scenarios.voting.protocol.choice.tally import PollVotes

LEGEND = (
    MatrixCell("·", "no ballot", "dim"),
    MatrixCell("✕", "down", "bad"),
    MatrixCell("↻", "delegate did not vote", "warn"),
    MatrixCell("→", "delegated", "accent"),
    MatrixCell("○", "abstains"),
)
NO_BALLOT, DOWN, LOST_DELEGATION, DELEGATED, ABSTAINS = range(len(LEGEND))
MAX_LABEL_CHARS = 4  # longer names are abbreviated
COMPARED_RULES = ("plurality", "borda", "irv", "simple", "two-thirds", "unanimous")
"""The rules that are shown beside the binding one before the user zooms in. The first that apply are used."""
MAX_PANELS = 3
PAIRWISE_RULES = ("copeland", "schulze", "kemeny")


def election_view(
    title: str, tally: PollVotes, quorum: int, statuses: Mapping[int, int], *, is_final: bool
) -> Election:
    """Return the view of `tally`. `statuses` has each voter's index in `LEGEND`, used if its vote is not counted."""
    candidates = tally.candidates
    profile = tally.profile()
    voters = dict(statuses)
    for vote in tally.votes:
        first_choice = len(LEGEND) + candidates.index(vote.ranking[0][0]) if vote.ranking else ABSTAINS
        voters[vote.voter] = first_choice if vote.proxy == vote.voter else DELEGATED
    condorcet = condorcet_winner(profile)
    quorum_mark = " ✓" if tally.weight_present >= quorum else ""
    return Election(
        title,
        candidates,
        _short_labels(candidates),
        tuple([_rule_row(tally, rule, count) for rule, count in tally.results_by_rule.items()]),
        support=() if tally.rule in MAJORITIES else tuple(map(tuple, profile.support)),
        condorcet=-1 if condorcet is None else candidates.index(condorcet),
        voters=bytes(voters.values()),
        legend=LEGEND,
        note=f"{tally.weight_present:,} of {tally.weight:,} votes, quorum {quorum:,}{quorum_mark}",
        is_final=is_final,
    )


def brief_view(election: Election, binding_rule: str) -> Election:
    """Return `election` with the binding rule and two others. The pairwise matrix stays only if that rule uses it."""
    rows = {row.name: row for row in election.rules}
    support = election.support if binding_rule in PAIRWISE_RULES else ()
    shown = tuple([rows[name] for name in shown_rules(rows, binding_rule)])
    return replace(election, rules=shown, support=support, has_panels=True)


def shown_rules(rules: Iterable[str], binding_rule: str) -> list[str]:
    """Return those of `rules` that the main view draws before the user zooms in, the binding one first."""
    others = [rule for rule in rules if rule != binding_rule and rule in COMPARED_RULES]
    return [binding_rule, *others][: MAX_PANELS - (binding_rule in PAIRWISE_RULES)]


def ranking_bars(tally: PollVotes) -> Bars:
    """Return a bar for each ranking that was cast, the most frequent first."""
    labels = dict(zip(tally.candidates, _short_labels(tally.candidates), strict=True))
    rows = [
        BarRow(
            format_ranking(tuple([tuple([labels[name] for name in tier]) for tier in ranking])),
            votes,
            f"{votes:,}",
            tone="dim",
        )
        for ranking, votes in tally.profile().votes.most_common()
    ]
    return Bars("Ballots", tuple(rows), "by ranking, best first")


def rule_details(tally: PollVotes, rule: str) -> Words | None:
    """Return the summary, scores and winner of `rule`, or None if the view does not show that rule."""
    count = tally.results_by_rule.get(rule)
    if count is None:
        return None
    ranked = sorted(zip(tally.candidates, count.scores, strict=True), key=lambda item: -item[1])
    scores = ", ".join([f"{name} {format_decimal(float(score))}" for name, score in ranked])
    tie = f" {describe_tie_break(rule, count)}" if count.is_tied and count.winner else ""
    outcome = f"winner: {count.winner or 'none'}{tie}"
    return Words(rule, ((RULE_SUMMARIES[rule], "dim"), (scores, "plain"), (outcome, "accent")))


def outcome_texts(tally: PollVotes, verb: str, named: Collection[str]) -> tuple[str, ...]:
    """Describe the outcome, as in `M wins by plurality; N would by borda`, followed by ever shorter versions.

    `verb` is "wins" or "leads". A win that needed a tie-break is never reported as a clear one. Rules that are
    not among the `named` ones are only counted.
    """
    official = tally.result
    brief = f"{_quoted_winner(official.winner)} {verb} by {'the rule ' if tally.rule in MAJORITIES else ''}{tally.rule}"
    if official.is_tied and official.winner:
        full = f"{brief} {describe_tie_break(tally.rule, official)}"
        return full, full, f"{brief} after a tie"
    rules_by_winner: dict[str, list[str]] = {}
    for rule, count in tally.results_by_rule.items():
        if count.winner != official.winner:
            rules_by_winner.setdefault(_quoted_winner(count.winner), []).append(rule)
    tied = [rule for rule, count in tally.results_by_rule.items() if _is_final_tie(count)]
    if rules_by_winner:
        others = "; ".join(
            [f"{winner} would by {_list_rules(rules, named, tied)}" for winner, rules in rules_by_winner.items()]
        )
        return f"{brief}; {others}", f"{brief}; {' or '.join(rules_by_winner)} would by other rules", brief
    if tied and official.winner:
        return f"{brief}; tie under {_list_rules(tied, named)}", brief
    return f"{brief}, and by every other rule", brief


def _list_rules(rules: Sequence[str], named: Collection[str], tied: Collection[str] = ()) -> str:
    """List those of `rules` that are `named`, with a remark on the `tied` ones, and count the others."""
    names = [f"{rule} (tie)" if rule in tied else rule for rule in rules if rule in named]
    others = len(rules) - len(names)
    counted = plural(others, "other rule") if others else ""
    return " and ".join(filter(None, [", ".join(names), counted]))


def describe_tie_break(rule: str, count: RuleResult) -> str:
    """Return the phrase that says how `rule` resolved a tie."""
    if rule in MAJORITIES:
        return "after a tie, which keeps the status quo"
    return f"after a tie{'' if _is_final_tie(count) else ' in an earlier round'}, broken alphabetically"


def _is_final_tie(count: RuleResult) -> bool:
    """Return whether the best scores are tied. A run-off can also have a tie for an elimination."""
    return count.is_tied and count.scores.count(max(count.scores)) > 1


def _quoted_winner(winner: str | None) -> str:
    return f"“{winner}”" if winner else "nobody"


def _rule_row(tally: PollVotes, rule: str, count: RuleResult) -> RuleRow:
    has_winner = count.winner is not None and bool(tally.votes)
    return RuleRow(
        rule,
        tuple(map(float, count.scores)),
        tally.candidates.index(count.winner) if has_winner else -1,
        about=RULE_SUMMARIES[rule],
        note=f"({count.needed:,} to pass)" if count.needed else "tie" if _is_final_tie(count) and has_winner else "",
        full=tally.profile(rule).eligible if rule in MAJORITIES else 0,
        is_binding=rule == tally.rule,
    )


def _short_labels(candidates: Sequence[str]) -> tuple[str, ...]:
    """Return a short label for each candidate: the first of its name, its initial or A to Z that suits all."""
    if all(len(name) <= MAX_LABEL_CHARS and name.isascii() for name in candidates):
        return tuple(candidates)
    initials = tuple([name[0] for name in candidates if name[0].isascii()])
    return initials if len(set(initials)) == len(candidates) else tuple(map(_alphabetic_label, range(len(candidates))))


def _alphabetic_label(index: int) -> str:
    """Return the label for candidate `index` (from 0): A to Z, then AA, AB and so on."""
    first, last = divmod(index, len(ascii_uppercase))
    return (ascii_uppercase[first - 1] if first else "") + ascii_uppercase[last]
