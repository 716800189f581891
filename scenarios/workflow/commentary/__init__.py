"""What happened and why: the guide, the status line, the stories and the tutorials."""
