"""The chair and the voters, and everything that they know, send and report.

    Robert's Rules of Order, §§40, 44, 45     roles.py
    Zwicker 2016                              choice/rules.py and choice/profiles.py
    Gifford 1979                              the weights in choice/tally.py, and the quorum in params.py
    Ford 2002                                 choice/delegation.py
    Mattei & Walsh 2013 (ballot files)        preflib.py

`spec.py` lists who may send each of the `messages.py`.
"""
