"""The footer of the live screen."""

from collections.abc import Iterable, Mapping, Sequence

from textual.binding import Binding
from textual.widget import Widget

from app.ui.bindings.actions import BY_ID, LIST_ID, UNDO_ID, Action
from app.ui.bindings.pane_keys import pane_bindings
from app.ui.screens.key_hints import GAP_CELLS, Hint, KeyHints, displayed_key, has_key
from widgets.kit.clickable import KEY_INK, LABEL_INK, clickable
from widgets.kit.glyphs import OMITTED
from widgets.kit.text import Line, cells, clean, clip, line_cells

RESUME = "Resume"
SPEED = "Speed"
STOPPED = "Stopped:"
STORY_KEYS = {"step": ("landmark-next", "Next"), "back": ("landmark-before", "Prev")}
"""The actions that a story replaces, each with its replacement and a label of the same width."""
UNLABELLED_FIRST = ("pause",)
"""The actions whose labels a narrow footer drops first. Their keys are the easiest to guess."""
BESIDE_PANE_KEYS = ("manual", "help", "back", UNDO_ID, "pause", LIST_ID, "command", "face", "export", "menu", "quit")
"""The actions that follow the keys of a pane, the most useful first."""
AFTER_NOTICE = ("help", "quit")
"""The last actions, which stay in view beside a notice."""


