"""The phases of a test."""

from enum import StrEnum


class Phase(StrEnum):
    """The phases in order. A workload without final reads passes through that phase at once."""

    SETUP = "setup"
    LOAD = "load"
    RECOVERY = "recovery"
    FINAL_READS = "final-reads"
    END = "end"
