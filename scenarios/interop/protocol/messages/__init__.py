"""The messages of each protocol. Encoded as JSON, a message is exactly the body that the protocol sends over HTTP."""
