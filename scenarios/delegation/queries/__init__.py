"""Facts about the whole run of each side, which no agent can see."""
