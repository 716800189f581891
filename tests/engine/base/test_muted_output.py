"""Muting affects only its own thread, and always gives the streams back."""

import sys
from contextvars import Context
from threading import Thread

from engine.base.muted_output import muted_output


def test_only_the_muted_thread_is_silent(capsys):
    with muted_output():
        print("hidden")
        print("hidden", file=sys.stderr)
        other = Thread(target=Context().run, args=(print, "shown"))
        other.start()
        other.join()
    assert capsys.readouterr() == ("shown\n", "")


def test_overlapping_blocks_restore_the_streams():
    before = sys.stdout, sys.stderr
    blocks = [(Context(), muted_output()) for _ in range(2)]
    for context, block in blocks:
        context.run(block.__enter__)
    for context, block in blocks:
        context.run(block.__exit__, None, None, None)
    assert (sys.stdout, sys.stderr) == before
