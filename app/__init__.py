"""The application, in four layers. Each imports only those below it.

entry/  the ways to start Swarmscope: the command line, a browser and a web server
ui/     the Textual application: screens, keys, settings and the terminal
runs/   plays, rewinds, records, searches and exports runs, without a screen
base/   the operating system, files and text output
"""

import os

from app.program import VISITOR_VARIABLE

# This runs in every process that a visitor of `swarmscope serve` causes, however that process was started.
if VISITOR_VARIABLE in os.environ:
    from app.base.system.sandbox import confine

    confine()
