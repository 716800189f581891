"""What happened and why: the guide, the stories and the tutorials."""
