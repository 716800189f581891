"""Print classes and functions, with their docstrings, as Markdown.

A docstring is Markdown, with the sections of Google's style. `Attributes:`, `Args:`, `Keys:` and `Raises:` hold
indented entries of the form `name: text` or `name, name: text`, and become tables. Any other indented block is code.

`help()` shows an `Attributes:` section. A field without an entry there is described by the string below it, or by its
comment; `help()` shows neither.
"""

import ast
import inspect
import re
import sys
import textwrap
from annotationlib import Format, get_annotations
from collections.abc import Collection, Iterator, Mapping
from functools import cache, cached_property
from itertools import groupby, takewhile, zip_longest
from typing import Any, NamedTuple

from formatting import PARAMETER_COLUMNS, code, paragraphs, parameter_row, table
from msgspec import Struct

from engine.base.introspection import annotated_names
from engine.declarations.params import NetworkParams, specs

SECTION_COLUMNS = {"Attributes": "Attribute", "Args": "Argument", "Keys": "Key", "Raises": "Exception"}
"""The heading of the first column of each section's table."""

MAX_SIGNATURE_WIDTH = 110

_INDENTED = r"(?: {4}.*\n|\n(?= {4}))+"
_BLOCK = re.compile(
    rf"^```(?s:.*?)^```\n|^(?P<section>{'|'.join(SECTION_COLUMNS)}):\n(?P<entries>{_INDENTED})"
    rf"|(?<=\n\n)(?P<code>{_INDENTED})",
    re.MULTILINE,
)
_CODE_OR_GAP = re.compile(r"(?P<code>^```(?s:.*?)^```$)|\n{3,}", re.MULTILINE)  # code keeps its blank lines


class Field(NamedTuple):
    """An attribute that a class declares, as its source spells it."""

    annotation: str = ""
    default: str = ""
    text: str = ""


def docstring_of(value: Any) -> str:
    """Return the object's own docstring without its indentation, ending in a newline."""
    return inspect.cleandoc(value.__doc__ or "") + "\n"


def section_entries(docstring: str, section: str) -> dict[str, str]:
    """Return the text of each entry of a section, by the names that begin it."""
    blocks = [block["entries"] for block in _BLOCK.finditer(docstring) if block["section"] == section]
    return _parse_entries("".join(blocks))


def _parse_entries(block: str) -> dict[str, str]:
    entries = {}
    for entry in filter(str.strip, re.split(r"^(?= {4}\S)", block, flags=re.MULTILINE)):
        names, colon, text = " ".join(entry.split()).partition(": ")
        if not colon:
            raise ValueError(f"expected `name: text` in a docstring's section, with further lines indented: {names!r}")
        entries[names] = text
    return entries


def entry_table(section: str, entries: dict[str, str]) -> str:
    """Return the table of a section's entries."""
    rows = [(", ".join(map(code, names.split(", "))), text) for names, text in entries.items()]
    return table((SECTION_COLUMNS[section], "Meaning"), rows)


def to_markdown(docstring: str, without: str = "") -> str:
    """Convert a docstring to Markdown, and leave out the section `without`."""

    def convert(block: re.Match[str]) -> str:
        if section := block["section"]:
            return "" if section == without else f"\n{entry_table(section, _parse_entries(block['entries']))}\n\n"
        return f"```text\n{textwrap.dedent(block['code'])}```\n" if block["code"] else block[0]

    return _CODE_OR_GAP.sub(lambda found: found["code"] or "\n\n", _BLOCK.sub(convert, docstring)).strip()


def signature(name: str, function: Any) -> str:
    """Return a code block with the signature of `function`. Types and defaults are spelled as in the source.

    A signature that does not fit on one line has a line for each parameter. The result type None is left out.
    """
    definition = ast.parse(textwrap.dedent(inspect.getsource(function))).body[0]
    assert isinstance(definition, ast.FunctionDef), name
    parameters = list(_parameters(definition.args))
    returns = ast.unparse(definition.returns) if definition.returns else "None"
    result = "" if returns == "None" else f" -> {returns}"
    text = f"{name}({', '.join(parameters)}){result}"
    if len(text) > MAX_SIGNATURE_WIDTH:
        text = "\n".join([f"{name}(", *[f"    {one}," for one in parameters], f"){result}"])
    return f"```text\n{text}\n```"


