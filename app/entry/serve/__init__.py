"""`swarmscope serve`: the application in a browser. docs/reference/hosting.md describes it.

In the server's process, `server.py` handles requests, `site.py` authorizes them, and `process.py` starts a process for
each visitor. In that process, `visitor.py` runs the application, and `app/base/system/sandbox.py` confines it.
`page/` is the web page.
"""
