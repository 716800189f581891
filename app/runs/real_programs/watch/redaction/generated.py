"""Finds the words that look generated, wherever they stand. Texts have too many forms to rely on the names in them.

A word looks generated if it has a stretch in which many pairs of adjacent characters are unusual in identifiers.
"""

import re
from collections.abc import Iterator
from functools import lru_cache
from itertools import accumulate, groupby, pairwise

from app.runs.real_programs.watch.redaction.spans import Span

MIN_WORD_CHARS = 8
USUAL_POINTS = -1  # of a pair of letters that is frequent in words
UNUSUAL_POINTS = 2  # of any other pair, of a capital after a small letter, and of a symbol
MIXED_POINTS = 3  # of a letter beside a digit
GENERATED_POINTS = 7  # that a stretch must reach
IRREGULAR_POINTS = 6  # with which a long part joins the word beside it
MAX_CACHED_CHARS = 100

_USUAL_PAIRS = frozenset(  # the 330 most frequent in the words of Python's standard library: 99% of all pairs there
    row[0] + second
    for row in re.findall(
        r"\S+",
        "a:bcdfgiklmnprstuvwxy b:acdeijloprsuy c:acehiklmorstuy d:adeilnorstuy e:abcdefghiklmnopqrstuvwxy "
        "f:adefilorstuy g:aeghilnorstu h:aeiortu i:abcdefgklmnoprstvxz j:eou k:aeilnsw l:abcdefilnoprstuvwy "
        "m:abdeilmopstu n:acdefgiklmnopstuvy o:abcdefgiklmnoprstuvwx p:adehiloprstuy q:u r:abcdefgiklmnoprstuvwy "
        "s:acdefghiklmnopstuwy t:acdefhilmoprstuwy u:abcdefgilmnoprst v:aeio w:aehilnors x:aceipt y:eimnoprstw z:aei",
    )
    for second in row[2:]
)
_CHAIN = re.compile(rf"[!#-&(-_a-~]{{{MIN_WORD_CHARS},}}")  # printable ASCII without spaces and quotes
_PART = re.compile(r"[A-Za-z0-9_+!#$%^&*@?~-]+")  # such as the name of a folder, a module or an argument
_RUN = re.compile(r"[A-Za-z0-9]+|[+!#$%^&*@?~]+")
_UUID = re.compile(r"[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")
_LONG_RUN = re.compile(r"[A-Za-z0-9]{16,}")
_HEXADECIMAL = re.compile(r"[0-9a-fA-F-]+")
_NAME_AROUND_ID = re.compile(r"(?=.*?(?:[a-z]{3}|[.:]))[a-z0-9_/.:-]++|[*~!?]*+")  # rare in the rest of Base64
_SEPARATORS = "_-"
_FAMILIAR = re.compile(  # a time, a quantity, a memory address, a placeholder, or a platform, type or standard
    r"(?<![A-Za-z0-9])(?:\d{2,8}T\d{2,6}Z?|\d+(?:Z|[num]?s|[kKMG]i?B)|0x[0-9a-fA-F]{1,16}|(?i:c?python|cp)3\d+t?"
    r"|redacted-[0-9a-f]{6}|psycopg2|x86|[vV]\d\d?)(?![A-Za-z0-9])"
    r"|(?i:base64|sha(?:256|384|512)|x509|25519|utf8|(?:u?int|float|win)(?:8|16|32|64)|https?|json|sql)"
)


def find_generated_words(text: str, position: int = 0, min_chars: int = MIN_WORD_CHARS) -> Iterator[Span]:
    """Yield the generated words in `text`, from `position` on. In a path or a call, the regular parts stay."""
    for chain in _CHAIN.finditer(text, position):
        if len(chain[0]) < min_chars:
            continue
        search = _find_in_short_chain if len(chain[0]) <= MAX_CACHED_CHARS else _find_in_chain
        for start, end in search(chain[0]):
            if end - start >= min_chars:
                yield from _without_neighbours(text, chain.start() + start, chain.start() + end)


def _without_neighbours(text: str, start: int, end: int) -> Iterator[Span]:
    """Yield the ids in the word `text[start:end]`, as in `order-ID.pdf`, and what else in it looks generated.

    Yield the whole word if it has no id, or if the text around one could be the rest of a key.
    """
    ids = list(_UUID.finditer(text, start, end)) or list(_LONG_RUN.finditer(text, start, end))
    edges = [start, *[edge for one in ids for edge in one.span()], end]
    gaps = list(zip(edges[::2], edges[1::2], strict=True))
    around = "".join([text[left:right] for left, right in gaps])
    if not (ids and (all(_HEXADECIMAL.fullmatch(one[0]) for one in ids) or _NAME_AROUND_ID.fullmatch(around))):
        yield Span(start, end)
        return
    yield from (Span(*one.span()) for one in ids)
    for left, right in gaps:
        gap = text[left:right]
        left += len(gap) - len(gap.lstrip(_SEPARATORS))
        for word in find_generated_words(gap.strip(_SEPARATORS)):
            yield Span(left + word.start, left + word.end)


def _find_in_chain(chain: str) -> list[tuple[int, int]]:
    """Return the start and the end of each generated word. Punctuation such as `/` may divide one into parts."""
    found = []
    parts = [(part, points) for part in _PART.finditer(chain) if (points := _points(part[0]))]
    for is_irregular, adjacent in groupby(parts, key=lambda item: _is_irregular(item[1])):
        group = list(adjacent)
        start, end = group[0][0].start(), group[-1][0].end()
        points = [one for _, part_points in group for one in part_points]
        if is_irregular and end - start >= MIN_WORD_CHARS and _best_stretch(points) >= GENERATED_POINTS:
            found.append((start, end))
    return found


_find_in_short_chain = lru_cache(maxsize=4096)(_find_in_chain)


def letter_points(text: str) -> int:
    """Return the points of the letters and digits in `text`, whatever stands between them."""
    return sum([sum(_points(run)) for run in _RUN.findall(_FAMILIAR.sub("_", text)) if run.isalnum()])


def _is_irregular(points: list[int]) -> bool:
    return sum(points) > 0 or _best_stretch(points) >= IRREGULAR_POINTS


def _best_stretch(points: list[int]) -> int:
    """Return the highest sum of adjacent `points`."""
    return max(accumulate(points, lambda total, one: max(0, total + one), initial=0))


def _points(part: str) -> list[int]:
    """Return the points of each pair in `part`. Numbers, `-` and `_` have none, and other symbols count as one pair."""
    points = []
    for run in _RUN.findall(_FAMILIAR.sub("_", part)):
        if not run.isalnum():
            points.append(UNUSUAL_POINTS)
        elif not run.isdigit():
            points += [_pair_points(*pair) for pair in pairwise(run)]
    return points


def _pair_points(first: str, second: str) -> int:
    if first.isdigit() != second.isdigit():
        return MIXED_POINTS
    is_usual = (first + second).lower() in _USUAL_PAIRS and not (first.islower() and second.isupper())
    return USUAL_POINTS if is_usual else UNUSUAL_POINTS
