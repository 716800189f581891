"""The run and the files that the server offers to every visitor."""

from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from app.entry.serve.site import ServeError
from app.runs.exercises.lookup import names_exercise
from app.runs.live.session import Session, ViewingOptions
from scenarios.inputs.parameters import input_files
from scenarios.inputs.text import user_path
from scenarios.registry import find, is_file_name

OFFER_FILE = ".offer"
"""The pickled `Offer`, in the visitor's folder."""
DOWNLOADS_FOLDER = ".downloads"
"""The folder, in the visitor's folder, that holds each download as KEY/NAME."""


class Offer(NamedTuple):
    """The run that opens first (None for the menu), and the files on the server that it needs."""

    session: Session | None = None
    viewing: ViewingOptions = ViewingOptions()
    shared_files: frozenset[Path] = frozenset()


def offer_session(session: Session, viewing: ViewingOptions) -> Offer:
    """Return an offer of `session`, with absolute paths. Raises SwarmscopeError."""
    inputs = {name: _shared_file(path) for name, path in input_files(find(session.scenario), session.params).items()}
    session = replace(session, params={**session.params, **{name: str(path) for name, path in inputs.items()}})
    files = list(inputs.values())
    if is_file_name(session.scenario):
        files.append(_shared_file(user_path(session.scenario)))
        session = replace(session, scenario=str(files[-1]))
    if names_exercise(find(session.scenario), session.tutorial):
        files.append(_shared_file(user_path(session.tutorial)))
        session = replace(session, tutorial=str(files[-1]), experiment=str(files[-1]))
    return Offer(session, viewing, frozenset([file.resolve() for file in files]))


def _shared_file(path: Path) -> Path:
    """Return the absolute path of a file. A symbolic link keeps its name, because the suffix selects a reader."""
    if not path.is_file():
        raise ServeError(f"{path} is not a regular file, so it cannot be read for each visitor; name a file")
    return path.parent.resolve() / path.name
