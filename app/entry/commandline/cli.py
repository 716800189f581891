"""The process entry point. It sets up the standard streams and maps each error to a message and an exit status."""

import gc
import os
import sys
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from app.base.reports.plaintext import print_error
from app.base.storage.files import discard_buffered_output
from app.base.system.platforms import IS_WINDOWS, is_broken_pipe
from app.entry.commandline.screen import open_menu
from app.program import (
    COMPLETION_VARIABLE,
    EXIT_BROKEN_PIPE,
    EXIT_INTERNAL_ERROR,
    EXIT_INTERRUPTED,
    EXIT_SIGNAL_BASE,
    EXIT_USAGE,
    GC_THRESHOLDS,
    INTERNAL_ERROR_MESSAGE,
    OUT_OF_MEMORY_MESSAGE,
)
from engine.base.errors import SwarmscopeError
from engine.base.install import require_zstd


def main(args: Sequence[str] | None = None) -> int:
    """Run the command line with `args` (default: `sys.argv`) and return the exit status."""
    gc.set_threshold(*GC_THRESHOLDS)
    _set_up_streams()
    try:
        return _run_command(args)
    finally:
        _flush_output()


def _flush_output() -> None:
    """Flush the output streams, and discard what cannot be written.

    Otherwise Python retries at exit, prints its own error and changes the exit status.
    """
    for stream in (sys.stdout, sys.stderr):
        try:
            stream.flush()
        except OSError, ValueError:
            discard_buffered_output(stream)


def _run_command(args: Sequence[str] | None) -> int:
    try:
        status = _dispatch(list(sys.argv[1:] if args is None else args))
        if status < EXIT_SIGNAL_BASE:  # After a signal, the terminal may be gone.
            sys.stdout.flush()
        return status
    except KeyboardInterrupt:
        print_error("interrupted")
        return EXIT_INTERRUPTED
    except SwarmscopeError as error:
        print_error(str(error))
        return EXIT_USAGE
    except MemoryError as error:
        error.__traceback__ = error.__context__ = None  # This frees what the command had allocated.
        print_error(OUT_OF_MEMORY_MESSAGE)
        return EXIT_USAGE
    except OSError as error:
        if is_broken_pipe(error):
            return EXIT_BROKEN_PIPE  # The reader closed the pipe, as `| head` does.
        print_error(f"{error.filename or 'standard output'}: {error.strerror or error}")
        return EXIT_USAGE
    except BaseException:  # Scenario code can raise any exception.
        import traceback

        with suppress(OSError):
            traceback.print_exc()
        print_error(INTERNAL_ERROR_MESSAGE)
        return EXIT_INTERNAL_ERROR


def _dispatch(args: list[str]) -> int:
    require_zstd()
    if not args and COMPLETION_VARIABLE not in os.environ:
        return open_menu()  # Skipping the import of click makes the menu start faster.
    from app.entry.commandline.commands import dispatch

    return dispatch(args)


def _set_up_streams() -> None:
    """Connect missing standard streams (`>&-`) to the null device, and make output replace unencodable characters.

    On Windows, files and pipes get the same bytes as on other systems, instead of a code page and CRLF.
    """
    for name, mode in (("stdin", "r"), ("stdout", "w"), ("stderr", "w")):
        stream = getattr(sys, name)
        if stream is None:
            setattr(sys, name, Path(os.devnull).open(mode, encoding="utf-8"))  # noqa: SIM115
        elif mode == "w" and hasattr(stream, "reconfigure"):
            stream.reconfigure(errors="replace")
            if IS_WINDOWS and not stream.isatty():
                encoding = None if os.environ.get("PYTHONIOENCODING") else "utf-8"
                stream.reconfigure(encoding=encoding, errors="replace", newline="\n")
