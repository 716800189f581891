"""Recognizes the secret names in source code and tracebacks, where only a string literal can be a credential.

A text may mix code with settings and logs. So each value must itself look like code, or it is redacted as usual.
"""

import re
from bisect import bisect_right
from collections.abc import Sequence
from functools import cached_property

from app.runs.real_programs.watch.redaction.code_lines import CODE, STRINGS, CodeLine, has_comment
from app.runs.real_programs.watch.redaction.expressions import PLACEHOLDER, Expression, is_template, read_expression
from app.runs.real_programs.watch.redaction.names import is_password_name, may_name_constant
from app.runs.real_programs.watch.redaction.spans import Span
from app.runs.real_programs.watch.redaction.values import (
    MAX_LINE_START_CHARS,
    MAX_READINGS,
    line_after,
    line_before,
    read_value,
)
from app.runs.real_programs.watch.redaction.words import is_plain_identifier, looks_generated, split_words

_FRAME = re.compile(r"\", line \d+(?:, in \S+)?\r?\n[ |]{4}[^\n]*\Z")
_ESCAPED_LINE_END = re.compile(r"\\n(?:\\{1,8}t){0,20}")
_IN_TEMPLATE = re.compile(rf"(?:Bearer |Basic )?[\"']?(?:{PLACEHOLDER.pattern}|\?|\.\.\.)\.?(?![^\s\"'`,;&)>\\])")
_VARIABLE = re.compile(
    r"(?<![\w$:=\"'-])(?<![:=] )([A-Za-z_$]\w*+)(?= ++:?= |[,()\[=]|\.\w|: )"
    r"|\b(?:as|for|import|class|interface|struct|type|return) (\w++)"
)
_BUILT_IN = re.compile(
    r"self|this|cls|process|os|settings|config|args|req|request|None|null|NULL|nil|undefined|[Tt]rue|[Ff]alse"
    r"|str|bytes|int|float|bool|dict|list|[Ss]tring|number|boolean|[Aa]ny|unknown|SecretStr|Option|Vec|await|new"
)
_FIRST_WORD = re.compile(r"[&*!]?([\w$]++)(?![^\s.,;)\]}<?:])")
_STRUCTURE = re.compile(r"[&*!]?[\w$.:?>-]{0,100}+!?[(\[{]|[bBrRuUf]{0,2}[\"'`]|-?\d\w*+(?![^\s,;)}*])")
_FLOW_COLLECTION = re.compile(r": [\[{] ?\w")  # of YAML
_BRACED_OR_QUOTED = re.compile(r"\{\w|[\"'](?!\$\(|\$[\w{}]++\")")  # but not a quoted variable of a shell
_CONSTANT = re.compile(r"[^\d\s]*+")  # several words may be a passphrase
_UPPER_CASE_WORD = re.compile(r"[A-Z]{2,8}")
_CALL = re.compile(r"[\w.]{3,100}+[(\[]")
_SUBSTITUTION = re.compile(r"\"?\$\((?!echo|printf)[a-z]")
_BEFORE_ARGUMENT = re.compile(r"[(,]\s*+\Z")
_BEFORE_STRING = re.compile(r"(?:[\w.]{0,80}+\(\s*+)?(?=[bBrRuUf]{0,2}[\"'`])")
_NEXT_LINE = re.compile(r"\\?\s{0,200}")


