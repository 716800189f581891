"""The syntax of a link, and the compression of the recording in it."""

import os
import re
import zlib
from base64 import b64decode, urlsafe_b64encode

from engine.base.errors import SwarmscopeError

VERSION = 1
MAX_LINK_CHARACTERS = 32_000
MAX_RECORDING_BYTES = 1_000_000
"""The size of a link's recording after decompression."""
LINK_LABEL = "the link"
"""The name of a link in messages, in place of a file name."""
SHARE_THE_RECORDING = "share its recording instead"

_WEB_ADDRESS = re.compile(r"https?://[^/?#\s]\S*", re.IGNORECASE)


class LinkError(SwarmscopeError):
    """A link cannot be read or written."""


def is_link(name: str) -> bool:
    """Return whether `name`, where a file is expected, is a link or its fragment."""
    return name.lstrip().lower().startswith(("http://", "https://", "#")) and not os.path.lexists(name)


def site_address(text: str) -> str:
    """Return the web address `text` without its fragment. Raises LinkError."""
    address = text.strip().partition("#")[0]
    if not (_WEB_ADDRESS.fullmatch(address) and address.isprintable()):
        raise LinkError(f"{text[:80]!r} is not the address of a site; write it like https://example.org/swarmscope/")
    return address


def pack(recording: str) -> str:
    """Return the text of a recording as URL-safe characters. Raises LinkError if it is too large."""
    content = recording.encode()
    if len(content) > MAX_RECORDING_BYTES:
        raise LinkError(f"the run has too many commands for a link; {SHARE_THE_RECORDING}")
    data = urlsafe_b64encode(zlib.compress(content, 9)).decode().rstrip("=")
    # Markdown and mail programs leave a final `_` or `-` out of a link. `unpack` ignores the added letter.
    return data if data[-1].isalnum() else f"{data}A"


def unpack(data: str) -> str:
    """Reverse `pack`. Text after the data, such as the full stop of a sentence, is ignored. Raises LinkError."""
    letters = re.split(r"[^A-Za-z0-9_-]", data, maxsplit=1)[0]
    if len(letters) % 4 == 1:  # This letter cannot complete a byte.
        letters = letters[:-1]
    decompressor = zlib.decompressobj()
    try:
        compressed = b64decode(letters + "=" * (-len(letters) % 4), altchars="-_")
        content = decompressor.decompress(compressed, MAX_RECORDING_BYTES + 1)
        if len(content) > MAX_RECORDING_BYTES:
            raise LinkError(f"the run in the link exceeds the limit of {MAX_RECORDING_BYTES:,} bytes; ask for its file")
        if not decompressor.eof:
            raise LinkError("the link is truncated; copy all of it again")
        return content.decode()
    except zlib.error, UnicodeDecodeError:
        raise LinkError("the link is damaged; copy all of it again") from None
