"""Links: web addresses whose fragment names a demo or holds a whole run. docs/links.md specifies the format."""
