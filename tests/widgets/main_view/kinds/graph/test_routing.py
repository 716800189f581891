"""Edges of a state graph connect their boxes and avoid all others."""

from itertools import pairwise

from widgets.main_view.kinds.graph.layout import Shape, lay_out
from widgets.main_view.kinds.graph.routing import GraphLink, opposite


def test_every_pair_of_states_is_routed_around_the_boxes():
    links = tuple(GraphLink(source, target, target == 3) for source in range(4) for target in range(4))
    layout = lay_out(Shape((5, 8, 4, 6), (False, False, False, True), links), 60, 12)
    for link, route in zip(links, layout.routes, strict=True):
        assert route[0][:3] in layout.boxes[link.source].ports()
        assert (*route[-1][:2], opposite(route[-1].leaves)) in layout.boxes[link.target].ports()
        assert all(abs(a.x - b.x) + abs(a.y - b.y) == 1 for a, b in pairwise(route))
        assert not [
            step
            for step in route
            for box in layout.boxes
            if box.x <= step.x <= box.right and box.y <= step.y <= box.bottom
        ]
