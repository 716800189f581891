"""The network view of the Messages pane: trails in lanes and in a picture of the agents, and the list of messages."""
