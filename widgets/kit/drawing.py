"""The base class of widgets that draw themselves line by line, and the syntax of ink names.

An ink is a string that names a style: `FOREGROUND[~FADE][!][/BACKGROUND]`, as in `good`, `title!` or `@7/cursor`.

- FOREGROUND is a tone of the views, `faint`, `title`, `chosen` (the selection), or `@ID` for the colour of an agent.
- `!` makes it bold.
- `~1` to `~4` fade it towards the background in steps, as in `accent~2`. Two digits give the percentage of background.
- BACKGROUND is `cursor`, `blurred` (a cursor without focus), or a faded foreground, as in `plain/warn~3`. Percentages
  give the same colour on both sides, as in `accent~40/accent~40`.
- The background `reverse` swaps the colours: `@7!/reverse` is bold text on a block in the colour of agent 7.
- `widgets.kit.clickable` puts the target of a click, and a space, before the ink of a key.

Themes set the colours through the component classes `ink--NAME` and `background--NAME` in styles/panes.tcss.
"""

from collections.abc import Iterable
from typing import cast

from rich.color import Color
from rich.segment import Segment
from rich.style import Style
from textual import events
from textual.css.styles import RenderStyles
from textual.dom import DOMNode
from textual.geometry import Region
from textual.message import Message
from textual.selection import Selection
from textual.strip import Strip
from textual.theme import Theme
from textual.widget import Widget

from widgets.kit.clickable import TARGET, KeySource
from widgets.kit.colour_depth import ColourLimit
from widgets.kit.glyphs import NO
from widgets.kit.palette import ANSI_AS_RGB, agent_colour, ansi_colour
from widgets.kit.strips import Inks, LeanStrip, Piece
from widgets.kit.text import Line, cells, clean, fit_line, wrap

FOREGROUND_FADES = (0.0, 0.14, 0.34, 0.54, 0.72)
"""The fraction of background colour in a foreground, by fade step."""
BACKGROUND_FADES = (0.0, 0.58, 0.80, 0.88, 0.94)
"""The fraction of background colour in a tinted background, by fade step."""
ANSI_GREY_FADE = FOREGROUND_FADES[3]
"""ANSI colours cannot be blended, so an ink that is faded at least this much becomes grey."""
DIMMED_FADE = 0.62
"""The fraction of background colour in every ink of a dimmed widget."""
ON_CURSOR = {"faint": "dim", "dim": "plain"}
"""Replacements for foregrounds that are too close to the cursor's background."""


def is_click(selection: Selection) -> bool:
    """Return whether a text selection is so short that it comes from a click with a small mouse movement."""
    start, end = selection
    return start is not None and end is not None and start.y == end.y and end.x - start.x <= 2


def _fade_fraction(digits: str, steps: tuple[float, ...]) -> float:
    """Return the fraction of background for a fade: one digit indexes `steps`, and two are a percentage."""
    return steps[int(digits)] if len(digits) == 1 else int(digits) / 100


