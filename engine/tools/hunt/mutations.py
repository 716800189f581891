"""Generates message mutations for a Byzantine agent, in the syntax of `engine/runtime/tampering.py`."""

from collections.abc import Sequence

from engine.base.streams import Stream
from engine.runtime.tampering import WHOLE
from engine.tools.hunt.survey import MessageSchema

ACTIONS_BY_TYPE = {"int": ("more", "less", "swap"), "float": ("more", "less", "swap"), "bool": ("swap",)}
"""The mutations that apply to a field, by the name of its type."""
DEFAULT_ACTIONS = ("swap", "empty")


def random_mutations(stream: Stream, messages: Sequence[MessageSchema], agents: Sequence[str]) -> str:
    """Return one or two mutations of the given kinds of `messages`, such as `more:prepare.seq@2:r1`. Each may be
    limited to some of the `agents` as recipients."""
    addressable = [name for name in agents if not set(name) & set(":/")]
    return "/".join([_random_mutation(stream, messages, addressable) for _ in range(1 + stream.below(2))])


def _random_mutation(stream: Stream, messages: Sequence[MessageSchema], agents: Sequence[str]) -> str:
    kind, fields = stream.choice(messages)
    if fields and stream.chance(0.6):
        paths = sorted(fields)
        path = min(stream.choice(paths), stream.choice(paths), key=len)  # favours outer fields
        actions = ACTIONS_BY_TYPE.get(fields[path], DEFAULT_ACTIONS)
        if len(path) == 1:
            actions += ("reuse",)
        mutation = f"{stream.choice(actions)}:{kind}.{'.'.join(path)}"
    else:
        mutation = f"{stream.choice(WHOLE)}:{kind}"
    if stream.chance(0.4):
        mutation += f"@{1 + stream.below(4)}"
    recipients = stream.sample(agents, stream.below(min(3, len(agents)) + 1))
    return ":".join([mutation, *recipients])
