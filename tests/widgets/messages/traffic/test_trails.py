"""The drawn position of a message is the one that the trace gives it."""

import re

import pytest
from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.views.framing import Framer
from tests.support.demos import demo, watch
from tests.support.traffic import drawn_lines
from widgets.messages.traffic.regions import divide
from widgets.messages.traffic.trails import GLOW_S

FRAMES = 25
LANES_SIZE, PICTURE_SIZE = (80, 2), (70, 40)
TRACK = re.compile("[·╺━▶]+›?")


def frames(name, seed):
    """Return views that are a few frames apart, each with the share of its way that every message has travelled.

    The shares come from the deliveries that the trace records later.
    """
    sim = demo(name, seed)
    watch(sim, 3)
    framer, views = Framer(sim), []
    for _ in range(FRAMES):
        watch(sim, 0.137)
        views.append(framer.network())
    watch(sim, 3)
    deliveries = [event for event in sim.trace.events() if event.kind == "deliver"]
    return [
        (view, [(one, (view.now - one.sent) / (one.time - one.sent)) for one in deliveries if one.sent < view.now])
        for view in views
    ]


@pytest.mark.integration
@pytest.mark.parametrize(("name", "seed"), [("pbft", 1), ("auction", 2), ("gossip", 3), ("paxos", 4)])
def test_the_heads_in_a_lane_are_where_its_messages_are(name, seed):
    moving = 0
    for view, messages in frames(name, seed):
        glow = GLOW_S * view.default_speed * SECOND
        for lane in view.lanes:
            track = TRACK.search(drawn_lines(replace(view, lanes=(lane,)), LANES_SIZE)[1])[0]
            numbers = {message.number for message in (*lane.ended, *lane.moving)}
            shares = [share for one, share in messages if one.number in numbers and view.now < one.time + glow]
            expected = {int(min(1, share) * (len(track) - 1) + 1e-9) for share in shares}
            assert {cell for cell, glyph in enumerate(track) if glyph == "▶"} == expected, track
            moving += len(expected - {len(track) - 1})
        in_flight = {one.number for one, share in messages if share < 1}
        assert in_flight <= {message.number for lane in view.lanes for message in lane.moving}
    assert moving > 10


@pytest.mark.integration
@pytest.mark.parametrize(("name", "seed"), [("gossip", 1), ("auction", 2), ("scaling", 3)])
def test_a_head_in_the_picture_is_on_the_line_between_its_agents(name, seed):
    checked = 0
    for view, messages in frames(name, seed):
        _, picture, placement = divide(view, *PICTURE_SIZE)
        lines = [line.ljust(picture.width) for line in drawn_lines(view, PICTURE_SIZE)[picture.y :]]
        positions = placement.positions
        for message, share in messages:
            if share >= 1:
                continue
            (x0, y0), (x1, y1) = positions[message.peer_id], positions[message.agent_id]
            if abs(x1 - x0) < PICTURE_SIZE[0] // 4:  # the way between two agents of one arc is curved
                continue
            x, y = x0 + share * (x1 - x0), y0 + share * (y1 - y0)
            near = "".join([line[round(x) - 1 : round(x) + 2] for line in lines[int(y) : int(y) + 2]])
            if not re.search(r"\w", near):  # a head passes behind the hub's name
                assert re.search("[▶◀▲▼]", near), "\n".join(lines)
                checked += 1
    assert checked > 10
