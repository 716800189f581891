"""What clients asked for and were answered, for the judge of histories. Clients that lie are promised nothing, but what
they sign may arrive."""

from __future__ import annotations

from engine.history.trace import Noted
from engine.protocols.ledger import account_of
from engine.simulation import Simulation
from scenarios.pbft import notes
from scenarios.pbft.client import Client


def record(sim: Simulation, noted: Noted) -> None:
    """A client has asked, has signed a second request beside that, or was answered."""
    client, under_way = sim.agents[noted.agent], sim.meters.tables.setdefault("operations", {})
    assert isinstance(client, Client)
    ctx, lies = client.ctx, client.id in sim.lifecycle.misbehaved
    if client.pending is not None:
        order = client.pending.transfer
        payee = next((name for name in reversed(sim.names) if account_of(sim.seed, name) == order.to), order.to)
        if lies:
            ctx.returned(ctx.invoked("may-receive", payee, order.amount + isinstance(noted.data, notes.TwoFaced)))
        else:
            pay = ctx.invoked("pay", client.name, order.amount)
            under_way[client.id] = pay, ctx.invoked("receive", payee, order.amount)
    elif client.id in under_way:
        pay, receive = under_way.pop(client.id)
        if lies:
            ctx.gave_up(pay)
            ctx.gave_up(receive)
        elif noted.data.result == "paid":
            ctx.returned(pay, True)
            ctx.returned(receive)
        else:
            ctx.failed(receive)
            ctx.returned(pay, False)