class Drawing(Widget):
    """A widget whose lines come straight from `draw_line`, bypassing Textual's border, padding and filters.

    A subclass keeps its own caches and drops them in `clear_cache`.
    """

    shows_keys = True
    """Whether key hints are drawn. A picture of a single pane has none."""

    def __init__(self, *children: Widget, id: str | None = None, classes: str | None = None) -> None:
        super().__init__(*children, id=id, classes=classes)
        self._inks: Inks | None = None
        self._ink_numbers: dict[str, int] = {}
        self._error = ""
        self._dimmed = False
        self._text_selection: Selection | None = None

    # Methods for subclasses

    def draw_line(self, y: int) -> LeanStrip:
        """Return line `y`, exactly as wide as the widget."""
        raise NotImplementedError

    def clear_cache(self) -> None:
        """Drop everything that depends on the size or the theme."""

    # Keys

    def key_of(self, action_id: str) -> str:
        """Return the user's key for an action. Pass this method to `hint_line`."""
        return cast(KeySource, self.app).key_of(action_id)

    # Dimming

    @property
    def dimmed(self) -> bool:
        """Whether the widget is faded, to draw attention to another one."""
        return self._dimmed

    @dimmed.setter
    def dimmed(self, value: bool) -> None:
        if value != self._dimmed:
            self._dimmed = value
            self._inks = None
            self.clear_cache()
            self.refresh()

    # Errors

    def show_error(self, message: str) -> None:
        """Show `message` instead of the content. An empty message restores the content."""
        if message != self._error:
            self._error = message
            self.clear_cache()
            self.refresh()

    def _draw_error(self, y: int) -> LeanStrip:
        width = self.outer_size.width
        lines = wrap(f"{NO} {clean(self._error)}", max(1, width - 2))
        return self.strip([(f" {lines[y]}", "bad")] if y < len(lines) else [], width)

    # Inks

    @property
    def inks(self) -> Inks:
        """The table of styles in use."""
        if self._inks is None:
            self._inks = Inks()
            self._ink_numbers = {}
        return self._inks

    def ink(self, name: str) -> int:
        """Return the number of the ink `name`."""
        inks = self.inks
        number = self._ink_numbers.get(name)
        if number is None:
            target, _, look = name.rpartition(" ")
            style = self._style_of(look)
            number = inks.number(style + Style(meta={TARGET: target}) if target else style)
            self._ink_numbers[name] = number
        return number

    def _style_of(self, name: str) -> Style:
        foreground, _, background = name.partition("/")
        bold = "!" in foreground
        foreground, _, fade = foreground.replace("!", "").partition("~")
        theme = self.app.current_theme
        if foreground == "bad" and self.app.no_color:  # in greyscale, red would look like dim text
            foreground = "plain"
        elif background in ("cursor", "blurred"):
            foreground = ON_CURSOR.get(foreground, foreground)
        style = self._foreground_style(foreground)
        if theme.ansi and foreground in ("dim", "faint"):  # ANSI colours cannot be blended
            style += Style(dim=True, color=Color.parse("bright_black") if foreground == "faint" else None)
        if fade and theme.ansi:
            if _fade_fraction(fade, FOREGROUND_FADES) >= ANSI_GREY_FADE:
                style = Style(color=Color.parse("bright_black"))
        elif fade:
            style += Style(color=self._blend(style.color, _fade_fraction(fade, FOREGROUND_FADES)))
        tint, _, tint_fade = background.partition("~")
        if tint_fade:
            tint_colour = self._foreground_style(tint).color
            share = _fade_fraction(tint_fade, BACKGROUND_FADES)
            if not theme.ansi:
                style += Style(bgcolor=self._blend(tint_colour, share))
            elif share <= FOREGROUND_FADES[-1]:  # drop a faint tint, but leave no hole in a filled area
                style += Style(bgcolor=tint_colour if share < ANSI_GREY_FADE else Color.parse("bright_black"))
        elif background == "reverse":
            base = Color.from_rgb(*self.background_colors[1].rgb)
            style = style + Style(reverse=True) if theme.ansi else Style(color=base, bgcolor=style.color)
        elif background == "cursor" and self._has_few_colours:
            style = self._foreground_style("accent") + Style(reverse=True, bold=True)
        elif background and theme.ansi:
            style = Style(reverse=True)
        elif background:
            background_style = self.get_component_rich_style(f"background--{background}")
            style += Style(
                bgcolor=background_style.bgcolor, bold=background_style.bold, reverse=background_style.reverse
            )
        if bold:
            style += Style(bold=True)
        if self._dimmed and theme.ansi:
            style = Style(color=Color.parse("bright_black"))  # not every terminal supports the dim attribute
        elif self._dimmed:
            dimmed_background = None if style.bgcolor is None else self._blend(style.bgcolor, DIMMED_FADE)
            style += Style(color=self._blend(style.color, DIMMED_FADE), bgcolor=dimmed_background)
        for line_filter in self.get_line_filters():
            segment = line_filter.apply([Segment("x", style)], self.background_colors[1])[0]
            style = segment.style or Style.null()
        return style

    @property
    def _has_few_colours(self) -> bool:
        """Whether the theme or the terminal is limited to 16 colours."""
        limits = [one.colours for one in self.get_line_filters() if isinstance(one, ColourLimit)]
        return 16 in limits or self.app.current_theme.ansi

    def _foreground_style(self, foreground: str) -> Style:
        """Return the style of a foreground without fade or background."""
        theme = self.app.current_theme
        if not foreground.startswith("@"):
            style = self.get_component_rich_style(f"ink--{foreground}")
            override = theme.variables.get(f"ink-{foreground}")
            return style if override is None else style + Style(color=Color.parse(override.removeprefix("ansi_")))
        agent = int(foreground[1:])
        theme_colours = theme.variables.get("agents", "").split()
        if theme_colours:
            colour = theme_colours[agent % len(theme_colours)]
        elif self._has_few_colours:
            colour = ansi_colour(agent) if theme.ansi else ANSI_AS_RGB[agent % len(ANSI_AS_RGB)]
        else:
            colour = agent_colour(agent, theme.dark)
        return self.get_component_rich_style("ink--plain") + Style(color=Color.parse(colour))

    def _blend(self, colour: Color | None, fraction: float) -> Color:
        """Blend `colour` with a `fraction` of the widget's background colour."""
        base = self.background_colors[1].rgb
        original = base if colour is None else colour.get_truecolor()
        red, green, blue = (round(a + (b - a) * fraction) for a, b in zip(original, base, strict=True))
        return Color.from_rgb(red, green, blue)

    def pieces(self, line: Line) -> list[Piece]:
        """Convert the ink names of `line` to numbers, and merge adjacent pieces with the same ink."""
        merged: list[Piece] = []
        last = -1
        for text, name in line:
            if not text:
                continue
            number = self.ink(name)
            if number == last:
                merged[-1] = (merged[-1][0] + text, number)
            else:
                merged.append((text, number))
                last = number
        return merged

    def strip(self, line: Line, width: int, blank: str = "plain") -> LeanStrip:
        """Return `line` as a strip of exactly `width` cells, padded in the ink `blank`."""
        return LeanStrip(self.pieces(fit_line(line, width, blank)), width, self.inks)

    # Textual

    def render_line(self, y: int) -> Strip:
        """Return line `y` with character offsets, which Textual uses to locate a text selection."""
        return self._current_line(y).apply_offsets(0, y)

    def _current_line(self, y: int) -> LeanStrip:
        return self._draw_error(y) if self._error else self.draw_line(y)

    def render_lines(self, crop: Region) -> list[Strip]:
        """Return the lines in `crop` straight from `draw_line`. The inks already include the line filters."""
        draw = self._draw_error if self._error else self.draw_line
        lines: list[Strip] = [draw(y) for y in crop.line_range]
        if self._text_selection is not None:
            lines = [
                self._with_selection(y, line, self._text_selection)
                for y, line in zip(crop.line_range, lines, strict=True)
            ]
        start, end = crop.column_span
        if (start, end) != (0, self.outer_size.width):
            lines = [line.crop(start, end) for line in lines]
        return lines

    # Text selection

    def line_text(self, y: int) -> str:
        """Return the text of line `y` for copying, with each character at its on-screen offset."""
        return self._current_line(y).text

    def get_selection(self, selection: Selection) -> tuple[str, str]:
        """Return the selected text and its line ending."""
        lines = []
        for y in range(self.outer_size.height):
            span = selection.get_span(y)
            if span is not None:
                start, end = span
                lines.append(self.line_text(y)[start : None if end < 0 else end].rstrip())
        return "\n".join(lines), "\n"

    def selection_updated(self, selection: Selection | None) -> None:
        """Repaint with the new text selection."""
        self._text_selection = selection
        self.refresh()

    def text_select_all(self) -> None:
        """Select nothing, because a double click opens the item under the pointer."""

    def capture_mouse(self, capture: bool = True) -> None:
        """Capture the mouse and clear the text selection, so that dragging selects no text."""
        self.screen.clear_selection()
        super().capture_mouse(capture)

    def check_message_enabled(self, message: Message) -> bool:
        """Suppress the click that ends a text selection."""
        if isinstance(message, events.Click) and self.text_selection and not is_click(self.text_selection):
            return False
        return super().check_message_enabled(message)

    def _with_selection(self, y: int, line: Strip, selection: Selection) -> Strip:
        span = selection.get_span(y)
        if span is None:
            return line
        first, last = span
        start = cells(line.text[:first])
        end = line.cell_length if last < 0 else cells(line.text[:last])
        before, within, after = line.crop(0, start), line.crop(start, end), line.crop(end)
        background = self.screen.get_component_rich_style("screen--selection").bgcolor
        has_backgrounds = not (self.app.current_theme.ansi or self.app.no_color)
        style = Style(bgcolor=background) if has_backgrounds else Style(reverse=True)
        return Strip.join([before, Strip(Segment.apply_style(within, post_style=style), end - start), after])

    def refresh_lines(self, lines: Iterable[int]) -> None:
        """Refresh `lines`, which must be in ascending order. Adjacent lines are merged into one region."""
        width = self.outer_size.width
        regions: list[Region] = []
        first = last = -2
        for y in lines:
            if y != last + 1:
                if last >= 0:
                    regions.append(Region(0, first, width, last - first + 1))
                first = y
            last = y
        if last >= 0:
            regions.append(Region(0, first, width, last - first + 1))
            left, top = self.content_offset  # Textual adds this, but our lines count from the outer edge
            self.refresh(*[region.translate((-left, -top)) for region in regions])

    def watch_has_focus(self, _has_focus: bool) -> None:
        """Skip Textual's style update, because no ink depends on the focus. Subclasses draw the focus themselves."""

    def get_component_styles(self, *names: str) -> RenderStyles:
        """Return the styles of the component classes `names`, and look each up in the stylesheet on its first use.

        Textual would look up all declared component classes after every change of focus or layout.
        """
        for name in names:
            if name not in self._component_styles:
                node = DOMNode(classes=name)
                node._attach(self)
                self.app.stylesheet.apply(node)
                self._component_styles[name] = node.styles
        return super().get_component_styles(*names)

    def notify_style_update(self) -> None:
        """Recompute the inks after the widget's style has changed."""
        super().notify_style_update()
        self._component_styles.clear()
        self._inks = None
        self.clear_cache()

    def on_mount(self) -> None:
        """Subscribe to theme changes: `notify_style_update` is not called when only component classes change."""
        self.app.theme_changed_signal.subscribe(self, self._theme_changed)

    def on_unmount(self) -> None:
        """Unsubscribe, because the signal would keep a closed screen and its run in memory."""
        self.app.theme_changed_signal.unsubscribe(self)

    def _theme_changed(self, _theme: Theme) -> None:
        self.notify_style_update()
        self.refresh()

    def on_resize(self) -> None:
        self.clear_cache()
        self.refresh()
