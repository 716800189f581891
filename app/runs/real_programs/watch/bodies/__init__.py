"""The bodies of messages and spans. A command holds the start of a body, and an attachment of the run holds all of it.

body.py    redacts the start of a body, which is quick
keeper.py  adds the attachments to the run, and drops the oldest
worker.py  the process that redacts long bodies, so that traffic does not wait for it
"""
