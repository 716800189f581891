"""Hands the output files of a visitor to the browser, for `swarmscope serve` and the static site."""

from typing import Any

from textual.app import App

from app.base.storage.files import remove_file


def send_download(app: App[Any], file: str) -> None:
    """Send `file` to the browser as a download, and remove it from the visitor's folder. Raises FileError."""
    try:
        app.deliver_binary(file, mime_type="application/octet-stream")
    finally:
        remove_file(file)
