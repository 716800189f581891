"""The dialect of python-jsonpath for filters. Import this module on first use, because the library loads slowly."""

import re

from jsonpath import JSONPathEnvironment
from jsonpath.function_extensions import ExpressionType, FilterFunction

from scenarios.workflow.protocol.asl.jsonata_engine import matches_regex


class _Match(FilterFunction):
    """The library's `match` and `search`. `around` is the pattern of the text before and after a match."""

    arg_types = [ExpressionType.VALUE, ExpressionType.VALUE]  # noqa: RUF012 - the library declares a list
    return_type = ExpressionType.LOGICAL

    def __init__(self, around: str) -> None:
        self._around = around

    def __call__(self, text: object, pattern: object) -> bool:
        if not (isinstance(text, str) and isinstance(pattern, str)):
            return False
        try:
            return matches_regex(text, re.compile(f"{self._around}(?:{pattern}){self._around}"))
        except re.error:
            return False


class _Filters(JSONPathEnvironment):
    """Gives regular expressions to an engine that has a step limit, because one in `re` can run forever."""

    def setup_function_extensions(self) -> None:
        super().setup_function_extensions()
        self.function_extensions |= {"match": _Match(""), "search": _Match(r"[\s\S]*?")}

    def compare(self, left: object, operator: str, right: object) -> bool:
        if operator == "=~" and isinstance(left, str) and isinstance(right, re.Pattern):
            return matches_regex(left, right)
        return super().compare(left, operator, right)


FILTERS = _Filters()
