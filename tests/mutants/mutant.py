"""Generates the mutants of the functions, methods and properties of a module."""

import gc
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from types import CodeType, FunctionType, ModuleType

import libcst as cst
from libcst import matchers
from libcst.metadata import MetadataWrapper, PositionProvider

from tests.mutants.operators import replacements_of

DOCSTRING = matchers.Expr(matchers.SimpleString() | matchers.Ellipsis())
NOTE = matchers.Expr(matchers.Call(matchers.Attribute(attr=matchers.Name("note"))))


@dataclass
class Mutant:
    """A function in which `replacement` takes the place of `node`."""

    name: str
    """Identifies the mutant between runs, so it has no line number."""
    path: str
    line: int
    statement_lines: range
    """Only a test that executes one of these lines can kill the mutant."""
    function: FunctionType
    definition: cst.FunctionDef
    node: cst.CSTNode
    replacement: cst.CSTNode

    def compile(self) -> CodeType:
        """Return the mutated code of the function."""
        original = self.function.__code__
        definition = self.definition.deep_replace(self.node, self.replacement)
        *classes, _ = names = original.co_qualname.split(".")
        for name in reversed(classes):  # super() needs the enclosing class
            definition = cst.ClassDef(cst.Name(name), cst.IndentedBlock([definition]))
        code = compile(cst.Module([definition]).code, self.path, "exec")
        for name in names:
            code = next(inner for inner in code.co_consts if isinstance(inner, CodeType) and inner.co_name == name)
        if not code.co_freevars:  # the mutation may have deleted the only call of super()
            code = code.replace(co_freevars=original.co_freevars)
        return code.replace(co_firstlineno=original.co_firstlineno)


def definitions_in(block: cst.Module | cst.BaseSuite) -> Iterator[cst.FunctionDef]:
    for statement in block.body:
        if isinstance(statement, cst.FunctionDef):
            yield statement
        elif isinstance(statement, cst.ClassDef):
            yield from definitions_in(statement.body)


def mutable_nodes(node: cst.CSTNode, statement: cst.CSTNode) -> Iterator[tuple[cst.CSTNode, cst.CSTNode]]:
    """Yield `node` and its descendants, each with its statement. Skip annotations, assertions, docstrings and notes."""
    if isinstance(node, cst.Annotation | cst.Assert):
        return
    if isinstance(node, cst.Expr) and matchers.matches(node, DOCSTRING | NOTE):
        return
    if isinstance(node, cst.BaseStatement):
        statement = node
    yield node, statement
    for child in node.children:
        yield from mutable_nodes(child, statement)


def assigned_variables(node: cst.CSTNode) -> set[str]:
    """Return the local variables that `node` assigns."""
    if not isinstance(node, cst.Assign | cst.AnnAssign):
        return set()
    target = node.targets[0].target if isinstance(node, cst.Assign) else node.target
    targets = [element.value for element in target.elements] if isinstance(target, cst.Tuple) else [target]
    return {target.value for target in targets if isinstance(target, cst.Name)}


def describe(node: cst.CSTNode) -> str:
    """Return the source of `node` on one line, without the body of an `if` or a `case`."""
    if isinstance(node, cst.If):
        return f"if {describe(node.test)}"
    if isinstance(node, cst.Match):
        return ", ".join(f"case {describe(case.pattern)}" for case in node.cases)
    return " ".join(cst.Module([]).code_for_node(node).split())


def mutants_of(module: ModuleType) -> Iterator[Mutant]:
    path = Path(str(module.__file__))
    tree = MetadataWrapper(cst.parse_module(path.read_text(encoding="utf-8")), unsafe_skip_copy=True)
    positions = tree.resolve(PositionProvider)
    # A function refers to its globals, so this also finds the functions behind properties and decorators.
    functions = {
        (function.__code__.co_name, function.__code__.co_firstlineno): function
        for function in gc.get_referrers(vars(module))
        if isinstance(function, FunctionType)
    }
    occurrences: Counter[str] = Counter()
    for definition in definitions_in(tree.module):
        first_line = min(positions[node].start.line for node in (definition, *definition.decorators))
        function = functions[definition.name.value, first_line]
        variables = {parameter.name.value for parameter in definition.params.params}
        for node, statement in mutable_nodes(definition.body, definition):
            if new_variables := assigned_variables(node) - variables:
                variables |= new_variables
                continue  # deleting the first assignment only causes a NameError
            lines = range(positions[statement].start.line, positions[statement].end.line + 1)
            for replacement in replacements_of(node):
                name = f"{path.stem}.{function.__code__.co_qualname}: {describe(node)} -> {describe(replacement)}"
                occurrences[name] += 1
                if occurrences[name] > 1:
                    name += f" #{occurrences[name]}"
                yield Mutant(
                    name, str(path), positions[node].start.line, lines, function, definition, node, replacement
                )
