"""The help screen: the guide to the scenario, followed by the keys and the commands."""
