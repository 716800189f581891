"""An agent that raises `unknown_timer` has a case for every timer that it sets, with the right number of arguments."""

import ast
import inspect
import sys
from functools import cache

import pytest

from engine.base.errors import ScenarioError
from engine.declarations.agent import Agent
from scenarios.common.timers import unknown_timer
from scenarios.registry import find, names

HANDLERS = ("on_timer", "handle_timer")


@cache
def syntax_of(kind):
    return ast.parse(inspect.getsource(kind).strip())


def nodes_of(kind):
    """Yield each syntax node of `kind` and its bases below `Agent`, with the globals of its module."""
    for base in kind.__mro__[: kind.__mro__.index(Agent)]:
        for node in ast.walk(syntax_of(base)):
            yield node, vars(sys.modules[base.__module__])


def rejects_unknown_timers(kind):
    return any(vars(sys.modules[base.__module__]).get("unknown_timer") is unknown_timer for base in kind.__mro__)


def rejecting_agents():
    """Return the built-in agent classes that raise `unknown_timer`, without their abstract bases."""
    for name in names():
        find(name)
    found, pending = set(), [Agent]
    while pending:
        subclasses = [one for one in pending.pop().__subclasses__() if one.__module__.startswith("scenarios.")]
        found.update(subclasses)
        pending += subclasses
    bases = {base for kind in found for base in kind.__mro__[1:]}
    return sorted(filter(rejects_unknown_timers, found - bases), key=str)


def constant_of(node, namespace):
    """Return the value of a literal or a module constant, and None for any other expression."""
    if isinstance(node, ast.Constant):
        return node.value
    if isinstance(node, ast.Name) and node.id.isupper():
        return namespace[node.id]
    return None


def timers_of(kind):
    """Yield the text and the length of each constant timer name that `kind` sets. A plain string has the length 0."""
    for node, namespace in nodes_of(kind):
        if isinstance(node, ast.Call) and ast.unparse(node.func).endswith(("ctx.set_timer", "ctx.work")):
            match node.args[0]:
                case ast.Tuple(elts=items):
                    text = constant_of(items[0], namespace)
                    length = None if any(isinstance(one, ast.Starred) for one in items) else len(items)
                case name:
                    text, length = constant_of(name, namespace), 0
            if text is not None:
                yield text, length


def cases_of(kind):
    """Yield the text and the length of each timer name that the handlers of `kind` test for."""
    for method, namespace in nodes_of(kind):
        if not isinstance(method, ast.FunctionDef) or method.name not in HANDLERS:
            continue
        for node in ast.walk(method):
            match node:
                case ast.match_case(pattern=ast.MatchValue(value=text)) | ast.Compare(comparators=[text]):
                    yield constant_of(text, namespace), 0
                case ast.match_case(pattern=ast.MatchOr(patterns=options)):
                    values = [one.value for one in options if isinstance(one, ast.MatchValue)]
                    yield from ((constant_of(text, namespace), 0) for text in values)
                case ast.MatchSequence(patterns=[ast.MatchValue(value=text), *_] as items):
                    yield constant_of(text, namespace), len(items)


def unhandled(kind):
    cases = set(cases_of(kind))
    cases |= {(text, None) for text, length in cases if length}  # a tuple of unknown length fits any tuple
    return [text for text, length in timers_of(kind) if (text, length) not in cases]


class Misspelt(Agent):
    def on_start(self):
        self.ctx.set_timer("renew", 1)
        self.ctx.set_timer("send agian", 1)
        self.ctx.work(("renew", 3), 1)

    def on_timer(self, name):
        match name:
            case "renew":
                pass
            case "send again":
                pass
            case _:
                raise unknown_timer(self, name)


@pytest.mark.integration
def test_the_built_in_agents_handle_their_timers():
    agents = rejecting_agents()
    assert sum(len(list(timers_of(kind))) for kind in agents) > len(agents) > 10
    assert [(kind, name) for kind in agents for name in unhandled(kind)] == []


def test_a_wrong_name_or_argument_count_is_found():
    assert unhandled(Misspelt) == ["send agian", "renew"]


def test_an_unknown_timer_names_the_class_and_the_timer():
    with pytest.raises(ScenarioError, match="Misspelt does not handle the timer 'send agian'"):
        Misspelt().on_timer("send agian")
