"""Parses the values in a command: numbers, times, percentages, JSON values, and selectors of agents and links."""

import re
from typing import Any

from engine.base.commands.scanner import STRICT_JSON, Scanner, Token
from engine.base.commands.values import MILLION, LinkSelector, Selector, SelectorTerm
from engine.base.duration import is_duration_unit, parse_duration
from engine.base.errors import AmbiguousNumberError, ParameterError
from engine.base.numbers import NUMBER, read_float, read_integer, read_number, read_percentage
from engine.base.separators import ambiguity_advice, is_ambiguous, normalize_number

MAX_SELECTOR_TERMS = 10_000  # terms in one selector
MAX_INTEGER = 10**15  # exclusive upper bound for counts, event numbers and message numbers
RATE_DIGITS = {"B/s": 0, "kB/s": 3, "MB/s": 6}  # the power of ten of each unit

# Descriptions of the expected value, for error messages.
EXPECTED_WHO = "agents (a name, a glob, a role, a count or a percentage)"
EXPECTED_TIME = "a time such as 250ms or 1.5s"
EXPECTED_FACTOR = "a factor above 0 such as 10x or x1.5, of at most three decimals"
EXPECTED_MESSAGE = "a message such as m4711"
EXPECTED_PERCENTAGE = "a percentage such as 2.5%"

DIGITS = re.compile("[0-9]+(?:_[0-9]+)*")
_BARE = re.compile(r"\S+")
_NUMBER_WITH_COMMA = re.compile(r"(?<![\d,.])(\d+(?:,\d+)+)")
_QUANTITY_REST = re.compile(r',\d[^\s,|>"]*')
_UNIT_AFTER_BLANK = re.compile(r'\s+(%|[^\W\d]+(?:/s)?)((?:\.\.[^\s,|>"]*)?)(?![^\s,|>])')
_RANGE_AFTER_BLANK = re.compile(r'(?:\s*\.\.\s*|(?<=\.\.)\s+)[\d.][^\s,|>"]*')
_COMMA_IN_SELECTOR = re.compile(r"\d+,(?:\d+(?:\.\d+)?\s*%|\d{3}(?![^\s,|>]))")


