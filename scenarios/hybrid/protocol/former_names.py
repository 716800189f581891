"""Names from earlier releases, which conditions, selectors and programs may still use."""

COMMITTEE_NODE = {"asked_for": "requested_nonces"}
GADGET_NODE = {"voted": "last_voted_epoch"}
NODE = {"guilty": "offences"}
