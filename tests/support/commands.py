"""Gives random commands, some of which the state of the run does not allow."""

from engine.base.commands.grammar import parse
from engine.base.errors import CommandError
from engine.simulation import Simulation


def try_command(sim: Simulation, text: str) -> bool:
    """Apply the command `text`, and return whether the run accepted it. Raises CommandError if it is misspelt.

    Check that the run accepted enough commands. Otherwise the test also passes if it refuses all of them.
    """
    command = parse(text, {spec.name: spec for spec in sim.scenario.commands}, typed=True)
    assert command is not None
    try:
        sim.apply(command)
    except CommandError:
        return False
    return True
