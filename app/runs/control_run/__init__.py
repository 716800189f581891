"""The control run, which is the same run without a fault, and what Swarmscope concludes from it."""
