"""The code that runs in Pyodide, in the static site's web worker. docs/browser.md describes the site.

`main.py` has the functions that the worker calls. `driver.py` and `application.py` connect the application to the page,
through the interface in `host.py`. `guest.py` and `trial.py` run while the site is built. The other modules replace
what a browser lacks.
"""
