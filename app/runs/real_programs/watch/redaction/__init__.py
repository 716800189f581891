"""Removes credentials from headers, URLs, command lines and message contents.

A credential is recognized by its name (`api_key`), by its format (`Bearer …`, `sk-…`), or because the same value has
already appeared under such a name. A key may have none of these signs, so every text also loses its long words
that look generated. Logs and errors lose the short ones too.

redactor.py     the methods that the sources call
json_copy.py    copies a parsed JSON value, up to a size limit
parts.py        reads the parts of a message as one text; contexts.py continues it in the next event of a stream
known.py        remembers the credentials that have appeared
names.py        decides which names are secret, in text and in parsed JSON
named.py        finds the values of secret names in text; values.py finds where a value ends
assignments.py  finds them in subscripts, declarations, setters and multiple assignments
tables.py       finds the cells of secret columns
sql.py          finds passwords in SQL; programs.py finds them in command lines, and form_fields.py in web forms
encoded.py      finds Base64 that holds a credential
source_code.py  recognizes code after a secret name; code_lines.py reads its line, and expressions.py its value
prose.py        recognizes an error message or a description after a secret name
schemas.py      recognizes the JSON Schema of a secret parameter
words.py        tells words from generated values after a secret name
generated.py    finds generated words, which no name marks; long_words.py finds and tags those that every text loses
passwords.py    finds the long ones that punctuation divides
identifiers.py  recognizes the ids and names in a message, which keep their long words
error_texts.py  recognizes the parts of a message that explain a failure, which are redacted like logs
headers.py      decides which values of HTTP headers may be shown
binary.py       describes binary content by its type and size
formats.py      finds credentials by their format
escapes.py      repeats those searches at every level of escaping, as for JSON inside a JSON string
spans.py        the parts of a text that a search has found, and their replacement
"""

from app.runs.real_programs.watch.redaction.redactor import Redactor
from app.runs.real_programs.watch.redaction.spans import REDACTED

__all__ = ["REDACTED", "Redactor"]
