"""Shows which protocol version each agent runs, from the first `upgrade` command on."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from msgspec.structs import replace

from engine.base.viewdata.panes import AgentsView, Column, Headline

if TYPE_CHECKING:
    from engine.simulation import Simulation

MIXED_VERSIONS_RANK = 28  # below recent key events and the headlines of faults
VERSION_COLUMN = Column(
    "protocol_version", "version", width=3, help="the protocol version that it runs", is_pinned=True
)


def with_version_column(sim: Simulation, view: AgentsView) -> AgentsView:
    """Return `view` with each agent's version as the first column, or unchanged if no agent has been upgraded."""
    if not sim.upgrades.history:
        return view
    rows = [replace(row, cells=(f"v{sim.upgrades.version_of(row.id)}", *row.cells)) for row in view.rows]
    return replace(view, columns=(VERSION_COLUMN, *view.columns), rows=tuple(rows))


def version_headlines(sim: Simulation) -> Iterator[Headline]:
    """Yield a status line while the agents run different versions."""
    counts = sim.upgrades.count_by_version() if sim.upgrades.history else {}
    if len(counts) > 1:
        title = "Rolling upgrade" if sim.upgrades.pending else "Mixed versions"
        shares = ", ".join([f"{count:,} on v{version}" for version, count in counts.items()])
        yield Headline((f"{title}: {shares}", title), "warn", MIXED_VERSIONS_RANK)
