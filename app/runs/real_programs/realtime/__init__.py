"""Runs whose agents are real programs. Nothing here knows a particular protocol.

Whatever a program does becomes a command of an ordinary deterministic scenario, so a recording replays without the
program. The scenario answers through notes.

    run.py          `RealTimeRun` keeps a simulation at the wall clock, and connects it to a `Source` of commands
    launch.py       sets up a run and its recording; headless.py and screens/real_programs/real_time.py serve it
    follower.py     the screen's own copy of that run, which can pause and rewind
    processes.py    starts, stops and kills programs, and collects their output
    guardian.py     the parent process of each program; it cleans up even after Swarmscope is killed
    delays.py       measures how long Swarmscope and the programs wait for a processor
    fake_clock.py   hides pauses from programs, with libfaketime
"""
