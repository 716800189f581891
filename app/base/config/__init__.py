"""The user's TOML files, and the limits that options set. `app/ui/settings` applies the settings and themes."""
