"""The guide, the status line, the stories, the reasons and the tutorials."""
