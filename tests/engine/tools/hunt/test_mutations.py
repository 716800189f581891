"""The random mutations of a Byzantine agent's messages."""

import re

from engine.base.streams import Stream
from engine.tools.hunt.mutations import random_mutations

FIELDS = {("seq",): "int", ("body", "ok"): "bool", ("body", "text"): "str"}


def mutations(agents=()):
    stream = Stream(1, "test")
    return [one for _ in range(200) for one in random_mutations(stream, [("vote", FIELDS)], agents).split("/")]


def test_a_mutation_suits_the_type_of_its_field_and_only_an_outer_field_is_reused():
    actions = {}
    for action, path in re.findall(r"(\w+):vote\.([\w.]+)", " ".join(mutations())):
        actions.setdefault(path, set()).add(action)
    assert actions == {"seq": {"more", "less", "swap", "reuse"}, "body.ok": {"swap"}, "body.text": {"swap", "empty"}}


def test_a_name_that_contains_a_separator_is_never_a_recipient():
    assert {name for one in mutations(["a", "b:1", "c/1"]) for name in one.split(":")[2:]} == {"a"}
