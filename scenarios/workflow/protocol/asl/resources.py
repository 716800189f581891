"""The built-in resource and its settings, and the suffixes of resources that wait."""

APPROVE = "swarmscope:approve"
"""The Resource of a Task that is a vote. Its TimeoutSeconds is the deadline."""
QUORUM = "Quorum"
"""The argument of that Task that sets the number of yes votes that it needs."""
REJECTED = "Approval.Rejected"
"""The error of that Task when it can no longer get those votes."""
DEFAULT_VOTE_SECONDS = 60

CALLBACK_SUFFIX = ".waitForTaskToken"
WAITING_SUFFIXES = (CALLBACK_SUFFIX, ".sync", ".sync:2")
