"""Arrange the parts of the main view.

The first, or primary, part may have an arrangement of its own. If it spans the whole width, the others go below it.
Otherwise the parts are side by side if they fit, and stacked if they do not. A footer goes below them all.
"""

from functools import cache

from engine.base.viewdata.main_view import MainViewPart
from widgets.kit.text import Line, fit_line
from widgets.kit.viewport import DEFAULT_VIEWPORT, Hotspot, Picture, Viewport
from widgets.main_view.picture_cache import PictureCache, draw_cached
from widgets.main_view.registry import renderer_of
from widgets.main_view.shared.pictures import (
    GAP,
    horizontal_rule,
    indent,
    join_horizontally,
    join_vertically,
    used_height,
)
from widgets.main_view.shared.renderer import MIN_PART_HEIGHT, MIN_PRIMARY_HEIGHT, Parts, Room
from widgets.main_view.sizing import column_widths, min_width, stack_heights


def compose(
    parts: Parts,
    width: int,
    height: int,
    viewport: Viewport = DEFAULT_VIEWPORT,
    picture_cache: PictureCache | None = None,
) -> Picture:
    """Draw the `parts` that fit in `height` lines of `width` cells. `picture_cache` is reused between frames."""
    if not parts or width < 4 or height < 1:
        return Picture([[] for _ in range(height)], [])
    layout = MainViewLayout(width - 2, viewport, {} if picture_cache is None else picture_cache)
    picture = layout.with_footer(parts, height)
    return picture._replace(lines=_pad(picture.lines, height), shows_traffic=layout.shows_traffic)


