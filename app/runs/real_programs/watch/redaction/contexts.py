"""Keeps the end of a streamed text, so that a secret is followed into the next chunk."""

from collections.abc import Iterable

from app.runs.real_programs.watch.redaction.spans import Span
from app.runs.real_programs.watch.redaction.values import line_before

CONTEXT_CHARS = 200  # of a stream's earlier chunks; enough for a name
ESCAPED_CONTEXT_CHARS = 2_000  # the same where escapes lengthen the text
MAX_CONTEXT_CHARS = 16_000  # while a secret value continues
MAX_FOLLOWED_CHARS = MAX_CONTEXT_CHARS + ESCAPED_CONTEXT_CHARS
MAX_CONTEXTS = 100  # of one stream, in which the chunks of several artifacts may alternate
MAX_CONTINUED_ARTIFACTS = 5  # the last ones of a task, to which later chunks may add


def context_after(text: str, spans: Iterable[Span]) -> str:
    """Return the end of a streamed `text`, with the name of any secret value that may continue."""
    length = ESCAPED_CONTEXT_CHARS if "\\" in text[-ESCAPED_CONTEXT_CHARS:] else CONTEXT_CHARS
    continuing = [span.start - span.name_distance for span in spans if span.end >= len(text) - CONTEXT_CHARS]
    start = max(0, min([one for one in continuing if len(text) - one <= MAX_CONTEXT_CHARS], default=len(text)) - length)
    start -= len(line_before(text, start))  # the end of a line of code could be taken for a setting
    quote = "'\n" if "'" in text[:start] else ""  # it may open a repr, which changes the meaning of later escapes
    return quote + text[start:]


def load_context(contexts: dict[str, str], source: str, artifact: str) -> str:
    """Return the context of `artifact`. A new artifact continues the latest text from its `source`."""
    return contexts.get(f"{source} {artifact}", contexts.get(source, ""))


def store_context(contexts: dict[str, str], source: str, artifact: str, context: str) -> None:
    """Record the latest `context` of `artifact` and of its `source`, and forget the oldest ones."""
    for key in (f"{source} {artifact}", source):
        contexts.pop(key, None)
        contexts[key] = context
    for key in list(contexts)[:-MAX_CONTEXTS]:
        del contexts[key]
