"""Adaptive routing: a bandit chooses a routing rule for each task, and learns from how long the task took.

With `routing=adaptive`, or after `switch routing adaptive`, a UCB1 bandit chooses `random`, `round-robin`,
`least-loaded`, `two-choices` or `weighted` for each task. Its reward is the task's work divided by its time in the
system, so tasks shift towards the rule with the lowest slowdown. The main view shows which rules have routed the most
tasks. The bandit does not forget, so it reacts slowly when another rule becomes the best.
"""

from engine.protocols.bandits import Bandit
from scenarios.scaling.protocol.params import Routing
from scenarios.scaling.protocol.records import Task

RULES: tuple[Routing, ...] = ("random", "round-robin", "least-loaded", "two-choices", "weighted")
MAX_REWARD = 16.0  # the speed of the fastest possible worker; a false result cannot earn more


class AdaptiveRouting:
    """Shifts tasks towards the rule whose tasks had the lowest slowdown, and keeps trying the others."""

    def __init__(self) -> None:
        self.bandit = Bandit(RULES)
        self.routed: dict[int, int] = {}  # assigned task → the index of the rule that chose its worker

    def rule_for(self, task: Task) -> str:
        """Return the rule that is to route `task`. Until each rule has a result, the rules take turns."""
        is_warming_up = not all(self.bandit.tries)
        self.routed[task.id] = index = task.id % len(RULES) if is_warming_up else self.bandit.choose()
        return RULES[index]

    def record_result(self, task: Task, time_in_system: int) -> None:
        """Reward the rule that routed `task` with the inverse of its slowdown: its work over its time in the system."""
        self._reward(task, min(MAX_REWARD, task.work / max(1, time_in_system)))

    def record_failure(self, task: Task) -> None:
        """Give no reward for a task that was reclaimed from its worker."""
        self._reward(task, 0.0)

    def _reward(self, task: Task, reward: float) -> None:
        index = self.routed.pop(task.id, None)
        if index is not None:
            self.bandit.record_reward(index, reward)

    def describe(self) -> str:
        """Name the most used rule and its share of the tasks, as in `least-loaded 62%`."""
        tries = self.bandit.tries
        return f"{self.bandit.most_tried_choice} {max(tries) / sum(tries):.0%}" if all(tries) else "measuring"
