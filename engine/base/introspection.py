"""Reads the annotations of an author's code, which may use aliases and names that exist only for type checkers."""

import inspect
from annotationlib import Format, ForwardRef, get_annotations
from collections.abc import Callable, Mapping
from typing import Annotated, Any, TypeAliasType, get_args, get_origin, get_type_hints

UNDEFINED_TYPE_ERRORS = (NameError, ImportError)
"""The errors of evaluating an annotation whose type is imported under `TYPE_CHECKING`, or lazily without success."""


def parameters_by_name(function: Callable[..., Any], *, follow_wrapped: bool = True) -> Mapping[str, inspect.Parameter]:
    """Return the parameters of `function` by name."""
    return inspect.signature(function, follow_wrapped=follow_wrapped, annotation_format=Format.FORWARDREF).parameters


def annotated_names(kind: type) -> list[str]:
    """Return the names that the body of the class `kind` annotates."""
    return list(get_annotations(kind, format=Format.FORWARDREF))


def declared_types(
    owner: object, *, include_extras: bool = False, known: Mapping[str, Any] | None = None
) -> dict[str, Any]:
    """Return the type of each annotated name of a class or a function. `include_extras` keeps `Annotated`.

    A name that is undefined at run time has the type that `known` gives it, or else `Any`. A container of such a type
    loses its arguments. The result is empty if an annotation is no type, as in `peers: "a list"`.
    """
    try:
        hints = get_type_hints(owner, include_extras=include_extras, format=Format.FORWARDREF)
    except SyntaxError, TypeError:
        return {}
    return {name: _run_time_type(hint, known or {}) for name, hint in hints.items()}


def _run_time_type(annotation: Any, known: Mapping[str, Any]) -> Any:
    if isinstance(annotation, ForwardRef):
        return known.get(annotation.__forward_arg__.rpartition(".")[2], Any)
    if _is_defined(annotation):
        return without_aliases(annotation)
    origin = get_origin(annotation)
    return origin if origin in (tuple, list, set, frozenset, dict) else Any


def _is_defined(annotation: Any, aliases: tuple[TypeAliasType, ...] = ()) -> bool:
    """Return whether all names in `annotation` exist. `aliases` are those around it, which may be recursive."""
    if isinstance(annotation, TypeAliasType):
        try:
            return annotation in aliases or _is_defined(annotation.__value__, (*aliases, annotation))
        except UNDEFINED_TYPE_ERRORS:
            return False
    if (origin := get_origin(annotation)) is None:
        return not isinstance(annotation, ForwardRef)
    return all(_is_defined(part, aliases) for part in (origin, *get_args(annotation)))


def describe_undefined_type(error: Exception) -> str:
    """Return the cause and the fix of one of the `UNDEFINED_TYPE_ERRORS`."""
    return f"{error}; import it outside `if TYPE_CHECKING`" if isinstance(error, NameError) else str(error)


def without_aliases(annotation: Any) -> Any:
    """Return what `annotation` stands for, if it or the type inside its `Annotated` was defined with `type`."""
    if isinstance(annotation, TypeAliasType):
        return without_aliases(annotation.__value__)
    if get_origin(annotation) is Annotated:
        return Annotated[without_aliases(annotation.__origin__), *annotation.__metadata__]
    return annotation
