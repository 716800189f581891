"""Classifies the line of source code around a secret name."""

import re
from typing import NamedTuple

from app.runs.real_programs.watch.redaction.expressions import KEYWORD
from app.runs.real_programs.watch.redaction.names import is_password_name
from app.runs.real_programs.watch.redaction.spans import Span
from app.runs.real_programs.watch.redaction.values import line_after, line_before
from app.runs.real_programs.watch.redaction.words import looks_generated

# The indentation, after any file name and line number, or the sign of a diff.
_MARGIN = r"(?:[\w./-]{1,100}+:(?=\d)| {0,8}+)(?:\d{1,6}+ ?[:|→\t-]?)?[-+>|]?[ \t]*+"
_STATEMENT = (
    r"(?:(?:export|pub|async|static) ){0,3}(?:(?:def|fn|fun|func|function) [\w.]{0,80}+[(<]"
    r"|(?:const|let|var|val) (?:mut )?(?:[{\[(]|\w++ ?[=:;,])|(?:class|interface|struct|enum|type) \w++ ?[:({<=])"
    r"|(?:public|private|protected) [\w<>\[\] ]{1,100}+[(={;]|(?:self|this)\.\w|\$this->|(?:if|while|for) \("
    r"|(?:return|raise|throw new|await|assert) [\w.]{0,80}+[({]"
)
CODE = re.compile(  # a sign that a text has source code
    rf"(?:^|[\"'](?<![\w\"'].)){_MARGIN}(?:{_STATEMENT}|#!/|import [\w{{(*\"]|from [\w.]++ import "
    r"|#include |File \"[^\"\n]++\", line \d"
    r"|(?:if|elif|while|for|with|except|case) [^\n]{1,200}(?::| \{)\r?$|[\w.]++: [\w\[\], |]{1,60}+= )"
    r"| :?= (?:await |new )?(?:[\w.:$]{0,80}+[(\[{]|(?:self|this|process)\.)",
    re.MULTILINE,
)
_CODE_LINE = re.compile(rf"{_MARGIN}(?:{_STATEMENT}|[\w., ]{{1,80}}+= [\w.]++\(|(?<=\s\s|.\t).*[,;]$)|\t.*[,;]$")
_BLOCK_HEADER = re.compile(
    rf"{_MARGIN}(?:async )?(?:if|elif|while|for|with|except|case|match|class|and|or|not) "
    r"|.*\) -> [\w.\[\], |\"]*$|.*(?: [=!<>]=| is| in| and| or| not) [\w.]*$"
)
_BEFORE_OPERAND = re.compile(r"(?:\blambda [\w, ]*| \? [\w.]*)$")
_ADJACENT_WORDS = re.compile(r"\b(\w++) (?=(\w++))")
_STRING = "|".join(
    opening + rf"(?:[^{quote}\\\n]++|\\.)*+" + f"({quote})?"
    for opening, quote in (('"', '"'), (r"(?<!\w\w)'", "'"), ("`", "`"))
)
STRINGS = re.compile(_STRING)
_COMMENT = re.compile(r"(?:^|\s)(?:#|//|/\*)|^\s*\* ")
_AFTER_STRING = re.compile(r"[\"'`](?:[,;)\]]{1,4}:?(?:\s|\Z)| ?\+ ?[A-Za-z_]| [+%.<]{1,2}\s|\s*\Z)")
_NOTATION = re.compile(
    r"\((?:\.[*+]|\?[:P]|\[\^|\\[wSd])|\d?\*[<(]|\"?\(\*|EOF\b"
)  # of regular expressions and grammars
_MAGIC_NUMBER = re.compile(r"\w*(?i:signature) = 0x[0-9a-fA-F]{1,8}\b")
_SHORT_WORD = re.compile(r"(?!bearer|basic|token)[a-z]{1,7}[.,)']?(?: |$)")
_AFTER_HEADER = re.compile(r"\Z|#|\.\.\.|(?:return|raise|pass|break|continue|yield)\b|[\w.]++(?:\(| [-+]?= )")


class CodeLine(NamedTuple):
    """The parts of a line. If the name is quoted, `separator` begins with its closing quote."""

    before: str
    name: str
    separator: str
    after: str
    string: str
    """The start of the string that contains the name, from its quote, if there is one."""

    @classmethod
    def around(cls, text: str, name: Span, start: int) -> CodeLine:
        """Return the line of `name`, whose value is at `start`."""
        separator = text[name.end : start]
        before = line_before(text, name.start - separator.startswith(("'", '"')))
        line = cls(before, text[name.start : name.end], separator, line_after(text, start), _open_string(before))
        if line.string and CODE.search(line.string[1:] + line._from_name):  # the first line of a file in a JSON string
            return line._replace(before=line.string[1:], string=_open_string(line.string[1:]))
        return line

    @property
    def is_statement(self) -> bool:
        """Whether the line is code whatever its value is, as a line that begins with `const` is."""
        is_code = _CODE_LINE.match(self.before + self._from_name) or _BEFORE_OPERAND.search(self._up_to_name)
        return bool(is_code) and not has_comment(self.before)

    @property
    def is_block_header(self) -> bool:
        """Whether the colon is syntax, as in `if not token:` but not in `with this token:`."""
        if self.separator.rstrip().strip("\"'] ") != ":" or has_comment(self.before):
            return False
        if not (_BLOCK_HEADER.match(self._up_to_name) and ("\n" in self.separator or _AFTER_HEADER.match(self.after))):
            return False
        return all(any(map(KEYWORD.fullmatch, pair)) for pair in _ADJACENT_WORDS.findall(self._up_to_name))

    @property
    def ends_string(self) -> bool:
        """Whether the string around the name ends before any value, as in `"token=" + token`."""
        return self.after[:1] == self.string[:1] and _AFTER_STRING.match(self.after) is not None

    @property
    def only_mentions_name(self) -> bool:
        """Whether the name is part of a pattern, a file format or a comment's sentence, and has no credential."""
        if (_NOTATION.match(self.after) and not looks_generated(self.after)) or _MAGIC_NUMBER.match(self._from_name):
            return True
        if self.separator in (":", "=") and self.before.endswith(("'", '"', "`")):  # the `Cookie:` header
            return self.after[:2].rstrip(" .,") == self.before[-1]
        is_in_sentence = self.separator == ": " and len(self.before.split()) > 2 and has_comment(self.before)
        return is_in_sentence and not is_password_name(self.name) and _SHORT_WORD.match(self.after) is not None

    @property
    def _up_to_name(self) -> str:
        return STRINGS.sub('""', self.before) + self.name

    @property
    def _from_name(self) -> str:
        return self.name + self.separator + self.after


def has_comment(line: str) -> bool:
    """Return whether a comment begins in `line`."""
    return _COMMENT.search(STRINGS.sub('""', line)) is not None


def _open_string(line_start: str) -> str:
    return next((string[0] for string in STRINGS.finditer(line_start) if string.lastindex is None), "")
