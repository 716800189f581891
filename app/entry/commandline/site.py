"""`swarmscope site`: write Swarmscope as a static web site."""

import sys
from pathlib import Path

import click

from app.base.reports.plaintext import print_text
from app.base.storage.files import shell_quote
from app.entry.commandline.types import UserPath


@click.command()
@click.argument("folder", type=UserPath())
@click.option(
    "--scenario",
    "scenario_files",
    multiple=True,
    type=UserPath(),
    metavar="FILE",
    help="Include the scenario in this Python file. Can be repeated.",
)
@click.option(
    "--exercise",
    "exercise_paths",
    multiple=True,
    type=UserPath(),
    metavar="FILE",
    help="Include this exercise file, and print its link. Can be repeated.",
)
def site(folder: str, scenario_files: tuple[str, ...], exercise_paths: tuple[str, ...]) -> None:
    """Write Swarmscope as a static web site.

    The site runs in the visitor's browser, so any web host can serve it. FOLDER must be new, empty or an earlier site.
    Needs Node.js, npm and pip. The first build downloads about 15 MB.
    """
    from app.entry.site.exercises import collect_exercises
    from app.entry.site.site import build_site

    if not folder:
        raise click.UsageError("FOLDER is empty; name a folder, such as public")
    scenarios = [Path(file) for file in scenario_files]
    exercises = collect_exercises([Path(file) for file in exercise_paths], scenarios)
    size = build_site(Path(folder), scenarios, _announce, exercises)
    own = ", ".join(scenario_files) or "none; every build needs --scenario for each of them"
    print_text(f"Scenarios of your own: {own}")
    for exercise in exercises:
        print_text(f"Exercise {exercise.name}: append #{exercise.fragment} to the site's address")
    print_text(f"Wrote the site to {folder} ({size / 1e6:.0f} MB). To try it, run this and open http://localhost:8000/")
    print_text(f"    python -m http.server --bind localhost --directory {shell_quote(folder)}")


def _announce(step: str) -> None:
    print_text(step, err=True)
    sys.stderr.flush()
