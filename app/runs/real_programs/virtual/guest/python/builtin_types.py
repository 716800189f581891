"""Changes attributes of built-in types, which Python normally forbids."""

from __future__ import annotations

import gc
import sys


def set_type_attribute(kind: type, name: str, value: object) -> None:
    """Set an attribute of the built-in type `kind`. A special method applies only to subclasses defined afterwards.

    A subclass in its place would break `isinstance` for the instances that built-in code creates.
    """
    [attributes] = gc.get_referents(vars(kind))
    _replaced.append(attributes.get(name))
    attributes[name] = value
    (getattr(sys, "_clear_internal_caches", None) or sys._clear_type_cache)()


_replaced: list[object] = []  # The interpreter's caches may still point to these, without a reference.
