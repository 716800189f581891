"""The one judge of a run: whether work has stopped, whether the run has recovered, and what the faults cost."""
