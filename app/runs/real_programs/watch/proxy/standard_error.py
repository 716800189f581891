"""Collects the standard error of a stdio server, and redacts it."""

from app.runs.real_programs.watch.proxy.rich_logs import unwrap_records
from app.runs.real_programs.watch.redaction import Redactor
from engine.base.printable import strip_escape_sequences
from scenarios.real_programs.proxy.standard_error import MAX_LOG_CHARS

CONTEXT_BYTES = 16_000  # kept before the text that is shown, because a secret may start there


class StandardErrorBuffer:
    """Holds the end of the output since the last `take`. A traceback usually comes last, so the start is dropped."""

    def __init__(self, redactor: Redactor) -> None:
        self._redactor = redactor
        self._data = bytearray()
        self._omitted = 0
        self._context = ""

    def feed(self, chunk: bytes) -> None:
        self._data += chunk
        if (excess := len(self._data) - MAX_LOG_CHARS - CONTEXT_BYTES) > 0:
            del self._data[:excess]
            self._omitted += excess

    def take(self, *, is_last: bool = False) -> tuple[int, str]:
        """Return the number of omitted bytes, and the redacted lines that follow them.

        An unfinished line stays in the buffer unless `is_last`, because half of a secret cannot be recognized.
        """
        end = len(self._data) if is_last else self._data.rfind(b"\n") + 1
        if end <= (CONTEXT_BYTES if self._omitted else 0):
            return 0, ""
        whole = _decode(self._data[:end]).removesuffix("\n")
        start = max(len(whole) - MAX_LOG_CHARS, len(_decode(self._data[:CONTEXT_BYTES])) if self._omitted else 0)
        skipped, text = whole[:start], whole[start:]
        del self._data[:end]
        omitted, self._omitted = self._omitted + len(skipped.encode()), 0
        context, text = (f"{self._context}\n{skipped}", text) if skipped else (self._context, f"\n{text}")
        shown, self._context = self._redactor.log_chunk(
            context, text, 2 * MAX_LOG_CHARS
        )  # redaction can lengthen a text
        return omitted, shown.removeprefix("\n")


def _decode(data: bytearray) -> str:
    """Return `data` as text without colour codes and wrapping, which could hide a secret from redaction."""
    return unwrap_records(strip_escape_sequences(data.decode(errors="replace")).replace("\r\n", "\n"))
