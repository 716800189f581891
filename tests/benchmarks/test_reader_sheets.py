"""A reader's sheet has the protocol and the explanation, and only the key has the bug."""

import pytest

from tests.benchmarks.reader_sheets import write_sheets

PACKAGE = "tests.bugs.textbook"


@pytest.mark.integration
def test_a_find_gets_a_sheet_without_its_bug_and_a_row_in_the_key(tmp_path):
    (row,) = write_sheets(tmp_path, PACKAGE, ["lease:no-fencing"])
    (file,) = (tmp_path / "sheets").iterdir()
    sheet = file.read_text(encoding="utf-8")
    assert row.startswith(f"| {file.name} | safety | lease:no-fencing | The disk accepts a write with an old token. |")
    assert row in (tmp_path / "key.md").read_text(encoding="utf-8")
    assert "(safety)" in sheet and "- in-order: " in sheet and "disk receives Write" in sheet
    assert "no-fencing" not in sheet + file.name and "old token." not in sheet


def test_an_unknown_name_is_refused(tmp_path):
    with pytest.raises(ValueError, match="lease:typo is not a protocol or bug"):
        list(write_sheets(tmp_path, PACKAGE, ["lease:typo"]))