def _parameters(arguments: ast.arguments) -> Iterator[str]:
    """Yield the parameters that a caller passes, with the markers `/` and `*`."""
    positional = [*arguments.posonlyargs, *arguments.args]
    defaults = [None] * (len(positional) - len(arguments.defaults)) + arguments.defaults
    for argument, default in zip(positional, defaults, strict=True):
        if argument is positional[0] and argument.arg in ("self", "cls"):
            continue
        yield _parameter(argument, default)
        if argument in arguments.posonlyargs[-1:]:
            yield "/"
    if arguments.vararg:
        yield f"*{_parameter(arguments.vararg)}"
    elif arguments.kwonlyargs:
        yield "*"
    yield from map(_parameter, arguments.kwonlyargs, arguments.kw_defaults, strict=False)
    if arguments.kwarg:
        yield f"**{_parameter(arguments.kwarg)}"


def _parameter(argument: ast.arg, default: ast.expr | None = None) -> str:
    return ast.unparse(argument) + (f" = {ast.unparse(default)}" if default else "")


def _property_reference(name: str, member: property | cached_property[Any]) -> str:
    """Return the type and the docstring of a property."""
    getter = member.fget if isinstance(member, property) else member.func
    definition = ast.parse(textwrap.dedent(inspect.getsource(getter))).body[0] if inspect.isfunction(getter) else None
    returns = definition.returns if isinstance(definition, ast.FunctionDef) else None
    declaration = f"```text\n{name}: {ast.unparse(returns)}\n```" if returns else ""
    return paragraphs(declaration, to_markdown(docstring_of(member)))


def function_reference(name: str, function: Any) -> str:
    """Return the signature and the docstring of a function."""
    return paragraphs(signature(name, function), to_markdown(docstring_of(function)))


def class_reference(name: str, kind: type, internal: Collection[str] = ()) -> str:
    """Return the docstring, the fields and the methods of a class, without the members named in `internal`."""
    constructor = vars(kind).get("__init__")
    return paragraphs(
        signature(name, constructor) if _has_source(constructor) and "__init__" not in internal else "",
        _introduction(kind),
        _parameter_table(kind) if issubclass(kind, NetworkParams) else field_table(fields_of(kind, internal)),
        *_method_sections(name, kind, internal),
    )


def struct_reference(name: str, kind: type[Struct], internal: Collection[str], common: Mapping[str, Field]) -> str:
    """Return the reference of a struct. Its constructor gives the order and the defaults of the fields.

    The table leaves out the fields that have the type and the description of those in `common`.
    """
    fields = fields_of(kind, internal)
    arguments = {field: fields[field].default for field in kind.__struct_fields__ if field not in internal}
    fields |= {field: fields[field]._replace(default="") for field in arguments}
    own = {field: one for field, one in fields.items() if field not in arguments or one != common.get(field)}
    return paragraphs(
        _constructor_call(name, arguments),
        _introduction(kind),
        field_table(own),
        *_method_sections(name, kind, internal),
    )


def _constructor_call(name: str, defaults: Mapping[str, str]) -> str:
    """Return a code block that calls `name` with its parameters, given the default of each or ""."""
    parameters = [f"{parameter}={default}" if default else parameter for parameter, default in defaults.items()]
    lines = [f"{name}("]
    for parameter in [*[f"{one}, " for one in parameters[:-1]], f"{parameters[-1]})"]:
        if len(lines[-1] + parameter) > MAX_SIGNATURE_WIDTH:
            lines.append(" " * len(f"{name}("))
        lines[-1] += parameter
    return "\n".join(["```text", *map(str.rstrip, lines), "```"])


def _introduction(kind: type) -> str:
    """Return the docstring of a class without its fields, and its public base classes."""
    bases = [code(base.__name__) for base in kind.__bases__ if _is_public_base(base)]
    text = to_markdown(docstring_of(kind), without=_field_section(kind))
    return paragraphs(text, f"A subclass of {' and '.join(bases)}." if bases else "")


def _method_sections(name: str, kind: type, internal: Collection[str]) -> list[str]:
    return [paragraphs(f"### {name}.{member}", text) for member, text in _methods(kind) if member not in internal]


def _is_public_base(base: type) -> bool:
    return base is not object and (base.__module__ == "builtins" or base.__name__ in dir(sys.modules["swarmscope"]))


def _has_source(function: Any) -> bool:
    """Return whether `function` was written by hand, unlike the constructor of a dataclass or a protocol."""
    return (
        inspect.isfunction(function)
        and function.__code__.co_filename == _file_of(function.__module__)
        and (function.__module__ != "typing")
    )


def _file_of(module: str) -> str | None:
    return getattr(sys.modules.get(module), "__file__", None)


def _methods(kind: type) -> Iterator[tuple[str, str]]:
    """Yield the name and the text of each public method and property that the class defines and documents."""
    for name, member in vars(kind).items():
        function = getattr(member, "__func__", member)
        if name.startswith("_") or not function.__doc__:
            continue
        if isinstance(member, property | cached_property):
            yield name, _property_reference(name, member)
        elif inspect.isfunction(function) and inspect.unwrap(function).__name__ == name:  # not an alias
            yield name, function_reference(name, function)


