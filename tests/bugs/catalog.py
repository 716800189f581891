"""All protocols in the format of `tests/bugs/textbook`, and their bugs."""

from tests.bugs import field_reports, modelled, textbook, under_load
from tests.bugs.field_reports.bugs import BUGS as FIELD_BUGS
from tests.bugs.modelled.bugs import BUGS as MODELLED_BUGS
from tests.bugs.textbook.bugs import BUGS as TEXTBOOK_BUGS
from tests.bugs.under_load.bugs import BUGS as LOAD_BUGS

PROTOCOLS = textbook.PROTOCOLS | modelled.PROTOCOLS | field_reports.PROTOCOLS | under_load.PROTOCOLS
BUGS = TEXTBOOK_BUGS + MODELLED_BUGS + FIELD_BUGS + LOAD_BUGS
