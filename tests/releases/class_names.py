"""The names that each public class uses, today and in the first release that had the class."""

import ast
import inspect
import json
import textwrap
import warnings
from functools import cache
from pathlib import Path

import swarmscope

ORIGINAL_NAMES = Path(__file__).with_name("original_names.json")
PACKAGES = ("app", "engine", "scenarios")


def public_classes():
    """Return the classes of `swarmscope` and `swarmscope.protocols`, under each of their public names."""
    with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
        exported = {name: getattr(swarmscope, name) for name in swarmscope.__all__}
    for name in getattr(exported.get("protocols"), "__all__", ()):
        value = exported[f"protocols.{name}"] = getattr(swarmscope.protocols, name)
        for member, one in vars(value).items() if inspect.ismodule(value) else ():
            if not member.startswith("_") and getattr(one, "__module__", None) == value.__name__:
                exported[f"protocols.{name}.{member}"] = one
    return {name: value for name, value in exported.items() if inspect.isclass(value)}


def own_bases(kind):
    """Return `kind` and those of its base classes that Swarmscope defines."""
    return [base for base in kind.__mro__ if base.__module__.partition(".")[0] in PACKAGES]


@cache
def attributes_of_self(base):
    """Return the syntax tree of each `self.NAME` in the class `base`."""
    tree = ast.parse(textwrap.dedent(inspect.getsource(base)))
    attributes = [node for node in ast.walk(tree) if isinstance(node, ast.Attribute)]
    return [node for node in attributes if isinstance(node.value, ast.Name) and node.value.id == "self"]


def names_of(kind):
    """Return the members of `kind` and the attributes of its instances, except those that no subclass would use."""
    names = set()
    for base in own_bases(kind):
        names.update(vars(base), inspect.get_annotations(base))
        names.update(node.attr for node in attributes_of_self(base) if isinstance(node.ctx, ast.Store))
        names -= {name for name in names if name.startswith(("__", "_abc_", f"_{base.__name__.lstrip('_')}__"))}
    return names


@cache
def original_names():
    """Return the names that each released class had at first, by the public name of the class."""
    return {name: set(names.split()) for name, names in json.loads(ORIGINAL_NAMES.read_text("utf-8")).items()}


def add_new_classes():
    """Record the names of the classes that no earlier release had."""
    found = {name: names_of(kind) for name, kind in public_classes().items()} | original_names()
    lines = {name: " ".join(sorted(found[name])) for name in sorted(found)}
    ORIGINAL_NAMES.write_text(json.dumps(lines, indent=1) + "\n", encoding="utf-8")
