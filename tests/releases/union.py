"""The union of the public surfaces of all releases. To add a new release, run `python -m tests.releases.union`."""

import json
import math
from pathlib import Path

from tests.releases.class_names import add_new_classes
from tests.releases.surface import outputs, surface

UNION = Path(__file__).with_name("surface.json")
BOUNDS = {"low": -math.inf, "high": math.inf}

# The keys of `answers` are the wording of a tutorial's choices. Like help texts, they may change (docs/upgrading.md).
ANSWER_TEXTS = "experiments.steps.ask.answers."


def load(path):
    """Read a surface."""
    return without_findings(json.loads(path.read_text("utf-8")))


def without_findings(found):
    """Whether a run has findings is a result, which may be corrected. The output of `analyze` has the same keys."""
    for scenario in found["scenarios"].values():
        scenario["run_json"] = [key for key in scenario["run_json"] if "findings." not in key]
    return found


def breaks(old, new, path=()):
    """The paths of everything in the surface `old` that `new` lacks or has changed."""
    if isinstance(old, list):
        return {"/".join((*path, one)) for one in old if one not in new and not one.startswith(ANSWER_TEXTS)}
    if not isinstance(old, dict):
        return set() if is_compatible(path, old, new) else {"/".join(path)}
    found = set()
    if path[-2:-1] == ("parameters",):
        old, new = BOUNDS | old, BOUNDS | new
    for key, value in old.items():
        found |= breaks(value, new[key], (*path, key)) if key in new else {"/".join((*path, key))}
    return found


def is_compatible(path, old, new):
    if path[0] == "python":
        return old is None or (new is not None and accepts_same_calls(old.split(), new.split()))
    if path[0] == "actions":
        return True  # settings files name the id; its default key may change
    if path[-1] == "low":
        return new <= old
    if path[-1] == "high":
        return new >= old
    return new == old


def accepts_same_calls(old, new):
    """Whether every call that fits the arguments `old` means the same with the arguments `new`."""
    old_positions, new_positions = ([one.rstrip("=") for one in args if one[0] not in ":*"] for args in (old, new))
    if new_positions[: len(old_positions)] != old_positions:
        return False
    had_default, has_default = ({one.strip(":="): one.endswith("=") for one in args} for args in (old, new))
    required = {name for name, is_optional in has_default.items() if not is_optional and name[0] != "*"}
    return had_default.keys() <= has_default.keys() and all(had_default.get(name) is False for name in required)


def add_release(release, path=UNION):
    """Add the surface `release` to the union in `path`. Raises ValueError if it breaks an earlier release.

    A surface that breaks nothing has every earlier name, and accepts every earlier call, so it is the new union.
    """
    if broken := breaks(load(path), release):
        raise ValueError(f"this version removes or changes {', '.join(sorted(broken))}; restore these names first")
    path.write_text(json.dumps(release, indent=1, ensure_ascii=False) + "\n", encoding="utf-8")


if __name__ == "__main__":
    add_release(without_findings(surface()) | {"outputs": outputs()})
    add_new_classes()