def _field_section(kind: type) -> str:
    """Return the section that describes the fields of a class. It is `Keys` if the JSON keys are the fields."""
    keys = {name for names in section_entries(docstring_of(kind), "Keys") for name in names.split(", ")}
    return "Keys" if keys and keys == set(annotated_names(kind)) else "Attributes"


def _parameter_table(kind: type[NetworkParams]) -> str:
    own = [one for one in specs(kind) if one.name in annotated_names(kind)]
    return table(PARAMETER_COLUMNS, map(parameter_row, own))


def fields_of(kind: type, internal: Collection[str] = ()) -> dict[str, Field]:
    """Return the attributes that a class declares or that its docstring describes, in the order of declaration."""
    section = _field_section(kind)
    fields = {name: one for name, one in _declared_fields(kind).items() if name[0] != "_" and name not in internal}
    for names, text in section_entries(docstring_of(kind), section).items():
        for name in names.split(", "):
            if name not in fields and not hasattr(kind, name) and name not in _assigned_attributes(kind):
                raise ValueError(f"{kind.__name__} has no attribute {name!r}; correct its `{section}:` section")
            fields[name] = fields.get(name, Field(_assigned_attributes(kind).get(name, "")))._replace(text=text)
    return fields


def field_table(fields: Mapping[str, Field]) -> str:
    """Return the table of `fields`, in which consecutive ones with the same description share a row."""
    groups = groupby(fields, key=lambda name: fields[name].text or name)
    rows = [_field_row({name: fields[name] for name in group}) for _, group in groups]
    return table(("Attribute", "Type", "Default", "Meaning"), rows)


def _field_row(fields: dict[str, Field]) -> tuple[str, str, str, str]:
    """Return one row for fields that share a description. A type or a default that all have appears once."""

    def cell(values: tuple[str, ...]) -> str:
        return code(values[0]) if len(set(values)) == 1 else ", ".join(code(one) or "none" for one in values)

    annotations, defaults, texts = zip(*fields.values(), strict=True)
    return cell(tuple(fields)), cell(annotations), cell(defaults), texts[0]


@cache
def _module_source(module: str) -> tuple[list[str], dict[str, ast.ClassDef]]:
    """Return the lines of a module, and its classes by name."""
    source = inspect.getsource(sys.modules[module])
    return source.splitlines(), {one.name: one for one in ast.parse(source).body if isinstance(one, ast.ClassDef)}


@cache
def _assigned_attributes(kind: type) -> dict[str, str]:
    """Return the attributes that the methods of a class assign, each with its type or "".

    That is the annotation of the assignment, or of the constructor's argument that is stored under its own name.
    """
    nodes = list(ast.walk(_module_source(kind.__module__)[1][kind.__name__]))
    types = {node.attr: "" for node in nodes if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)}
    arguments = get_annotations(vars(kind).get("__init__", object), format=Format.STRING)
    for node in nodes:
        match node:
            case ast.AnnAssign(target=ast.Attribute(attr=name)):
                types[name] = ast.unparse(node.annotation)
            case ast.Assign(targets=[ast.Attribute(attr=name)], value=ast.Name(id=value)) if name == value:
                types[name] = types[name] or arguments.get(name, "")
    return types


def _declared_fields(kind: type) -> dict[str, Field]:
    """Return the attributes that the body of a class annotates or assigns."""
    lines, classes = _module_source(kind.__module__)
    body = classes[kind.__name__].body
    fields = {}
    for node, following in zip_longest(body, body[1:]):
        if isinstance(node, ast.AnnAssign):
            name, annotation = ast.unparse(node.target), ast.unparse(node.annotation)
        elif isinstance(node, ast.Assign) and isinstance(node.value, ast.Constant):
            name, annotation = ast.unparse(node.targets[0]), ""
        else:
            continue
        default = ast.unparse(node.value) if node.value else ""
        annotation = re.sub(r"^ClassVar\[(.*)\]$", r"\1", annotation)
        fields[name] = Field(annotation, default, _description(node, following, lines))
    return fields


def _description(node: ast.stmt, following: ast.stmt | None, lines: list[str]) -> str:
    """Return the string below a field, or else the comment beside it, or else the comment above it."""
    if isinstance(following, ast.Expr) and isinstance(following.value, ast.Constant):
        return str(following.value.value)
    rest_of_line = lines[(node.end_lineno or node.lineno) - 1].encode()[node.end_col_offset :].decode()
    above = takewhile(lambda line: line.lstrip().startswith("#"), reversed(lines[: node.lineno - 1]))
    comments = [rest_of_line] if rest_of_line else reversed(list(above))
    return re.sub(r"# (noqa|type):.*|# ", "", " ".join(comments)).strip()
