"""The operating system: platform differences, signals, worker processes and the confinement of visitors."""
