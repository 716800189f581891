"""The option `--strict`, which `run`, `check`, `hunt` and `node` share."""

import click

from app.base.reports.plaintext import print_error
from app.program import EXIT_FAILED

strict_option = click.option(
    "--strict",
    is_flag=True,
    help="For CI: also fail on an inconclusive or incomplete result.",
)


def strict_status(problem: str, *, strict: bool) -> int:
    """Return the exit status of a result without a violation. With `strict`, a `problem` is printed and fails it."""
    if not (strict and problem):
        return 0
    print_error(f"--strict: {problem}")
    return EXIT_FAILED
