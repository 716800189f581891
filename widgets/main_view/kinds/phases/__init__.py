"""The votes of replicas in each phase."""
