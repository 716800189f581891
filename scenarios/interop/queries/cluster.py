"""Finds the client of a run and its open tasks, for commands, metrics, invariants and views."""

from scenarios.interop.protocol.client import Client
from scenarios.interop.queries.run import InteropRun


def client_of(sim: InteropRun) -> Client:
    """Return the client, which is the first agent."""
    client = sim.agents[0]
    assert isinstance(client, Client)
    return client


def open_arrivals(sim: InteropRun) -> list[int]:
    """Return when each task arrived (µs) that the client has delegated or queued."""
    workload = client_of(sim).workload
    return [*workload.arrived_at.values(), *[time for times in workload.queued_at.values() for time in times]]
