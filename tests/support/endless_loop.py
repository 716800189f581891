"""An endless loop for scenario files, which the watchdog interrupts at once."""

from app.base.recovery import watchdog

ENDLESS_LOOP = f"while True: __import__('_thread').interrupt_main({int(watchdog._ALARM)})"
"""Each iteration delivers the watchdog's alarm, as if one timeout had passed. Without a watchdog, the loop never ends.

Do not shorten the timeout instead. A garbage collection in a test process can take seconds, and would count as stuck.
"""
