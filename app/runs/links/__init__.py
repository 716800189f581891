"""Links: web addresses whose fragment names a demo or holds a whole run.

docs/reference/link-format.md specifies the format.
"""
