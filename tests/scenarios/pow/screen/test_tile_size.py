"""The size of the tiles in the main view of proof of work."""

import pytest

from scenarios.launch import launch
from scenarios.pow.screen.views import main_view
from widgets.main_view.kinds.chain.geometry import LARGE_TILE
from widgets.main_view.layout import compose

pytestmark = pytest.mark.usefixtures("few_samples")


@pytest.mark.parametrize("script", ["", "at 20s partition miner-[1-5] | *"])
@pytest.mark.integration(everywhere=True)
def test_a_larger_pane_never_has_smaller_tiles(script):
    sim = launch("pow", {"bits": 6.0, "retarget": 0}, 3, script)
    sim.run(until=60)
    parts = main_view(sim).parts
    blocks = {block.id for block in parts[0].blocks}
    for width in (80, 118, 198):
        pictures = [compose(parts, width, height) for height in (*range(8, 24), 36, 50)]
        widths = [max(item.width for item in picture.items if item.key in blocks) for picture in pictures]
        assert widths == sorted(widths)
    assert widths[-1] == LARGE_TILE.width
