"""Names from earlier releases, which conditions, selectors and programs may still use."""

STATES = {
    "has closed": "closed",
    "collects": "collecting",
    "thinks": "deciding",
    "waits": "waiting",
}
