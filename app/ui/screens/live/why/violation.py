"""The dialog that explains a violation."""

from collections.abc import Callable, Sequence
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.widgets import Static

from app.runs.cause_search.explainer import Explainer
from app.ui.screens.dialog_keys import DialogKeys
from app.ui.screens.live.why.cause_list import event_step
from app.ui.screens.live.why.why import INTERNAL_ERROR, MIN_PART_ROWS, PADDING_CELLS, REPLAYING, EventListScreen
from engine.base.duration import seconds
from engine.tools.explanation.reasons.answers import NO_REASON, ReasonText
from engine.tools.explanation.violations.builder import ExplainedEvent, ViolationReport
from engine.tools.explanation.violations.plain_text import event_lines
from widgets.kit.text import clean, clip, wrap

MAX_DETAIL_ROWS = 4
FIXED_ROWS = 3  # the border and the title


class ViolationScreen(EventListScreen):
    """The evidence of a violation and the faults that affected it. The replay that finds them ends with the dialog."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("w", "toggle_details", "Details", id="why.details")]

    def __init__(
        self,
        explainer: Explainer,
        export: Callable[[Sequence[int]], None] | None = None,
        reason: ReasonText = NO_REASON,
    ) -> None:
        title = f"Why: {explainer.symptom.title}: {explainer.symptom.detail}"
        super().__init__(explainer.sim, [], title, export, reason, folds=False)
        self.remove_class("-reason")
        self._explainer = explainer
        self._explanation = ViolationReport((), (), "")
        self._shows_details = False
        self._detail = Static(id="why-detail", markup=False)
        self._scope = Static(id="why-scope", markup=False)
        self._remark = Static(id="why-remark", markup=False)

    def compose(self) -> ComposeResult:
        with Vertical(id="why-box"):
            yield Static(f"Why: {clean(self._explainer.symptom.title)}", id="why-title", markup=False)
            yield self._detail
            yield self._reason
            yield self._scope
            yield self._diagram
            yield self._causes
            yield self._remark
        yield DialogKeys()

    def on_mount(self) -> None:
        self._fit_height()
        self.run_worker(self._replay())

    async def _replay(self) -> None:
        try:
            await self._explain()
        except Exception:  # the application reports it, and saves the run
            self._show_remark(INTERNAL_ERROR)
            raise

    async def _explain(self) -> None:
        """Show the evidence as soon as it is known, and then mark the faults that were needed."""
        explainer = self._explainer
        if not await self._run_steps(explainer.replay(), self._show_progress):
            return
        self._explanation = explainer.report()
        self._show(starts_over=True)
        start = self._causes.position
        if await self._run_steps(explainer.replay_without_faults(), lambda: self._show_remark(REPLAYING)):
            self._explanation = explainer.report()
            has_moved = self._causes.position != start or self._shows_details
            self._show(starts_over=bool(explainer.needed_faults) and not has_moved)

    def _show_progress(self) -> None:
        self._show_remark(f"Replaying the run: {self._explainer.progress:.0%}")

    def _show_remark(self, remark: str) -> None:
        if remark != self._explanation.remark:
            self._explanation = self._explanation._replace(remark=remark)
            self._fit_height()

    def _show(self, *, starts_over: bool = False) -> None:
        """Show the summary or the details.

        The cursor stays on its event. With `starts_over`, it goes to the first fault that was needed, or else to the
        first relevant event.
        """
        steps, relevant = self._steps, self._explanation.selected
        if starts_over or not self._events:
            current = min(self._explainer.needed_faults or relevant, default=0)
        else:
            current = self._events[self._causes.position].index
        self._events = [step.event for step in steps]
        position = next((at for at, event in enumerate(self._events) if event.index >= current), 0)
        self._show_events(
            [event_step(step.event, step.text) for step in steps],
            position,
            relevant if len(relevant) < len(steps) else set(),
            self._explanation.times,
        )
        if starts_over:  # the events before it are mostly routine
            self.call_after_refresh(lambda: self._causes.scroll_rows(self._causes.cursor or 0))

    @property
    def _steps(self) -> tuple[ExplainedEvent, ...]:
        return self._explanation.details if self._shows_details else self._explanation.summary

    @property
    def _scope_text(self) -> str:
        return clean(self._explanation.details_scope if self._shows_details else self._explanation.summary_scope)

    def _list_text(self) -> str:
        selected = self._explanation.selected
        steps = [(seconds(event.time), clean(text), event.index in selected) for event, text in self._steps]
        return "\n".join([*[clean(point.text) for point in self.reason.points], *event_lines(steps, self._scope_text)])

    def _fit_height(self) -> None:
        """Give the sentences the rows that they need, and show the diagram only if it fits as well."""
        width = max(1, self.size.width - PADDING_CELLS)
        detail = wrap(clip(f"✗ {clean(self._explainer.symptom.detail)}", MAX_DETAIL_ROWS * width), width)
        remark = wrap(self._explanation.remark, width) if self._explanation.remark and not self._shows_details else ()
        scope = wrap(self._scope_text, width) if self._scope_text else ()
        self._scope.update("\n".join(scope))
        self._scope.display = bool(scope)
        self._detail.update("\n".join(detail))
        self._remark.update("\n".join(remark))
        self._remark.display = bool(remark)
        rows = FIXED_ROWS + len(detail) + len(scope) + len(remark)
        list_rows = self._causes.height_for(self.size.width - 2)
        room = self._max_height - rows
        rows += self._show_reason(room - list_rows, room - MIN_PART_ROWS) + list_rows
        with_diagram = rows + len(self._events) + 2  # its header and margin
        self._diagram.display = bool(self._events) and with_diagram < self.size.height
        height = with_diagram if self._diagram.display else rows
        self.query_one("#why-box").styles.height = min(height, self._max_height)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        if action == "toggle_details":
            return len(self._explanation.details) > len(self._explanation.summary)
        return super().check_action(action, parameters)

    def action_toggle_details(self) -> None:
        self._shows_details = not self._shows_details
        self._show()
