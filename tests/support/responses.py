"""Runs a script in a demo, and returns the stops of the scenario's own stories."""

from engine.runtime.stories.opening import Opening
from tests.support.told_stories import play_through, start_demo


def responses_to(name, script, seconds, seed=1, **params):
    """Return the run, and an iterator that plays it to each stop of a response, for these virtual `seconds`."""
    driver = start_demo(name, seed, script, **params)
    return driver.sim, _stops(driver, seconds)


def _stops(driver, seconds):
    for told, story, _ in play_through(driver, seconds):
        assert not told.is_missed, told
        if not isinstance(story, Opening):
            yield told.stop


def stop_with(stops, text):
    """Play to the first of the `stops` that contains `text`, and return it."""
    passed = []
    for stop in stops:
        if text in stop.text:
            return stop
        passed.append(stop.text)
    raise AssertionError(f"no stop has {text!r}: {passed}")
