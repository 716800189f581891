"""An author can import every type that a public view needs."""

from typing import ClassVar, get_args, get_origin, get_type_hints

from engine import api
from engine.base.viewdata.main_view import MainViewPart

SET_BY_SWARMSCOPE = {
    "CallList": {"attachments", "filter"},
    "Guide": {"charts"},  # the help adds the charts that are on the screen
    "MetricView": {"control_heading"},
    "Passage": {"summary"},
    "SpaceTime": {"lanes", "marks", "work", "folds"},  # the function `spacetime` builds it
    "StageView": {"causes"},
}


def engine_types_in(annotation):
    if isinstance(annotation, type) and annotation.__module__.startswith("engine."):
        yield annotation
    if get_origin(annotation) is not ClassVar:
        for argument in get_args(annotation):
            yield from engine_types_in(argument)


def test_only_fields_that_swarmscope_sets_have_internal_types():
    public = {value for value in vars(api).values() if isinstance(value, type)}
    views = [value for value in public if value.__module__.startswith("engine.base.viewdata.")]
    internal = {}
    for view in views:
        for field, annotation in get_type_hints(view).items():
            if set(engine_types_in(annotation)) - public - {MainViewPart}:  # whose subclasses are public
                internal.setdefault(view.__name__, set()).add(field)
    assert internal == SET_BY_SWARMSCOPE
