"""Facts about a whole run, which no replica can see, such as the conflicts among its updates."""
