"""A bounded dict, so that incoming messages cannot exhaust an agent's memory."""

from collections.abc import Hashable


class Recent[K: Hashable, V](dict[K, V]):
    """A least-recently-used dict with at most `most` entries, ordered oldest first."""

    def __init__(self, most: int) -> None:
        super().__init__()
        self.most = most

    def put(self, key: K, value: V) -> None:
        """Store `value` under `key`, and evict the oldest entry if the dict is over its limit."""
        self.pop(key, None)
        self[key] = value
        if len(self) > self.most:
            del self[next(iter(self))]

    def use(self, key: K) -> V | None:
        """Return the value of `key` and mark it as recently used, or return None."""
        if key not in self:
            return None
        self[key] = value = self.pop(key)
        return value

    def is_new(self, key: K, value: V) -> bool:
        """Store `value` unless `key` is present. Return whether it was absent."""
        if key in self:
            return False
        self.put(key, value)
        return True

    def __reduce__(self) -> tuple[object, ...]:
        return (Recent, (self.most,), None, None, iter(self.items())) if self else (Recent, (self.most,))
