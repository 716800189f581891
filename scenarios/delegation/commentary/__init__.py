"""What happened and why: the guide, the status line and the tutorials."""
