"""View data refuses values that a pane could not draw."""

import pytest

from swarmscope import Headline


@pytest.mark.parametrize("time", ["soon", 1.5])
def test_the_time_of_a_headline_is_in_microseconds(time):
    with pytest.raises(TypeError, match="must be an integer in µs"):
        Headline(("elected",), time=time)
