"""Adds the faults to an explanation, with examples of their effects."""

from collections.abc import Container, Mapping, Sequence

from engine.base.commands.vocabulary import Byzantine
from engine.base.plural import plural
from engine.tools.explanation.violations.actions import describe_recovery
from engine.tools.explanation.violations.draft import ReportDraft
from engine.tools.explanation.violations.effects import describe_changes
from engine.tools.explanation.violations.sentences import content_of, describe_event, describe_fault
from engine.tools.explanation.violations.subjects import is_about

MAX_FAULTS = 3
MAX_MESSAGE_FAULTS = 6
MAX_EXAMPLES = 2
MAX_SEARCHED_EXAMPLES = 1_000
MAX_CRASHED_AGENTS = 2  # of one command, whose losses are described


class FaultSummary:
    """`needed` says, by event index, whether the faults were needed."""

    def __init__(self, draft: ReportDraft, needed: Mapping[int, bool]) -> None:
        self._draft = draft
        self._log = draft.log
        self._faults = draft.log.faults
        self._needed = needed
        self._affected: dict[int, list[int]] = {}  # the messages, by fault
        for index, disturbance in self._faults.disturbances.items():
            self._affected.setdefault(disturbance.fault, []).append(index)

    def add(self) -> None:
        """Add the faults that affected the messages in the summary, and the most relevant other ones."""
        draft, log, faults, affected = self._draft, self._log, self._faults, self._affected
        singles = [fault for fault in affected if faults.is_message_fault(fault)]
        self._add_single_messages(singles)
        direct = self._direct_faults() - set(singles)
        others = self._other_faults([fault for fault in faults.commands if fault not in singles], direct, affected)
        effective = {faults.disturbances[index].fault for index in draft.shown_disturbances if self._has_effect(index)}
        candidates = dict.fromkeys([*others, *sorted(direct), 0])
        unexplained = [fault for fault in candidates if fault in affected and fault not in effective]
        unexplained = [fault for fault in unexplained if self._needed.get(fault, True)]
        start = min(draft.summary, default=0)
        concurrent = [fault for fault in unexplained if affected[fault][-1] > start]
        for fault in (concurrent if concurrent or direct else unexplained)[:MAX_EXAMPLES]:
            self._add_example(affected[fault], start)
        shown = {*others, *self._direct_faults()} - {0}
        draft.details |= {fault: self._describe(fault) for fault in faults.commands}
        for fault in shown:
            if fault in singles:  # the sentence about its message says all
                message = next(index for index in draft.shown_disturbances if index in affected[fault])
                draft.summary[message][0] += self._verdict(fault)
            elif event := faults.interrupted_by(fault):
                draft.add_step(event)
                draft.endings[event] = draft.details.pop(fault)
            else:
                notes = [text for text in draft.summary.get(fault, ()) if text != describe_event(log, fault)]
                draft.summary[fault] = [draft.details[fault], *notes]
        draft.omitted_faults = [fault for fault in faults.commands if fault not in shown]
        if not (faults.commands or affected or log.skipped):
            draft.remarks.append("No fault was injected.")

    def _has_effect(self, index: int) -> bool:
        """Return False for a duplicate that left its receiver unchanged."""
        return self._faults.disturbances[index].verb != "duplicated" or not self._log.is_idle(index)

    def _direct_faults(self) -> set[int]:
        return {self._faults.disturbances[index].fault for index in self._draft.shown_disturbances}

    def _add_single_messages(self, faults: Sequence[int]) -> None:
        """Add the messages that `faults` named, except those that are known not to matter.

        Of equal messages with the same fate, one stands for all. Those about the subjects come first, and then the
        latest.
        """
        log, draft = self._log, self._draft
        groups: dict[tuple[str, str], list[int]] = {}
        for index in [self._affected[fault][0] for fault in faults if self._needed.get(fault, True)]:
            groups.setdefault((content_of(log, index), self._faults.disturbances[index].verb), []).append(index)
        firsts = [group[0] for group in groups.values() if not any(index in draft.summary for index in group)]
        is_other = {index: bool(draft.subjects) and not is_about(log, log[index], draft.subjects) for index in firsts}
        ranked = sorted(firsts, key=lambda index: (is_other[index], -index))
        room = MAX_MESSAGE_FAULTS - len(groups) + len(firsts)
        for index in ranked[: max(0, room)]:
            if log.is_delivered(index):
                draft.add_step(index)
            elif is_other[index]:
                draft.add_event(index)
            else:
                draft.add_disturbed(index)
        for group in groups.values():
            hidden = [index for index in group if index not in draft.summary]
            if hidden and group[0] in draft.summary and len(draft.summary[group[0]]) == 1:
                draft.endings[group[0]] = f"The same happens to {plural(len(hidden), 'equal message')}"

    def _verdict(self, fault: int) -> str:
        return {None: "", True: " (needed)", False: " (not needed)"}[self._needed.get(fault)]

    def _describe(self, fault: int) -> str:
        """Return the command `fault`, whether it was needed, and what the involved agents lost if it is a crash."""
        draft, log = self._draft, self._log
        sentences = [describe_fault(log, fault) + self._verdict(fault)]
        losses = {}
        with_changed_state = set()
        restarts = {}
        for agent, crash, restart in self._faults.crashes_by(fault):
            restarts[agent] = restart
            first = crash if crash == fault else crash + 1  # the handler's own changes are not losses
            changes = describe_changes(log, agent, first, restart, draft.summary, draft.subjects) if restart else ""
            state = [f"State of {log.sim.names[agent]}: {changes}"] if changes else []
            if changes:
                with_changed_state.add(agent)
            losses[agent] = [*state, *describe_recovery(log, agent, crash, restart)]
        agents = sorted(filter(losses.__getitem__, losses), key=lambda agent: (agent not in draft.agents, agent))
        for position, agent in enumerate(agents[:MAX_CRASHED_AGENTS]):
            if position == 0 or (agent in draft.agents and (log.symptom.is_overdue or agent in with_changed_state)):
                sentences += losses[agent]
                draft.described_restarts.add((agent, restarts[agent]))
        return ". ".join(sentences)

    def _other_faults(self, commands: Sequence[int], direct: set[int], with_effects: Container[int]) -> list[int]:
        """Return the `commands` to show besides the `direct` ones, newest first. A short script is shown whole."""
        faults = self._faults
        others = [fault for fault in reversed(commands) if fault not in direct]
        if len(commands) <= MAX_FAULTS:
            return others
        needed = [fault for fault in others if self._needed.get(fault)]
        others = [fault for fault in others if self._needed.get(fault, True)]
        relevant = [
            fault
            for fault in others
            if self._draft.agents & faults.agents.get(faults.interrupted_by(fault) or fault, set())
            or isinstance(faults.commands[fault], Byzantine)
        ]
        if not direct:
            relevant += [fault for fault in others if fault in with_effects or fault in faults.agents]
        return list(dict.fromkeys([*needed, *relevant]))[: max(1, len(needed), MAX_FAULTS - len(direct))]

    def _add_example(self, affected: Sequence[int], start: int) -> None:
        """Add a message that a fault `affected`, if possible about the subject and soon after the event `start`."""
        draft, log, disturbances = self._draft, self._log, self._faults.disturbances
        candidates = [index for index in affected if index > start] or affected[::-1]
        if disturbances[affected[0]].verb == "duplicated":  # the latest ones are the most likely to matter
            candidates = [index for index in reversed(affected) if index <= max(draft.summary, default=index)]
        involved = [index for index in candidates if not draft.agents or draft.agents.intersection(log.link_of(index))]
        recent = [one for one in involved[:MAX_SEARCHED_EXAMPLES] if not (log.is_delivered(one) and log.is_idle(one))]
        if not recent:
            return
        example = max(recent, key=lambda index: is_about(log, log[index], draft.subjects))
        if log.is_delivered(example):
            draft.add_step(example)
        else:
            draft.add_disturbed(example)
        if others := sum(disturbances[index] == disturbances[example] for index in affected) - 1:
            draft.summary[example][0] += f", like {plural(others, 'other message')}"
