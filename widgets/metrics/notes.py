"""The name of the metrics' recent window, and the caveat about luck."""

from collections.abc import Sequence

from engine.base.viewdata.panes import MetricView
from widgets.kit.text import clean


def window_names(metrics: Sequence[MetricView]) -> list[str]:
    """Return the name of each recent window, such as `last 3s`. The sides of a side-by-side run have their own."""
    return list(dict.fromkeys([metric.window_name for metric in metrics if metric.window]))


def window_titles(metrics: Sequence[MetricView], *, marks_totals: bool = True) -> list[str]:
    """Return the ways to name the recent window in the title bar, longest first, or only "" if there is none.

    `last 3s` would seem to cover a total that is not marked `so far`. The shorter forms say what they cover.
    """
    names = window_names(metrics)
    if not names:
        return [""]
    lengths = "/".join([name.removeprefix("last ") for name in names])
    brief = [f"rates: {' or '.join(names)}", f"rate {lengths}", lengths]
    return [" or ".join(names), *brief] if marks_totals else brief


def luck_caveat(metrics: Sequence[MetricView]) -> tuple[str, ...]:
    """Return the warning that the values differ from those of the control run by chance, longest first, if any."""
    source = next((clean(metric.luck) for metric in metrics if metric.luck and metric.control), "")
    return (f"differences include {source} luck", f"includes {source} luck") if source else ()
