"""Actions and the keys that run them: the defaults and the user's changes."""
