"""Finds the faults that caused a violation, a warning or a harm, by replaying the run without them."""
