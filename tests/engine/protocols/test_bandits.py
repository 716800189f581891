"""The UCB1 bandit finds the choice with the highest reward."""

from engine.protocols.bandits import Bandit

MARGINS = (0.0, 0.1, 0.2, 0.3, 0.4, 0.5, 0.6)


def test_the_bandit_finds_the_best_choice() -> None:
    bandit = Bandit(MARGINS)
    for _ in range(500):
        tried = bandit.choose()
        bandit.record_reward(tried, (0.0, 0.1, 0.2, 0.5, 0.2, 0.1, 0.0)[tried])
    assert bandit.most_tried_choice == 0.3
    assert min(bandit.tries) >= 1


def test_the_bandit_keeps_exploring_while_rewards_are_zero() -> None:
    idle = Bandit(MARGINS)
    for _ in range(70):
        idle.record_reward(idle.choose(), 0.0)
    assert max(idle.tries) - min(idle.tries) <= 1


def test_every_choice_is_tried_before_one_that_has_paid_is_repeated() -> None:
    bandit = Bandit("abc")
    for tried in range(3):
        assert bandit.choose() == tried
        bandit.record_reward(tried, float(tried == 0))
    assert bandit.choose() == 0