class SourceCode:
    """The source code in one text, if it has any."""

    def __init__(self, text: str) -> None:
        self._text = text
        self._budget = MAX_READINGS * len(text)

    @cached_property
    def is_present(self) -> bool:
        return CODE.search(self._text) is not None

    def is_escaped_at(self, position: int) -> bool:
        """Return whether `position` is in a string that holds lines of code, which the next level of escaping shows."""
        return bisect_right(self._escaped_code, position) % 2 == 1

    def is_comment_at(self, position: int) -> bool:
        """Return whether a comment begins before `position` on its line."""
        return has_comment(line_before(self._text, position))

    def is_placeholder_at(self, position: int) -> bool:
        """Return whether the code has a value such as `$TOKEN`, `$(cat file)` or `%s` at `position`."""
        after = line_after(self._text, position)
        is_command = _SUBSTITUTION.match(after) and not looks_generated(after)
        return bool(is_command or _IN_TEMPLATE.match(after)) and self.is_present

    def literals_after(self, name: Span, start: int) -> Sequence[Span] | None:
        """Return the strings to redact in the value of `name`, which is at `start`. Return None if it is not code."""
        if not self.is_present or self._budget <= 0:
            return None
        line = CodeLine.around(self._text, name, start)
        if self._has_no_value(line, start):
            return ()
        if line.string:
            return None
        if (
            line.after in ("", "\\")
            and line.separator.rstrip().endswith(" =")
            and (space := _NEXT_LINE.match(self._text, start))
        ):
            start = space.end()
        if not self._starts_expression(name, start, line.is_statement or self._is_in_frame(name)):
            return None
        expression = read_expression(self._text, start, self._variables)
        self._budget -= expression.end - start
        if not expression.is_valid:
            return None
        return [literal for literal in expression.literals if not self._is_constant(name, literal)]

    def read_assigned(self, name: Span, start: int) -> Expression:
        """Read the value at `start`, which is known to be code. If it is cut or malformed, read its first string."""
        text = self._text
        if self._budget <= 0:
            return Expression(len(text), is_valid=False, literals=(Span(start, len(text)),))
        end, is_valid, literals = read_expression(text, start, self._variables)
        self._budget -= end - start
        is_compared = text.endswith(("== ", "!= "), 0, start) and is_password_name(text[name.start : name.end])
        if (is_compared or not is_valid) and not literals and (opening := _BEFORE_STRING.match(text, start)):
            string, end = read_value(text, opening.end())
            self._budget -= end - start
            literals = () if string.end < end and is_template(text[string.start : string.end]) else (string,)
        return Expression(end, is_valid, tuple(one for one in literals if not self._is_constant(name, one)))

    def lists_names(self, name: Span, item: Span) -> bool:
        """Return whether the strings `name` and `item` are two of a list of names, and not a name and its value."""
        first, second = self._text[name.start : name.end], self._text[item.start : item.end]
        if not (self.is_present and item.is_exact and is_plain_identifier(second)):
            return False
        if second in self._variables or second.startswith("--") or second.endswith(("_token", "_credentials")):
            return True
        if first.startswith("-") or (is_password_name(first) and (first[:5] != second[:5] or is_password_name(second))):
            return False
        is_pair = self._text[max(0, name.start - MAX_LINE_START_CHARS) : name.start - 1].rstrip().endswith(("(", "["))
        return not is_pair or (first + second).isupper() or self._text.startswith(",", item.end + 1)

    def _has_no_value(self, line: CodeLine, start: int) -> bool:
        """Return whether syntax, a placeholder or a remark follows the name in `line`."""
        if line.only_mentions_name:
            return True
        if line.string:
            return line.ends_string or _IN_TEMPLATE.match(line.after) is not None
        return line.is_block_header or (not _BRACED_OR_QUOTED.match(line.after) and self.is_placeholder_at(start))

    def _is_constant(self, name: Span, literal: Span) -> bool:
        """Return whether a string is an ordinary constant, as in `THEME_KEY = "theme"` or `TOKEN = "token"`."""
        word, value = self._text[name.start : name.end], self._text[literal.start : literal.end]
        if looks_generated(value):
            return False
        if split_words(word) == split_words(value):
            return not is_password_name(word) or "(" in self._text[name.end : literal.start]
        if is_password_name(word):
            return False
        is_argument = self._text.endswith(", ", 0, literal.start - 1) and _CALL.search(line_after(self._text, name.end))
        if is_argument and _UPPER_CASE_WORD.fullmatch(value):
            return word.lower() != "pass"
        return may_name_constant(word) and _CONSTANT.fullmatch(value) is not None

    def _is_in_frame(self, name: Span) -> bool:
        """Return whether `name` is in the line of code that a traceback quotes."""
        return _FRAME.search(self._text, max(0, name.start - MAX_LINE_START_CHARS), name.start) is not None

    def _starts_expression(self, name: Span, start: int, is_code_line: bool) -> bool:
        """Return whether more than its syntax shows that a value is code: `password = swordfish` may be a setting."""
        text = self._text
        if text[name.end : start] == "=":  # as in a shell, unless it is an argument, an attribute or a call
            is_argument = _BEFORE_ARGUMENT.search(text, max(0, name.start - MAX_LINE_START_CHARS), name.start)
            is_call = _CALL.match(text, start) and not text[name.start : name.end].isupper()
            if not (is_argument or is_call or text.startswith(("self.", "this."), name.start)):
                return False
        if is_code_line:
            return True
        if _STRUCTURE.match(text, start):
            return not _FLOW_COLLECTION.match(text, name.end)
        if not (word := _FIRST_WORD.match(text, start)):
            return False
        repeats_name = split_words(word[1]) == split_words(text[name.start : name.end])
        return repeats_name or word[1] in self._variables or bool(_BUILT_IN.fullmatch(word[1]))

    @cached_property
    def _variables(self) -> frozenset[str]:
        """The words that the text declares, calls or passes as arguments."""
        words = {used or declared for used, declared in _VARIABLE.findall(self._text)}
        return frozenset(word for word in words if not looks_generated(word))

    @cached_property
    def _escaped_code(self) -> list[int]:
        """The starts and ends of the strings that hold lines of code."""
        if "\\n" not in self._text:
            return []
        return [
            position
            for string in STRINGS.finditer(self._text)
            if "\\n" in string[0] and CODE.search(_ESCAPED_LINE_END.sub("\n", string[0][1:]).replace("\\", ""))
            for position in string.span()
        ]
