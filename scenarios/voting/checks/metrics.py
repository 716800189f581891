"""The metrics of the voting scenario."""

from engine.declarations.decorators import Row, metric
from engine.declarations.scenario import Scenario
from engine.views.memoize import memoize
from scenarios.voting.checks.manipulation import is_manipulable
from scenarios.voting.protocol.choice import rules
from scenarios.voting.queries import VotingRun, chair_of, current_tally, sincere_tally, tally_key


@memoize(tally_key)
def _is_manipulable(sim: VotingRun) -> bool | None:
    """Return whether one proxy could gain by an insincere ballot, or None if there are too many ballots to try."""
    tally = sincere_tally(sim)
    return is_manipulable(rules.RULES[tally.rule], tally.profile(), tally.votes_by_proxy.values())


class VotingMetrics(Scenario):
    """The metrics. All except `messages` describe the latest poll."""

    @metric(is_share=True, row=Row("turnout", place=1))
    def turnout(self, sim: VotingRun) -> float:
        """share of the total weight that voted; includes abstentions, excludes lost delegations"""
        return current_tally(sim).weight_present / max(1, current_tally(sim).weight)

    @metric(is_name=True, row=Row("winner"))
    def winner(self, sim: VotingRun) -> str | None:
        """winner declared by the chair; none without a decision"""
        return chair_of(sim).poll.winner or None

    @metric(is_name=True, row=Row("Condorcet"))
    def condorcet_winner(self, sim: VotingRun) -> str | None:
        """candidate who beats every rival head to head in the votes so far, if any"""
        return rules.condorcet_winner(current_tally(sim).profile())

    @metric(unit="rules", row=Row("same winner", in_summary=False))
    def rules_agree(self, sim: VotingRun) -> int | None:
        """rules that elect the same winner, out of seven preferential or five majority rules"""
        winner = self.winner(sim)
        return (
            sum([count.winner == winner for count in current_tally(sim).results_by_rule.values()]) if winner else None
        )

    @metric(theory="the binomial probability that enough voters are up", row=Row("quorum met", place=2))
    def quorum_reached(self, sim: VotingRun) -> bool:
        """whether the turnout reaches the quorum"""
        return current_tally(sim).weight_present >= chair_of(sim).poll.quorum

    @metric(theory="3 per voter: proposal, ballot and result", cumulative=True, row=Row("messages"))
    def messages(self, sim: VotingRun) -> int:
        """total messages sent"""
        return sim.messages["sent"]

    @metric(row=Row("lying can pay"))
    def manipulable(self, sim: VotingRun) -> bool | None:
        """whether a single voter could gain by voting insincerely; checked for up to five candidates"""
        return _is_manipulable(sim) if self.winner(sim) else None

    @metric(is_name=True, row=Row("honest winner"))
    def sincere_winner(self, sim: VotingRun) -> str | None:
        """winner if every ballot had been the voter's true preference"""
        return sincere_tally(sim).result.winner if self.winner(sim) else None

    @metric(
        theory="with impartial culture and three candidates, the probability is 1/18 for three voters "
        "and 8.77% in the limit (Guilbaud 1952)",
        row=Row("paradox"),
    )
    def paradox(self, sim: VotingRun) -> bool | None:
        """whether there is a winner, but no Condorcet winner"""
        return self.condorcet_winner(sim) is None if self.winner(sim) else None

    @metric(row=Row("tie-break", in_summary=False))
    def tied(self, sim: VotingRun) -> bool | None:
        """whether the winner was chosen by a tie-break"""
        return current_tally(sim).result.is_tied if self.winner(sim) else None
