"""Former names of attributes, which stored conditions and selectors may use."""

GADGET_NODE = {"voted": "last_voted_epoch"}
