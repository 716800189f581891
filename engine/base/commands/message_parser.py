"""Parses the commands on messages and timers: `drop`, `deliver`, `duplicate`, `edit`, `hold`, `unhold` and `fire`."""

import re
from typing import Any

from engine.base.commands import vocabulary as c
from engine.base.commands.value_parser import EXPECTED_MESSAGE, EXPECTED_PERCENTAGE, EXPECTED_TIME, ValueParser
from engine.base.commands.values import LinkSelector, MessagePattern, Selector, TimerPattern

EXPECTED_MESSAGES = f"{EXPECTED_MESSAGE}, or a kind of message"
_EXPECTED_RECEIVER = "' > ' and the receiver (* for any), or a kind of message in one word, as in the log"

_FIELD = re.compile(r"([\w.-]+)=(?=\S)")
_LIKE_A_NUMBER = re.compile(r"m?[-+.0-9].*|m")  # a mistyped message number is an error, and not a kind
_LIKE_A_PERCENTAGE = re.compile(r"[-+.0-9].*|.*%")
_DELAY = re.compile(r"\s*in(?:\s+[^\s,>-]|\s*$)", re.IGNORECASE)  # an agent can be called `in`


class MessageParser(ValueParser):
    """Parses the arguments of each command, which start at the scanner's position."""

    def parse_drop(self) -> c.DropMessage | c.DropMatching:
        target = self.parse_message()
        return c.DropMessage(target) if isinstance(target, int) else c.DropMatching(self.for_step(target))

    def parse_deliver(self) -> c.DeliverMessage | c.DeliverMatching:
        target, delay = self.parse_message(), 0
        if not self.is_at_end("in"):
            expected = "'in' and a time, or the end of the line"
            token = self.normalize_keyword(self.take_word(expected, "in"), "in")
            if token.text != "in":
                raise self.unexpected_token_error(expected, token)
            delay = self.parse_duration(self.take_quantity(EXPECTED_TIME))
        if isinstance(target, int):
            return c.DeliverMessage(target, delay)
        return c.DeliverMatching(self.for_step(target), delay)

    def parse_duplicate(self) -> c.SetDuplicate | c.DuplicateMessage | c.DuplicateMatching:
        token = self.peek("MESSAGE")
        if token.kind != "quoted" and (token.kind != "word" or _LIKE_A_PERCENTAGE.fullmatch(token.text)):
            token = self.take_quantity(f"{EXPECTED_PERCENTAGE}, or {EXPECTED_MESSAGE}")
            return c.SetDuplicate(self.parse_percentage(token), self.parse_links())
        target = self.parse_message()
        return c.DuplicateMessage(target) if isinstance(target, int) else c.DuplicateMatching(self.for_step(target))

    def parse_edit(self) -> c.EditMessage | c.EditMatching:
        target = self.parse_message()
        fields: dict[str, Any] = {}
        while not fields or not self.is_at_end():
            token = self.peek()
            match = _FIELD.match(self.text, token.start)
            if match is None:
                raise self.unexpected_token_error("a change such as value=7, without spaces", token)
            if match[1] in fields:
                raise self.unexpected_token_error(f"each field once ({match[1]} is repeated)", token)
            fields[match[1]] = self.parse_value(match.end())
        if isinstance(target, int):
            return c.EditMessage(target, fields)
        return c.EditMatching(self.for_step(target), fields)

    def parse_hold(self) -> c.Hold:
        return c.Hold(self.parse_hold_target())

    def parse_unhold(self) -> c.Unhold:
        return c.Unhold(None if self.is_at_end("timers", "MESSAGE") else self.parse_hold_target())

    def parse_fire(self) -> c.Fire:
        pattern = self.parse_timers()
        self.refuse_random(pattern.who)
        return c.Fire(pattern)

    def parse_hold_target(self) -> c.HoldTarget:
        token = self.peek("timers")
        if token.kind != "word" or token.text.lower() != "timers":
            return self.parse_message(f"'timers', {EXPECTED_MESSAGES}")
        self.pos = token.end
        return TimerPattern() if self.is_at_end("WHO") else self.parse_timers()

    def parse_timers(self) -> TimerPattern:
        who = self.parse_selector()
        return TimerPattern(who, "" if self.is_at_end(f"TIMER\n{who}") else self.take_rest_of_line("a timer"))

    def parse_message(self, expected: str = EXPECTED_MESSAGES) -> MessagePattern | int:
        """Parse the number of a message, or a kind with optional links."""
        token = self.take_word(expected, "MESSAGE")
        if token.kind == "word" and _LIKE_A_NUMBER.fullmatch(token.text):
            return self.parse_message_number(token)
        if not token.text or (token.kind == "word" and "=" in token.text):
            raise self.unexpected_token_error(expected, token)
        following = self.peek(f"SENDER\n{token.text}")
        if following.kind == "end" or _DELAY.match(self.text, self.pos) or _FIELD.match(self.text, following.start):
            return MessagePattern(token.text)
        senders = self.parse_selector()
        between = self.take_mark(">", "-")
        if not between:
            raise self.unexpected_token_error(_EXPECTED_RECEIVER, self.peek())
        self.peek(f"RECEIVER\n{senders}\n{token.text}")
        return MessagePattern(token.text, LinkSelector(senders, self.parse_selector(), both=between == "-"))

    def for_step(self, pattern: MessagePattern) -> MessagePattern:
        """Return `pattern`. Raise CommandError if a step cannot wait for it."""
        if pattern.links is not None:
            self.refuse_random(pattern.links.left)
            self.refuse_random(pattern.links.right)
        return pattern

    def refuse_random(self, selector: Selector) -> None:
        """Raise CommandError for a count or a percentage, which would draw other agents whenever a step is tested."""
        for term in selector.items:
            if term.count is not None or term.share is not None:
                message = f"a step cannot wait for the random agents '{term}'; use names, a role, a title or a glob"
                raise self.error(message, max(0, self.text.rfind(str(term), 0, self.pos)))
