"""Decides which names are secret, and which members of a parsed JSON object or array they name."""

import re
from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Any

from app.runs.real_programs.watch.redaction.form_fields import TYPED_MEMBERS, is_password_field, typed_members
from app.runs.real_programs.watch.redaction.words import looks_generated, split_words

MAX_NAME_CHARS = 100  # of a longer name, only the end is read
MAX_VALUE_CHARS = 200  # that decide whether a value looks generated

LABEL_WORDS = ("name", "key", "field", "header")
"""The members that hold the name in a pair such as `{"key": "token", "value": …}`."""
NAME_LISTS = ("required", "enum", "columns")
"""The members whose arrays list names without values, as in a JSON Schema."""
GRANT_PARAMETERS = ("code", "device_code", "assertion")
"""The names that are secret only in an OAuth token request, which has a `grant_type`."""
USER_OPTIONS = ("-u", "--user", "--proxy-user")  # take USER:PASSWORD, as in curl
LOGIN = r"([\w.@-]*:)(?![/\\]|\d{1,5}(?![^\s\"']))([^\s\"']+)"  # not a URL, a Windows path or UID:GID

_SECRET_NAME = re.compile(  # without separators
    r"(?:token|secret|passw(?:or)?d|passphrase|passcode|credentials?|authorization|cookie|signature|jwt|bearer"
    r"|(?:api|access|secret|priv(?:ate)?|signing|session|license|subscription|encryption|auth|account|master)keys?"
    r"|(?:access|refresh|api|auth)tokens|secrets|passwords|cookies|conn(?:ection)?str(?:ing)?|sessionid|secretkeybase"
    r"|codeverifier|authorizationcode|clientassertion|(?:seed|recovery|secret)phrase)"
    r"(?:value|string|b64|base64|json|hex|pem|hash|digest|confirmation|prod|production|staging|dev|live|old)?\d*$"
)
_SECRET_WORDS = frozenset(("auth", "pass", "pwd", "pat", "pin", "otp", "dsn", "sig"))  # only as the last word of a name
_PASSWORD = re.compile(r"passw|passphrase|passcode|pwd|secret|phrase|mnemonic|[_.-]pass$", re.IGNORECASE)

# These patterns match the words of a name, joined by spaces.
_SECRET_VARIABLE = re.compile(
    r"\b(?:secret|password|passwd|credentials|(?:api|private|access|encryption|signing) ?key)\b"
    r"|(?: s?key| service account json| token \w+| pw| pin| psk| auth header"
    r"|\b(?:salt|pepper|mnemonic|creds))(?: \d+)?$"
)
_SUSPECT_NAME = re.compile(
    r"(?:keys?|tokens?|secrets?|password|pass|pwd)\b"
    r"|\b(?:auth|jwt|credentials?|creds|salt|pepper|pw|pat|psk|sk|iv|hmac|private|seed|license|webhook|cookie)\b"
    r"|\b(?:api|api hash|(?:access|invite|admin) code)$"
    r"|\b(?:hook|service account)\b"
)
_SUSPECT_SETTING = re.compile(r"\b(?:(?:access key|secret|bot token) id|(?:web)?hook url|rpc url)\b")
_SETTING = re.compile(
    r"^(?:use|is|has|enable|disable|allow|require|show|min|max|num) "
    r"|\b(?:ids?|names?|user|username|email|urls?|uri|endpoint|host|port|domain|address|arn|path|file|dir|sock|region"
    r"|type|mode|method|model|format|algorithm|provider|backend|version|prefix|header|field|label|issuer|audience"
    r"|scopes?|length|len|size|count|limit|budget|min|max|rounds|ttl|timeout|expiry|expires|expiration|lifetime|age|at"
    r"|in|time|ms|seconds|minutes|hours|days|enabled|disabled|required|policy|pattern|regex|fingerprint|error)$"
)
_LOOKUP_KEY = re.compile(
    r"(?:^primary|\b(?:sort|partition|foreign|range|row|unique|index|cache|idempotency|dedup|routing|shard|group|object"
    r"|s 3|file|issue|project|parent|item|lookup|next|start|evaluated|public|publishable|site)) keys?$"
)

_PUBLIC_NAME = re.compile(r"(?:progress|page|continuation)token$")
_PATH_SEPARATOR = re.compile(r"[.\[]")
_SOURCE_FILE = re.compile(r"\.(?:py|[cm]?[jt]sx?|go|rs|java|kt|scala|rb|php|cs|c|cc|cpp|h|swift|exs?|sh|md)$")
_EXCEPTION = re.compile(r"(?:[a-zA-Z](?:Error|Exception|Warning))$")
_OPTION = re.compile(r"--?[\w-]{1,64}")
_IDENTIFIER = re.compile(r"[\w.-]{3,100}")


