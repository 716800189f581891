"""The program's name, its exit statuses, and what each way to start it sets up."""

PROGRAM = "swarmscope"
COMPLETION_VARIABLE = "_SWARMSCOPE_COMPLETE"
VISITOR_VARIABLE = "_SWARMSCOPE_VISITOR"

EXIT_FAILED = 1  # A safety invariant was violated, scenario code raised an exception, or a check failed.
EXIT_USAGE = 2
EXIT_INTERNAL_ERROR = 70
EXIT_SIGNAL_BASE = 128  # The number of the signal is added.
EXIT_INTERRUPTED = 130
EXIT_BROKEN_PIPE = 141

OUT_OF_MEMORY_MESSAGE = "out of memory; use a smaller input file or fewer agents, or allow more memory"
INTERNAL_ERROR_MESSAGE = "this is a bug in Swarmscope, or in your custom scenario; see the traceback above"

GC_THRESHOLDS = 100_000, 2, 3
"""Garbage collector thresholds.

Python's defaults scan all objects every few frames, which delays key presses and the first frame. The program creates
few reference cycles, so it can collect much less often.
"""