class ValueParser(Scanner):
    """Parses values at the scanner's position.

    `typed` rejects selectors that look like one number. With `joins_units`, a unit may follow its number after a space.
    """

    def __init__(self, text: str, hints: list[str], *, typed: bool = False, joins_units: bool = True) -> None:
        super().__init__(text, hints)
        self.typed = typed
        self.joins_units = joins_units
        self.has_joined_unit = False
        self.list_end = -1  # where the last selector ended: a comma could follow

    def expect_end(self) -> None:
        token = self.peek()
        if token.kind != "end":
            comma = "a comma or " if self.list_end == self.pos else ""
            raise self.unexpected_token_error(f"{comma}the end of the command", token)

    # Numbers and times

    def take_quantity(self, expected: str, *hints: str) -> Token:
        """Take the next word like `take_word`, together with a decimal comma or a unit after a space: `1,5 s`."""
        token = self.take_word(expected, *hints)
        if token.kind != "word" or not re.match(r"[+-]?x?[\d.]", token.text):
            return token
        self.take_comma_and_unit()
        if self.joins_units and (upper_bound := _RANGE_AFTER_BLANK.match(self.text, self.pos)):
            self.pos = upper_bound.end()
        if ".." in self.text[token.start : self.pos]:
            self.take_comma_and_unit()
        text = "".join(self.text[token.start : self.pos].split())
        for number in _NUMBER_WITH_COMMA.findall(text):
            if is_ambiguous(number):
                raise AmbiguousNumberError(
                    f"{number!r} is ambiguous: {ambiguity_advice(number)}", column=token.start + 1
                )
            text = text.replace(number, normalize_number(number))
        return Token("word", text, token.start, self.pos)

    def take_comma_and_unit(self) -> None:
        """Advance past the decimals after a comma and past a unit after a space, if the last word ends in a digit."""
        while self.text[self.pos - 1].isdigit() and (decimals := _QUANTITY_REST.match(self.text, self.pos)):
            self.pos = decimals.end()
        unit = _UNIT_AFTER_BLANK.match(self.text, self.pos)
        if not (unit and self.joins_units and self.text[self.pos - 1].isdigit()):
            return
        if is_duration_unit(unit[1]) or unit[1] in ("%", "x", *RATE_DIGITS):
            self.pos = unit.end()
            self.has_joined_unit = True

    def parse_integer(self, token: Token, expected: str, minimum: int, text: str | None = None) -> int:
        try:
            value = read_integer(token.text if text is None else text)
        except OverflowError:
            value = None
        if value is None or not minimum <= value < MAX_INTEGER:
            raise self.unexpected_token_error(expected, token)
        return value

    def parse_decimal(self, token: Token, text: str, digits: int, expected: str) -> int:
        """Parse `text` and return it multiplied by 10 ** `digits`, exactly."""
        try:
            value = read_integer(text, 10**digits)
        except OverflowError:
            value = None
        if value is None or not 0 <= value < MAX_INTEGER * 1000:
            raise self.unexpected_token_error(expected, token)
        return value

    def parse_number(self, token: Token, expected: str) -> float:
        try:
            value = read_float(token.text)
        except OverflowError:
            value = None
        if value is None:
            raise self.unexpected_token_error(expected, token)
        return value

    def parse_number_or_percentage(self, token: Token, expected: str) -> float:
        """Parse a number, or a percentage as a share: 7% is the same float as 0.07."""
        if not token.text.endswith("%"):
            return self.parse_number(token, expected)
        try:
            share = read_percentage(token.text.removesuffix("%"))
        except OverflowError:
            share = None
        if share is None:
            raise self.unexpected_token_error(expected, token)
        return share

    def parse_duration(self, token: Token, text: str | None = None) -> int:
        written = token.text if text is None else text
        if len(written) > 40:
            raise self.unexpected_token_error(EXPECTED_TIME, token)
        try:
            return parse_duration(written)
        except ParameterError as error:
            if "too long" in str(error):
                raise self.error(str(error), token.start) from None
            raise self.unexpected_token_error(EXPECTED_TIME, token) from None

    def parse_percentage(self, token: Token) -> int:
        expected = f"{EXPECTED_PERCENTAGE} (0% to 100%, at most four decimals)"
        value = self.parse_decimal(token, token.text.removesuffix("%"), 4, expected)
        if not token.text.endswith("%") or value > MILLION:
            raise self.unexpected_token_error(expected, token)
        return value

    def parse_message_number(self, token: Token) -> int:
        if not token.text.startswith("m"):
            raise self.unexpected_token_error(EXPECTED_MESSAGE, token)
        return self.parse_integer(token, EXPECTED_MESSAGE, 0, token.text[1:])

    def parse_factor(self, token: Token, expected: str) -> int:
        """Parse a factor such as `10x` or `x1.5`, and return it in thousandths."""
        text = token.text
        size = text.removeprefix("x") if text.startswith("x") else text.removesuffix("x")
        factor = self.parse_decimal(token, size, 3, expected)
        if size == text or factor == 0:
            raise self.unexpected_token_error(expected, token)
        return factor

    def parse_value(self, start: int) -> Any:
        """Parse the JSON value at `start`, or the bare word there."""
        match = _BARE.match(self.text, start)
        assert match is not None  # the pattern of a field has looked ahead
        if match.group()[0] in '"[{':
            value, self.pos = self.parse_json(start)
            if self.text[self.pos : self.pos + 1].strip():
                raise self.error(f"expected a space, found {self.text[self.pos]!r}", self.pos)
            return value
        self.pos = match.end()
        try:
            return STRICT_JSON.decode(match.group())
        except OverflowError:
            raise self.error("expected a number within 64 bits, found a larger one", start) from None
        except ValueError:
            return self._parse_lenient_number(match.group(), start)

    def _parse_lenient_number(self, word: str, start: int) -> Any:
        """Parse a number that JSON does not allow, such as `.5`. Return any other word unchanged."""
        try:
            number = read_number(word)
            if number is None:
                return word
            is_integer = "." not in word and "e-" not in word.lower()
            return STRICT_JSON.decode(str(number if is_integer else read_float(word)))
        except OverflowError:
            raise self.error("expected a number within 64 bits, found a larger one", start) from None

    # Selectors

    def parse_selector(self) -> Selector:
        items = [self.parse_selector_term()]
        while self.take_mark(","):
            items.append(self.parse_selector_term())
            if len(items) > MAX_SELECTOR_TERMS:
                raise self.error(
                    f"expected at most {MAX_SELECTOR_TERMS:,} agents by name; use a glob or a role for more", self.pos
                )
        self.list_end = self.pos
        return Selector(tuple(items))

    def parse_selector_term(self) -> SelectorTerm:
        token = self.take_word(EXPECTED_WHO, "WHO")
        count = share = None
        if token.kind == "quoted":
            return SelectorTerm(token.text)
        if DIGITS.fullmatch(token.text):
            self.refuse_decimal_comma(token)
        if re.fullmatch(NUMBER, token.text) and self.peek().text == "%":
            self.pos = self.peek().end
            token = Token("word", f"{token.text}%", token.start, self.pos)
        if DIGITS.fullmatch(token.text):
            count = self.parse_integer(token, "a count of agents", 0)
        elif token.text.endswith("%"):
            share = self.parse_percentage(token)
        else:
            return SelectorTerm(token.text)
        following = self.peek("of")
        if following.kind != "word" or following.text.lower() != "of":
            return SelectorTerm(count=count, share=share)
        self.pos = following.end
        return SelectorTerm(self.take_word("a name, a glob or a role after 'of'", "WHO").text, count, share)

    def refuse_decimal_comma(self, count: Token) -> None:
        """Raise CommandError if a typed count and the next item look like one number, as in `12,5%` or `1,000`."""
        if self.typed and (match := _COMMA_IN_SELECTOR.match(self.text, count.start)):
            number = match[0].replace(",", "." if match[0].endswith("%") else "")
            items = match[0].replace(",", ", ")
            message = f"{match[0]!r} is ambiguous: write {number} for one number, or {items!r} for two groups of agents"
            raise self.error(message, count.start)

    def parse_links(self) -> LinkSelector | None:
        if self.is_at_end("WHO"):
            return None
        left = self.parse_selector()
        between = self.take_mark(">", "-")
        if not between:
            raise self.unexpected_token_error("' > ' or ' - ' and the other end of the links", self.peek())
        return LinkSelector(left, self.parse_selector(), both=between == "-")
