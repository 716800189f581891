"""`swarmscope node`: connects `scenarios/real_programs/node` to real processes, and reports the result."""
