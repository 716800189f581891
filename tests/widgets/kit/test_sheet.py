"""A sheet keeps its columns, whatever the width of a character."""

from widgets.kit.sheet import Sheet


def test_a_line_with_wide_characters_does_not_move_the_text_to_its_right():
    sheet = Sheet(10, 1)
    sheet.put_line(0, 0, [("投票", "plain"), (":a", "dim")])
    sheet.put(8, 0, "|")
    [line] = sheet.lines()
    assert "".join([text for text, _ in line]).rstrip() == "投票:a  |"
