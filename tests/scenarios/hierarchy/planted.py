"""Planted bugs in the hierarchy."""

from scenarios.hierarchy.protocol.member import Member
from scenarios.hierarchy.protocol.root import Root
from scenarios.hierarchy.protocol.worker import Worker
from tests.support.planted import without


class ForgetsResults(Root):
    """does not store results durably"""

    durable = without(Root, "values")


class AddsDuplicates(Root):
    """adds a duplicate result to the sum again"""

    def on_result(self, sender, result):
        for task_id, value in result.values:
            if task_id in self.values and self.job is not None:
                self.values[task_id] += value
        super().on_result(sender, result)


class ReliesOnResults(Root):
    """does not recover a lost result from a progress report"""

    def on_progress(self, sender, report):
        super().on_progress(sender, report.but(values=()))


class FollowsAnySibling(Member):
    """replaces a silent lead with any sibling, even a younger one"""

    def follow(self, lead):
        siblings = [one for one in self._layout.members(self.home) if one != self.id]
        super().follow(siblings[0] if self.lead == self.home and siblings else lead)


class ForgetsItsEpoch(Worker):
    """starts from the same epoch after each restart"""

    durable = without(Worker, "epoch")


FAULTY = (ForgetsResults, AddsDuplicates, ReliesOnResults, FollowsAnySibling, ForgetsItsEpoch)
HARD = (ForgetsItsEpoch,)