class LiveFooter(KeyHints):
    """The main keys. Their positions depend only on the width and on the user's key bindings.

    Actions of rank 0 are always shown. Unavailable keys are dimmed and keep their place.
    While the timeline has the focus, its legend covers some keys, and so do the offer of an item's history, the
    breakpoint at which the run has stopped, and a remark about `N` that has no room beside its offer.
    The keys of a focused pane take the place of the main keys.
    """

    def __init__(self, actions: tuple[Action, ...]) -> None:
        super().__init__(actions)
        self._paused = False
        self._unavailable: frozenset[str] = frozenset()
        self._labels: Mapping[str, str] = {}
        self._pane: type[Widget] | None = None
        self._legend: list[Line] = []
        self._offered_item = ""
        self._breakpoint = ""
        self._remarks: list[str] = []
        self._has_story_keys = False

    @property
    def has_pane_keys(self) -> bool:
        """Whether the footer shows the keys of a pane."""
        return self._pane is not None

    def show(
        self, *, paused: bool, unavailable: frozenset[str], labels: Mapping[str, str], pane: type[Widget] | None
    ) -> None:
        """Update the label of the pause key, and dim the actions with the ids in `unavailable`.

        `labels` replace those of the actions with these ids, and an empty one hides the key.
        The keys of `pane` come first.
        """
        if (paused, unavailable, labels, pane) != (self._paused, self._unavailable, self._labels, self._pane):
            self._labels = labels
            self._pane = pane
            self._paused = paused
            self._unavailable = unavailable
            self.redraw_changed()

    def show_breakpoint(self, text: str) -> None:
        """Say at which breakpoint the run has stopped. An empty `text` ends that."""
        if text != self._breakpoint:
            self._breakpoint = text
            self.redraw_changed()

    def show_remarks(self, sentences: Sequence[str]) -> None:
        """Say what `N` has done beyond its offer. Having no `sentences` ends that."""
        if (remarks := [clean(sentence) for sentence in sentences if sentence]) != self._remarks:
            self._remarks = remarks
            self.redraw_changed()

    def show_story_keys(self, are_shown: bool) -> None:
        """Show the keys that move by one stop, or else those that move by one event."""
        if are_shown != self._has_story_keys:
            self._has_story_keys = are_shown
            self.redraw_changed()

    def show_history_offer(self, item: str) -> None:
        """Offer the history of the `item` with this name. An empty name ends the offer."""
        if item != self._offered_item:
            self._offered_item = item
            self.redraw_changed()

    def show_legend(self, entries: list[Line]) -> None:
        """Draw these entries of the timeline's legend. Without any, draw the keys again."""
        if entries != self._legend:
            self._legend = entries
            self.redraw_changed()

    def _fill_line(self, line: Line, width: int) -> None:
        if remarks := self._remarks_that_fit(width):
            self._append_after_first_keys(line, [(remarks, "warn")], width)
        elif self._legend:
            self._append_legend(line, width)
        elif self._offered_item and has_key(self.app, BY_ID["why"]):
            self._append_history_offer(line, width)
        elif self._pane is not None:
            self._append_pane_keys(line, self._pane, width)
        elif self._breakpoint:
            self._append_breakpoint(line, width)
        else:
            self._append_keys(line, width)

    def _hints(self) -> list[Hint]:
        """Return the hints of the keys that are not hidden. The two keys for the speed share a label."""
        hints = {hint.action.id: hint for hint in super()._hints() if self._labels.get(hint.action.id) != ""}
        if "slower" in hints and "faster" in hints:
            slower, faster = hints["slower"], hints.pop("faster")
            hints["slower"] = Hint(f"{slower.key}/{faster.key}", slower.action._replace(label=SPEED))
        for replaced, (action_id, label) in STORY_KEYS.items() if self._has_story_keys else ():
            if replaced in hints and (hint := hints.pop(action_id, None)):
                hints[replaced] = Hint(hint.key, hint.action._replace(label=label, rank=BY_ID[replaced].rank))
        return list(hints.values())

    def _room_for_notice(self, width: int) -> int:
        """Return the cells between the first key and those of `AFTER_NOTICE`."""
        between = [hint for hint in self._hints_that_fit(width)[1:] if hint.action.id not in AFTER_NOTICE]
        return sum([hint.width for hint in between]) - GAP_CELLS

    def _remarks_that_fit(self, width: int) -> str:
        """Join the remarks, leaving out each one that does not fit."""
        text = ""
        for remark in self._remarks:
            longer = f"{text} {remark}".lstrip()
            if cells(longer) <= self._room_for_notice(width):
                text = longer
        return text

    def _append_hints(self, line: Line, hints: Iterable[Hint]) -> None:
        for hint in hints:
            self._append_key(line, hint, GAP_CELLS)

    def _append_legend(self, line: Line, width: int) -> None:
        """Append the first keys in their usual places, and the legend. Entries that do not fit are counted."""
        for count in range(len(self._legend), -1, -1):
            hidden = len(self._legend) - count
            entries = [*self._legend[:count], [(f"{OMITTED} {hidden} more", "dim")]] if hidden else self._legend
            legend = [piece for entry in entries for piece in ((" " * GAP_CELLS, "plain"), *entry)][1:]
            if line_cells(legend) <= width:
                break
        self._append_after_first_keys(line, legend, width)

    def _append_history_offer(self, line: Line, width: int) -> None:
        action = BY_ID["why"]
        label = clip(f" History of {clean(self._offered_item)}", width // 2)
        offer = clickable(action.target, [(displayed_key(self.app, action), KEY_INK), (label, "title")])
        self._append_after_first_keys(line, offer, width, replaced=action.id)

    def _append_breakpoint(self, line: Line, width: int) -> None:
        text = clip(f" {clean(self._breakpoint)}", max(width // 2, self._room_for_notice(width)) - cells(STOPPED))
        self._append_after_first_keys(line, [(STOPPED, "warn!"), (text, "title")], width)

    def _append_after_first_keys(self, line: Line, end: Line, width: int, replaced: str = "") -> None:
        """Append `end`, and the keys that it does not cover in their usual places, except for the action `replaced`."""
        hints, free = self._hints_that_fit(width), width - line_cells(end)
        spare, last = self._room_for_notice(width) - line_cells(end), []
        if spare >= 0 and sum([hint.width for hint in hints]) > free:
            free, last = hints[0].width + spare, [hint for hint in hints if hint.action.id in AFTER_NOTICE]
        for hint in hints:
            if hint.width > free:
                break
            if hint.action.id == replaced:
                line.append((" " * hint.width, "plain"))
            else:
                self._append_key(line, hint, GAP_CELLS)
            free -= hint.width
        line += [(" " * free, "plain"), *end, (" " * GAP_CELLS, "plain")]
        self._append_hints(line, last)

    def _append_keys(self, line: Line, width: int) -> None:
        hints = self._hints_that_fit(width)
        gap = GAP_CELLS
        essential = [action for action in self._actions if action.rank == 0 and has_key(self.app, action)]
        if len(hints) < len(essential):
            essential_hints = [
                Hint(displayed_key(self.app, action), self._with_current_label(action)) for action in essential
            ]
            hints = _drop_labels(essential_hints, width)
            gap = 1
        for hint in hints:
            self._append_key(line, hint, gap)

    def _append_pane_keys(self, line: Line, pane: type[Widget], width: int) -> None:
        """Append the keys of `pane`, and then the other keys that fit."""
        others = [BY_ID[action_id] for action_id in BESIDE_PANE_KEYS if BY_ID[action_id] in self._actions]
        actions = [*map(self._action_of, pane_bindings(pane)), *others]
        hints = [Hint(displayed_key(self.app, action), self._with_current_label(action)) for action in actions]
        hints = [hint for hint in hints if has_key(self.app, hint.action) and self._labels.get(hint.action.id) != ""]
        free = width + GAP_CELLS
        for hint in hints:
            free -= hint.width
            if free < 0:
                break
            self._append_key(line, hint, GAP_CELLS)

    def _action_of(self, binding: Binding) -> Action:
        display = self.app.get_key_display(Binding(binding.key.split(",")[0], ""))
        return Action(binding.id or "", binding.key, binding.action, binding.description, "", "", 0, display)

    def _append_key(self, line: Line, hint: Hint, gap: int) -> None:
        key, action = hint
        key_ink, label_ink = ("faint", "faint") if action.id in self._unavailable else (KEY_INK, LABEL_INK)
        if action.label == SPEED:  # each of its two keys can be clicked
            slower, action = displayed_key(self.app, action), BY_ID["faster"]._replace(label=SPEED)
            line += [*clickable(BY_ID["slower"].target, [(slower, key_ink)]), ("/", "dim")]
            key = displayed_key(self.app, action)
        target = action.target if action.id in BY_ID else key  # a pane's binding is reached by its key
        line += clickable(target, [(key, key_ink), (_padded_label(action), label_ink)])
        line.append((" " * gap, "plain"))

    def _with_current_label(self, action: Action) -> Action:
        if action.id in self._labels:  # padded, so that the other keys stay in place
            return action._replace(label=self._labels[action.id].ljust(len(action.label)))
        if action.id != "pause":
            return action
        return action._replace(label=RESUME if self._paused else action.label.ljust(len(RESUME)))


def _drop_labels(hints: list[Hint], width: int) -> list[Hint]:
    """Remove labels from `hints` until they fit in `width` with one cell between them."""
    action_ids = [hint.action.id for hint in hints]
    for action_id in (*UNLABELLED_FIRST, *action_ids):
        if sum([cells(key) + len(_padded_label(action)) + 1 for key, action in hints]) - 1 <= width:
            break
        if action_id in action_ids:
            index = action_ids.index(action_id)
            hints[index] = Hint(hints[index].key, hints[index].action._replace(label=""))
    return hints


def _padded_label(action: Action) -> str:
    return f" {action.label}" if action.label else ""
