"""The guide to the hybrid scenario."""

from collections.abc import Iterator

from engine.base.viewdata.chart_guides import BLOCK_TREE, LINE_CHART, SIGNATURES
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from engine.simulation import Simulation
from scenarios.common.agent_names import names_of
from scenarios.hybrid.commentary.stories import Stall, is_finality_current
from scenarios.pow.protocol.params import DEFAULT_FORK_CHOICE

LEAD_IN_EPOCHS = 20


def faults_to_try(sim: Simulation) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    validators = names_of(sim, "validator")
    if len(validators) > 1:
        half = validators[: (len(validators) + 1) // 2]
        timeout = LEAD_IN_EPOCHS * sim.params.checkpoint_every * sim.params.interval
        yield StoryStep(
            title="Silence half the stake",
            command=f"byzantine {','.join(half)} silent",
            effect="Finality stalls while the chain grows.",
            causes=f"{half[0]} byzantine and mined 10 times",
            stops="finalised",
            story=Stall,
            lead_in=LeadIn(is_finality_current, timeout, "a finalized block"),
        )
        yield FaultToTry(
            title="Vote twice",
            command=f"byzantine {validators[1]} votes-twice",
            effect=f"{validators[1]} becomes slashable, but no conflicting blocks are finalized.",
            causes="slashable > {start.slashable} and agreement holds",
        )
    if len(validators) > 1 or sim.params.mode == "committee":
        yield FaultToTry(
            title="Partition the network",
            command="partition",
            effect="Mining continues, but neither side can finalize.",
            causes="partition and mined 5 times",
            stops="finalised",
            then=FaultToTry(
                title="Heal",
                command="heal",
                effect="One branch is reverted, and finality resumes.",
                causes="reorg and finalised",
            ),
        )


GUIDE = Guide(
    summary=(
        "Hybrid consensus adds finality to proof of work. Miners propose blocks, and a Byzantine fault tolerant "
        "protocol finalizes them. An honest node never reverts a finalized block, even for a branch with "
        f"{DEFAULT_FORK_CHOICE.words.more}. By default, validators vote for links between checkpoints, as in "
        "Casper FFG."
    ),
    main_view=(
        "The block tree marks checkpoints and finality. A table shows who signed each link or batch. The chart "
        "compares the mined, justified and finalized heights; it is replaced by the list of slashable validators "
        "when there are any."
    ),
    symbols={"✕ ☠": "after a validator's name: it is down, or Byzantine"},
    charts=(BLOCK_TREE, SIGNATURES, LINE_CHART),
    faults_for=faults_to_try,
)
