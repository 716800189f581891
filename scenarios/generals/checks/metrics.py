"""The metrics of the generals scenario."""

from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import Row, metric
from engine.declarations.scenario import Scenario
from scenarios.generals.protocol.general import COMMANDER
from scenarios.generals.queries.campaigns import (
    checked_generals,
    describe_disagreement,
    describe_disobedience,
    has_verdict,
    messages_sent,
    participating_generals,
)
from scenarios.generals.queries.run import GeneralsRun


class GeneralsMetrics(Scenario):
    """The cost and the outcome of the latest campaign."""

    @metric(
        theory="for n generals and m tolerated traitors, M(n, m) = (n−1) + (n−1)·M(n−1, m−1) oral messages, "
        "or (n−1)² signed messages under a loyal commander",
        row=Row("messages"),
    )
    def messages(self, sim: GeneralsRun) -> int:
        """messages sent in the latest campaign"""
        return messages_sent(sim)

    @metric(theory="m + 1 to tolerate m traitors", row=Row("rounds done", place=3))
    def rounds(self, sim: GeneralsRun) -> int:
        """rounds completed in the latest campaign"""
        return max(0, *[general.campaign.round - 1 for general in participating_generals(sim)])

    @metric(row=Row("agreement", place=1))
    def agreed(self, sim: GeneralsRun) -> bool | None:
        """whether all loyal lieutenants made the same decision"""
        return not describe_disagreement(checked_generals(sim)) if has_verdict(sim) else None

    @metric(row=Row("order obeyed", place=2))
    def valid(self, sim: GeneralsRun) -> bool | None:
        """whether all loyal lieutenants obeyed the commander; yes if the commander is faulty"""
        return not describe_disobedience(checked_generals(sim)) if has_verdict(sim) else None

    def metric_views(self, sim: GeneralsRun) -> tuple[MetricView, ...]:
        """Omit `valid` under a faulty commander, because it is then true whatever the lieutenants do."""
        is_vacuous = all(general.id != COMMANDER for general in checked_generals(sim))
        return tuple([row for row in super().metric_views(sim) if not (is_vacuous and row.name == "valid")])
