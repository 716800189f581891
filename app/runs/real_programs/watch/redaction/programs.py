"""Finds the passwords in command lines, where only the program says what a short option or a position means."""

import re
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from app.runs.real_programs.watch.redaction.parts import divide_spans, starts_of
from app.runs.real_programs.watch.redaction.spans import Span, password_span, replace_spans

MAX_COMMAND_CHARS = 400  # that are searched for the program before an option
MAX_WORDS = 200  # of a list that may be a command

_GAP = r"(?:[ \t]++(?:\\\r?\n[ \t]*+)?|[\"'],\s*+[\"'])"  # between two words, in a shell or in a list of strings
_WORD = r"[^\s\"';|&]{1,200}+"
_OPERAND = rf"[\"']?(?!-){_WORD}(?:[\"'](?!,))?"
_FLAGS = rf"(?:{_GAP}-\w++)*+"
_OPTIONAL_GAP = rf"(?>=|{_GAP}|)(?!-)"


class _Rule(NamedTuple):
    """In a command of one of the `programs`, a password follows `marker`, which starts with the text `sign`."""

    sign: str
    marker: re.Pattern[str]
    programs: re.Pattern[str]


def _rule(programs: str, sign: str, rest: str = _OPTIONAL_GAP) -> _Rule:
    marker = re.compile(rf"{sign}(?<![^\s\"'/]{sign}){rest}")
    return _Rule(sign, marker, re.compile(rf"(?<![\w-])(?:{programs})(?:\.exe)?(?![\w.:/-])"))


_RULES = (
    _rule(r"mysql[a-z]*|mariadb(?:-[a-z]+)?|7z[arz]?|(?:un)?rar", "-p", ""),  # With a space, they ask for it.
    _rule(r"mongo[a-z]*|cqlsh|cypher-shell|useradd|usermod|rdesktop", "-p"),
    _rule(r"(?:docker|podman|buildah|skopeo|nerdctl|oras|registry|az|acr|oc|cf)[\s\"',]+login", "-p"),
    _rule(r"sshpass(?:[\s\"',]+-v)?(?:[\s\"',:\[]|args)*\Z", "-p"),  # A later -p belongs to ssh.
    _rule(r"sqlcmd|osql|isql|bcp|(?:un)?zip|ipmitool|mosquitto_[a-z]+|ssh-keygen", "-P"),
    _rule("ssh-keygen", "-N"),
    _rule(r"(?:redis|valkey)-(?:cli|benchmark)", "-a"),
    _rule(r"(?:redis|valkey)-cli", "AUTH", rf"{_GAP}(?:{_OPERAND}{_GAP}(?![|&;>#]))?"),
    _rule(r"ldap[a-z]+|add-(?:generic|internet)-password", "-w"),
    _rule("openssl", "-k", _GAP),
    _rule("keytool|jarsigner", "-", rf"(?:src|dest)?(?:store|key)pass{_GAP}"),
    _rule("curl", "-u", r"[\w.@-]++:"),
    _rule("smbclient|rpcclient", "-U", rf"{_OPTIONAL_GAP}[\"']?[^\s%]{{1,200}}+%"),
    _rule(r"[xw]freerdp\d?", "/p:", ""),
    _rule("mysqladmin|mariadb-admin", "password", _GAP),
    _rule("rabbitmqctl", "add_user", rf"{_GAP}{_OPERAND}{_GAP}"),
    _rule("rabbitmqctl", "change_password", rf"{_GAP}{_OPERAND}{_GAP}"),
    _rule(
        "htpasswd",
        "-",
        rf"[a-zA-Z]{{0,5}}b[a-zA-Z]{{0,5}}+{_FLAGS}(?:{_GAP}{_OPERAND}){{1,2}}{_GAP}(?![|&;>#])",
    ),
    _rule("net use", "/user:", rf"{_WORD}{_GAP}(?![/*])"),
)
_READS_PASSWORD = r"(?:sudo -\w{0,3}S|[^|\n]{0,200}(?:--password-stdin|passwd --stdin))"
_ARGUMENTS = (  # a text that must occur, and a pattern that ends at the password
    ("sqlplus", re.compile(rf"\bsqlplus{_FLAGS}{_GAP}[\"']?\w++/")),
    ("-AsPlainText", re.compile(r"ConvertTo-SecureString(?: ++-(?:String|AsPlainText|Force)){0,3} ++(?=[\"'])")),
    ("chpasswd", re.compile(r"\becho (?:-\w )?[\"']?[\w.-]++:(?=[^|\n]{1,200}+\| *+(?:sudo )?chpasswd)")),
    ("|", re.compile(rf"\becho (?>-\w |)(?=[^|\n]{{1,200}}+\| *+{_READS_PASSWORD})")),
)
_END_OF_COMMAND = re.compile(r"(?<!\\)(?<!\\\r)\n(?![ \t]*+[\"'])|&&| \|\|? ")  # A list of strings may span lines.
_QUOTED = {quote: re.compile(rf"(?:[^{quote}\\\n]++|\\.)*+") for quote in "\"'"}
_UNQUOTED = re.compile(r"(?:[^\s\"'`;|&\\]++|\\[^\r\n\"'nrt\\])*+")
_NOT_A_PASSWORD = re.compile(r"\$(?:[({]|[A-Z][A-Z_\d]*\Z)|[\d.]+:[\d:]+\Z|%s\Z|\{\w*\}\Z|<")  # a variable, or ports
_SHELL_SYNTAX = re.compile(r"[\s\"'`;|&\\]")


def find_command_passwords(text: str) -> Iterator[Span]:
    """Yield the passwords in commands such as `mysql -p…`, which may be written as lists of strings."""
    for rule in _RULES:
        if rule.sign in text:
            for marker in rule.marker.finditer(text):
                before = text[max(0, marker.start() - MAX_COMMAND_CHARS) : marker.start()]
                if rule.programs.search(_END_OF_COMMAND.split(before)[-1]):
                    yield from _read_password(text, marker.end())
    for sign, pattern in _ARGUMENTS:
        if sign in text:
            for found in pattern.finditer(text):
                yield from _read_password(text, found.end())


def hide_command_passwords(words: Sequence[Any]) -> tuple[list[Any], list[str]]:
    """Return the `words` of a command without their passwords, and those passwords. Any other list stays as it is."""
    texts = [word[:MAX_COMMAND_CHARS] if isinstance(word, str) else "" for word in words[:MAX_WORDS]]
    spaced = [f"{_SHELL_SYNTAX.sub('_', text)} " for text in texts]
    shown, passwords = list(words), []
    for index, (span, *_) in divide_spans(find_command_passwords("".join(spaced)), starts_of(spaced)).items():
        word = words[index]
        passwords.append(word[span.start :])
        shown[index] = replace_spans(word, [Span(span.start, len(word))], 0, len(word))
    return shown, passwords


def _read_password(text: str, start: int) -> Iterator[Span]:
    """Yield the rest of the word at `start`, which may be quoted as a whole or from there on."""
    word_start = text[max(0, start - MAX_COMMAND_CHARS) : start].rpartition(" ")[2]
    open_quote = next((quote for quote in _QUOTED if word_start.count(quote) % 2), "")
    if word_start.endswith(tuple(_QUOTED)):
        open_quote = word_start[-1]
    elif not open_quote and text.startswith(tuple(_QUOTED), start):
        open_quote, start = text[start], start + 1
    value = _QUOTED.get(open_quote, _UNQUOTED).match(text, start)
    if value and value[0] and not _NOT_A_PASSWORD.match(value[0]):
        yield password_span(text, *value.span())
