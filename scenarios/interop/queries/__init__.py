"""Facts about a whole run, which no agent can see."""
