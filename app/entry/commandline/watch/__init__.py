"""`swarmscope watch`: one file for each subcommand. group.py lists them, and options.py has what they share."""