class SecretNames:
    """Decides which names are secret. The `exempt` names are not, whatever their case and separators."""

    def __init__(self, exempt: Iterable[str] = ()) -> None:
        self._exempt = frozenset(map(_joined, exempt))
        self.has_exemptions = bool(self._exempt)
        self._is_secret = lru_cache(maxsize=4096)(self._is_secret_path)

    def is_exempt(self, name: str) -> bool:
        """Return whether the user has exempted `name`, or the last part of a path such as `args.session_id`."""
        return self.has_exemptions and not self._exempt.isdisjoint(map(_joined, (name, name.rpartition(".")[2])))

    def is_exempt_member(self, name: str, members: Mapping[str, Any]) -> bool:
        """Return whether the member `name` is exempt, or is the value of a pair whose label is."""
        labels = [members.get(word) for word in LABEL_WORDS] if name == "value" else []
        return self.has_exemptions and any(isinstance(one, str) and self.is_exempt(one) for one in (name, *labels))

    def is_secret(self, name: str, value: object = None) -> bool:
        """Return whether a field, header, option or variable of this name holds a credential.

        A flattened path such as `credentials.0.key` is secret if one of its parents is. A suspect name is secret if
        its `value` looks generated.
        """
        if self._is_secret(name[-MAX_NAME_CHARS:]):
            return True
        if not (isinstance(value, str) and self.is_suspect(name)):
            return False
        return looks_generated(value[:MAX_VALUE_CHARS].partition(" ")[0])

    def is_suspect(self, name: str) -> bool:
        """Return whether `name` may be that of a credential or of something else, as `maps_key` may."""
        return _is_suspect(name[-MAX_NAME_CHARS:]) and not self.is_exempt(name)

    def is_secret_option(self, word: object) -> bool:
        """Return whether `word` is a command-line option whose value is a credential."""
        if not (isinstance(word, str) and _OPTION.fullmatch(word)):
            return False
        return self.is_secret(word) or (word.endswith("key") and not self.is_exempt(word))

    def is_secret_item(self, item: object) -> bool:
        """Return whether the next item of a list is a credential, as in `["Cookie", …]` or `["--token", …]`."""
        if not (isinstance(item, str) and _IDENTIFIER.fullmatch(item)):
            return False
        return self.is_secret(item) or self.is_secret_option(item)

    def secret_members(self, members: Mapping[str, Any]) -> set[str]:
        """Return the names of the credentials among the `members` of an object.

        These include the value of a pair: `Value` beside `"Name": "token"`, or `env.0.value` beside `env.0.name`.
        They also include what is typed into a password field.
        """
        names = {name for name, value in members.items() if self.is_secret(name, value)}
        if "grant_type" in members:
            names.update(members.keys() & GRANT_PARAMETERS)
        prefixes = tuple(
            name.lower().removesuffix(word)
            for name, label in members.items()
            if isinstance(label, str)
            and name.lower().endswith(LABEL_WORDS)
            and self.is_secret(label, members.get("value"))
            for word in LABEL_WORDS
            if name.lower().endswith(word)
        )
        if prefixes:
            names.update(name for name in members if "value" in name.lower() and name.lower().startswith(prefixes))
        if not members.keys().isdisjoint(TYPED_MEMBERS):
            for name, description in members.items():
                if isinstance(description, str) and self.is_password_field(name, description):
                    names.update(members.keys() & typed_members(name))
        return names

    def is_password_field(self, member: str, description: str) -> bool:
        """Return whether an object whose `member` has this `description` is a password field that is not exempt."""
        return is_password_field(member, description) and not self.is_exempt(description)

    def _is_secret_path(self, path: str) -> bool:
        if _SOURCE_FILE.search(path) or _EXCEPTION.search(path):
            return False
        parents = [path[: separator.start()] for separator in _PATH_SEPARATOR.finditer(path)]
        return not self.is_exempt(path) and any(
            _ends_in_secret(one) and not self.is_exempt(one) for one in (path, *parents)
        )


def is_password_name(name: str) -> bool:
    """Return whether a person may have chosen the value of this secret name, so that it may consist of words."""
    return _PASSWORD.search(name) is not None


def may_name_constant(name: str) -> bool:
    """Return whether `name` is secret only as an environment variable, and so has other meanings in source code."""
    return name.isupper() and "." not in name and not _ends_in_secret(name.lower())


def match_login(word: object, previous: object) -> re.Match[str] | None:
    """Match the user and the password in `word` if `previous` is an option such as `--user`."""
    return re.match(LOGIN, word) if previous in USER_OPTIONS and isinstance(word, str) else None


def _joined(name: str) -> str:
    return "".join(split_words(name))


def _ends_in_secret(name: str) -> bool:
    words = split_words(name)
    joined, spaced = "".join(words), " ".join(words)
    if not words or _PUBLIC_NAME.search(joined):
        return False
    if (words[-1] in _SECRET_WORDS and words[-2:] != ["o", "auth"]) or _SECRET_NAME.search(joined):
        return True
    is_variable = name.rpartition(".")[2].isupper() and " " not in name
    return is_variable and bool(_SECRET_VARIABLE.search(spaced)) and not _is_harmless(spaced)


@lru_cache(maxsize=4096)
def _is_suspect(name: str) -> bool:
    last_part = name.rpartition(".")[2]
    if last_part in ("key", "Key", "keys", "Keys") or _PUBLIC_NAME.search(_joined(last_part)):
        return False
    spaced = " ".join(split_words(last_part))
    return bool(_SUSPECT_SETTING.search(spaced) or (_SUSPECT_NAME.search(spaced) and not _is_harmless(spaced)))


def _is_harmless(spaced: str) -> bool:
    """Return whether these words name a setting, as in `PASSWORD_MIN_LENGTH`, or a lookup key, as in `SORT_KEY`."""
    return not spaced.endswith(" auth header") and bool(_SETTING.search(spaced) or _LOOKUP_KEY.search(spaced))
