"""Puts a site into its folder.

A site is `index.html`, `licences.txt`, and a folder of assets that is named after their hash. Replacing `index.html`
therefore switches to the new site in one step, and a browser's cache never mixes two versions. Other files in the
folder, such as `.git` or `CNAME`, stay.
"""

import re
import shutil
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from string import Template

from app.base.storage.files import replace_file
from app.entry.site.scripts import PAGE
from app.entry.site.sources import Files
from app.entry.site.tools import SiteError

INDEX_FILE = "index.html"
LICENCES_FILE = "licences.txt"
MARKER = b'<meta name="generator" content="swarmscope site">'
_ASSETS_FOLDER = re.compile(r"swarmscope-[0-9a-f]{16}")


def check_folder(folder: Path) -> None:
    """Raise SiteError unless `folder` is new, is a site, or has only hidden files and assets. Raises OSError too."""
    if not folder.exists():
        return
    if not folder.is_dir():
        raise SiteError(f"{folder} is not a folder; name a new or an empty folder")
    index = folder / INDEX_FILE
    if index.is_file() and MARKER in index.read_bytes():
        return
    if any(not entry.name.startswith(".") and not _is_assets_folder(entry) for entry in folder.iterdir()):
        raise SiteError(f"{folder} has other files and is not a Swarmscope site; name a new or an empty folder")


def write_site(folder: Path, assets: Files, licences: bytes) -> None:
    """Write the site. If that fails, an older site still works. Raises SwarmscopeError or OSError."""
    check_folder(folder)
    target = folder / f"swarmscope-{_hash(assets)}"
    page = Template((PAGE / INDEX_FILE).read_text(encoding="utf-8")).substitute(assets=target.name)
    is_new_folder, has_same_assets = not folder.exists(), target.exists()
    try:
        for name, content in assets.items():
            replace_file(target / name, content)
        replace_file(folder / INDEX_FILE, page.encode())
    except BaseException:
        if not has_same_assets:
            shutil.rmtree(target, ignore_errors=True)
        if is_new_folder:
            with suppress(OSError):
                folder.rmdir()
        raise
    replace_file(folder / LICENCES_FILE, licences)
    for entry in folder.iterdir():
        if _is_assets_folder(entry) and entry != target:
            shutil.rmtree(entry, ignore_errors=True)


def _is_assets_folder(entry: Path) -> bool:
    return _ASSETS_FOLDER.fullmatch(entry.name) is not None


def _hash(files: Files) -> str:
    digests = [name.encode() + sha256(content).digest() for name, content in sorted(files.items())]
    return sha256(b"".join(digests)).hexdigest()[:16]
