"""The values of metrics over the recent window."""

import pytest

from engine.declarations.recent import recent_values
from scenarios.launch import launch
from swarmscope import SECOND, Agent, Note, Ratio, Role, Scenario, hears, metric


class Traded(Note):
    pass


class Trader(Agent):
    def on_start(self):
        self.ctx.set_timer("trade", SECOND // 2)

    def on_timer(self, name):
        self.ctx.note(Traded())
        self.on_start()


@pytest.mark.parametrize("is_share", [False, True])
@pytest.mark.parametrize("profit", [-3, 0.5, 2])
def test_a_steady_ratio_has_the_same_value_in_the_window_as_in_the_run(profit, is_share):
    class Trading(Scenario):
        name = "trading"
        title = "Trading"
        roles = (Role("t{}", Trader, 2),)

        @hears(Traded)
        def count_trade(self, sim, noted):
            sim.meters.count("profit", profit)
            sim.meters.count("trades")

        @metric(is_share=is_share, recent=Ratio.of_counters("profit", "trades"))
        def margin(self, sim):
            """The mean profit of a trade."""
            return sim.meters.value("profit") / max(1, sim.meters.value("trades"))

    sim = launch(Trading, {}, 0, record=True)
    sim.run(until=30)
    assert recent_values(sim) == sim.metrics() == {"margin": profit}
