"""Tells the clients when to send which request, as the control node of a Jepsen test does.

Requests depend on what all clients have done, so the scenario chooses them, and no client reads another's state.
"""

from typing import Any

from engine.declarations.decorators import hears, one_of
from engine.declarations.scenario import Scenario
from scenarios.real_programs.node.client import Client
from scenarios.real_programs.node.generator import Generator
from scenarios.real_programs.node.notes import ClientIdle, Completed, RequestDue
from scenarios.real_programs.node.params import NodeParams
from scenarios.real_programs.node.phases import Phase
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.silences import needs_follow_up, record_silence
from scenarios.real_programs.node.workloads.registry import workload_of


class Dispatch(Scenario):
    params: NodeParams

    @hears(ClientIdle)
    def assign_request_time(self, sim: NodeRun, noted: Any) -> None:
        client = one_of(Client, sim, noted.agent)
        client.wait_until(sim.now if client.session.follow_up else Generator(sim).claim_request_time(client.rng))

    @hears(RequestDue)
    def assign_request(self, sim: NodeRun, noted: Any) -> None:
        client, workload = one_of(Client, sim, noted.agent), workload_of(self.params)
        if client.phase == Phase.LOAD or needs_follow_up(sim, client.node):
            client.send(workload.next_request(client.session, client.rng, Generator(sim)))
        elif client.final_failures < workload.max_final_failures and (
            request := workload.final_request(client.session, Generator(sim))
        ):
            client.send(request)
        else:
            client.is_done = True

    @hears(Completed)
    def record_outcome(self, sim: NodeRun, noted: Any) -> None:
        session, call = one_of(Client, sim, noted.agent).session, noted.data.call
        record_silence(sim, call)
        if call.outcome == "ok":
            workload_of(self.params).on_success(session, call, Generator(sim))
        else:
            workload_of(self.params).on_failure(session, call)
