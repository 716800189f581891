"""A subclass of the manager can list the durable names of earlier releases."""

import pytest

from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.witness import Witness
from swarmscope import simulate

RECORDS = (*Witness.durable, "tasks", "trust", "barred", "finished", "discarded")


@pytest.mark.parametrize(
    ("durable", "is_kept"),
    [
        ((*RECORDS, "unreplicated", "update_number"), True),
        ((*RECORDS, "uncopied", "copies"), True),
        ((*RECORDS, "replicator"), True),
        (tuple([name for name in Manager.durable if name not in ("unreplicated", "update_number")]), False),
    ],
)
def test_the_durable_names_decide_whether_the_update_number_survives(monkeypatch, durable, is_kept):
    monkeypatch.setattr(Manager, "durable", durable)
    sim = simulate("auction", seed=1, script="at 3.5s crash m-1", until=4)
    replicated = sim.agent(sim.ids["m-1"]).replicator.update_number
    sim.apply("restart m-1")
    sim.run(until=4)
    assert replicated > 0
    assert sim.agent(sim.ids["m-1"]).replicator.update_number == (replicated if is_kept else 0)
