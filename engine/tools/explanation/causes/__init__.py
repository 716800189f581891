"""Describes the fault that caused a warning or a harm."""
