"""The counters of a run of `generals`."""

from engine.declarations.counters import Count

CAMPAIGNS = Count("campaigns")  # also the number of the latest one
JUDGED = Count("judged")  # the number of the latest campaign that has a verdict
FAILED_CAMPAIGNS = Count("failed campaigns")
MISSING_ORDERS = Count("missing orders")  # campaigns whose commander stopped before it sent the order
SENT_BEFORE = Count("sent before")  # the messages of all campaigns before the latest one
