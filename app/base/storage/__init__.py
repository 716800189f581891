"""Safe writing of output files, and the state that Swarmscope keeps between runs."""
