"""The guide, the stories and the tutorials."""
