"""The inspector, which shows the state of an agent or the details of a message."""
