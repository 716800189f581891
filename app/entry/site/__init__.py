"""`swarmscope site`: builds the static site. `site.py` has the steps, and `folder.py` puts the result in place.

`downloads.py` gets the packages that `package-lock.json` and `requirements.txt` pin. `sources.py` collects the Python
code, `bytecode.py` has Pyodide compile and try it (with `guest.mjs`), and `packs.py` divides it into downloads, which
`importer.py` reads in the browser. `scripts.py` collects the JavaScript, and `notices.py` the licences. `page/` has the
HTML and JavaScript: a terminal, and a web worker that runs `app/entry/browser`.
"""