class MainViewLayout:
    """The arrangements of one frame. `width` excludes the margins, and a `slot` is a part's key in the cache."""

    # A kind's own arrangement asks the layout about its neighbours, because the registry imports the kinds.
    rules = staticmethod(renderer_of)
    min_width = staticmethod(min_width)

    def __init__(self, width: int, viewport: Viewport, picture_cache: PictureCache) -> None:
        self.width = width
        self.viewport = viewport
        self.shows_details = bool(viewport.selected) and viewport.selected_here  # they are the last part
        self.shows_traffic = False  # whether a part that does so has been drawn
        self._cache = picture_cache

    def with_footer(self, parts: Parts, height: int) -> Picture:
        """Draw `parts`, and the first footer among them in the last lines if that leaves the others enough room."""
        footers = [part for part in parts[1:] if renderer_of(part).height.as_footer]
        if not footers:
            return self.arrange(parts, height)
        others = (parts[0], *[part for part in parts[1:] if part not in footers])
        footer_height = renderer_of(footers[0]).height.as_footer
        if height - footer_height < MIN_PRIMARY_HEIGHT:
            return self.arrange(others, height)
        above = self.with_footer((*others, *footers[1:]), height - footer_height)
        footer = indent(self.draw(footers[0], self.width, footer_height, len(parts) - 1))
        return join_vertically(above._replace(lines=_pad(above.lines, height - footer_height)), footer)

    def arrange(self, parts: Parts, height: int) -> Picture:
        """Draw `parts` in the arrangement that the first one asks for."""
        rules = renderer_of(parts[0]).primary
        picture = rules.arrange(self, parts[0], parts[1:], height)
        if picture is not None:
            return picture
        if rules.spans_width:
            return self.below_primary(parts, height)
        widths = column_widths(parts, self.width, height)
        return self.stacked(parts, height) if widths is None else self.side_by_side(parts, widths, height)

    def draw(self, part: MainViewPart, width: int, height: int, slot: int) -> Picture:
        """Draw one part, without a margin."""
        self.shows_traffic |= part.shows_traffic
        return draw_cached(part, width, height, self.viewport, self._cache, slot)

    def side_by_side(self, parts: Parts, widths: list[int], height: int, first_slot: int = 0) -> Picture:
        """Draw `parts` in columns of `widths` cells."""
        pictures = [
            self.draw(part, width, height, slot)
            for slot, (part, width) in enumerate(zip(parts, widths, strict=True), first_slot)
        ]
        return join_horizontally(pictures, widths, height)

    def stacked(self, parts: Parts, height: int) -> Picture:
        """Draw the `parts` that fit one above another, with rules between them."""
        lines: list[Line] = []
        items: list[Hotspot] = []
        has_older = False
        heights = stack_heights(parts, height)
        for slot, (part, part_height) in enumerate(zip(parts, heights, strict=True)):
            if part_height < 1:
                continue
            if lines:
                lines.append(horizontal_rule(self.width))
                part_height -= 1
            picture = self.draw(part, self.width, part_height, slot)
            items += [item.moved(1, len(lines)) for item in picture.items]
            has_older = has_older or picture.has_older
            lines += [[(" ", "plain"), *fit_line(line, self.width)] for line in _pad(picture.lines, part_height)]
        return Picture(_pad(lines, height), items, has_older)

    def below_primary(self, parts: Parts, height: int, slot: int = 0) -> Picture:
        """Draw the first part at full width, and below it as many of the others as fit side by side."""
        primary, others = parts[0], parts[1:]
        if not others:
            return indent(self.draw(primary, self.width, height, slot))
        room = self._room_below(primary, others, height, slot)
        if self.shows_details:
            others = (others[-1], *others[:-1])
            if room < MIN_PART_HEIGHT:
                details_width = min(renderer_of(primary).primary.details_width, self.width // 2)
                return self.with_sidebar(primary, others[0], details_width, height)
        if room >= MIN_PART_HEIGHT and not all(_is_readable(part, room) for part in others):
            # The row also gets the lines that the primary part leaves unused.
            lines = height - 1 - used_height(self.draw(primary, self.width, height - 1 - room, slot))
            others = tuple([part for part in others if _is_readable(part, lines)])
        while others:
            needed = renderer_of(others[-1]).height.minimum_in_row
            widths = column_widths(others, self.width, room) if room >= needed else None
            if widths is not None:
                return self._with_row_below(primary, others, widths, height, room, slot)
            others = others[:-1]
        return indent(self.draw(primary, self.width, height, slot))

    def with_sidebar(self, primary: MainViewPart, sidebar: MainViewPart, sidebar_width: int, height: int) -> Picture:
        """Draw `sidebar` in a column of `sidebar_width` cells to the right of `primary`."""
        return self.side_by_side((primary, sidebar), [self.width - sidebar_width - GAP, sidebar_width], height)

    def _room_below(self, primary: MainViewPart, others: Parts, height: int, slot: int) -> int:
        """Return the number of lines that `primary` can leave to the `others`."""
        renderer = renderer_of(primary)
        room = Room(
            height,
            share=min(2 * height // 5, height - MIN_PRIMARY_HEIGHT - 1),
            spare=height - 1 - renderer.height.preferred(primary),
            others=others,
            draw_alone=lambda: self.draw(primary, self.width, height, -1 - slot),
        )
        return renderer.primary.room_below(primary, room)

    def _with_row_below(
        self, primary: MainViewPart, others: Parts, widths: list[int], height: int, room: int, slot: int
    ) -> Picture:
        """Draw `others` in up to `room` lines below `primary`. Each gets the lines that the other does not use."""
        draw_row = cache(lambda lines: self.side_by_side(others, widths, lines, slot + 1))
        rules = renderer_of(primary).primary
        has_fixed_height = any(renderer_of(part).height.stretches for part in (primary, *others))
        row_height = room if has_fixed_height else used_height(draw_row(room))
        rule = [] if rules.ends_with_axis else [horizontal_rule(self.width)]
        above = indent(self.draw(primary, self.width, height - row_height - len(rule), slot))
        primary_height = max(used_height(above), rules.reserved_height)
        above = above._replace(lines=above.lines[:primary_height] + rule)
        if height - len(above.lines) > row_height:
            row_height = room = height - len(above.lines)
        row = draw_row(room)
        return join_vertically(above, row._replace(lines=row.lines[:row_height]))


def _is_readable(part: MainViewPart, height: int) -> bool:
    return height >= renderer_of(part).height.readable(part)


def _pad(lines: list[Line], height: int) -> list[Line]:
    """Truncate or pad `lines` to `height`."""
    return (lines + [[] for _ in range(height)])[:height]
