"""The connection between a relay and the screens that are attached to it.

A screen mirrors the relay's run from its commands, and sends the user's commands back. Both exchange lines of JSON on a
socket that only the user can open.

    protocol.py     the messages
    sockets.py      where relays listen, and how a screen finds one
    publisher.py    the relay's side
    mirror.py       the screen's side
"""
