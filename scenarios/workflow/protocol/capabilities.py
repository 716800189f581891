"""The resources that each worker can run."""

from collections.abc import Mapping
from fnmatch import fnmatchcase

from msgspec import Struct

from engine.base.errors import ParameterError, abbreviate


class Capabilities(Struct, frozen=True):
    """Glob patterns of resources, by worker name. A worker that is not listed can run every resource."""

    patterns: Mapping[str, tuple[str, ...]] = {}

    def allows(self, worker: str, resource: str) -> bool:
        """Return whether the worker with this name can run `resource`."""
        patterns = self.patterns.get(worker)
        return patterns is None or any(fnmatchcase(resource, pattern) for pattern in patterns)


def parse_capabilities(text: str) -> Capabilities:
    """Parse a text such as `w-1=stock:*,shipping:*; w-2=payments:*`. Raises ParameterError."""
    patterns: dict[str, tuple[str, ...]] = {}
    for entry in filter(str.strip, text.split(";")):
        worker, _, resources = map(str.strip, entry.partition("="))
        if not (worker.startswith("w-") and worker.removeprefix("w-").isdecimal() and resources):
            raise ParameterError(
                f"capabilities: {abbreviate(entry.strip())!r} is invalid; write a worker and its resources, "
                "such as w-1=stock:*,shipping:*; w-2=payments:*"
            )
        patterns[worker] = (*patterns.get(worker, ()), *map(str.strip, resources.split(",")))
    return Capabilities(patterns)
