"""Reads the annotations of an author's code, which may use aliases and names that exist only for type checkers."""

from __future__ import annotations

import inspect
from annotationlib import Format, get_annotations
from collections.abc import Callable, Mapping
from typing import Annotated, Any, TypeAliasType, get_origin


def parameters_by_name(function: Callable[..., Any], *, follow_wrapped: bool = True) -> Mapping[str, inspect.Parameter]:
    """Return the parameters of `function` by name."""
    return inspect.signature(function, follow_wrapped=follow_wrapped, annotation_format=Format.FORWARDREF).parameters


def annotated_names(kind: type) -> list[str]:
    """Return the names that the body of the class `kind` annotates."""
    return list(get_annotations(kind, format=Format.FORWARDREF))


def without_aliases(annotation: Any) -> Any:
    """Return what `annotation` stands for, if it or the type inside its `Annotated` was defined with `type`."""
    if isinstance(annotation, TypeAliasType):
        return without_aliases(annotation.__value__)
    if get_origin(annotation) is Annotated:
        return Annotated[without_aliases(annotation.__origin__), *annotation.__metadata__]
    return annotation
