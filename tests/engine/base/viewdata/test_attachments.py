"""The large bodies that are kept beside a run."""

from engine.base.viewdata.attachments import Attachment, Attachments


def test_a_key_keeps_its_first_attachment_and_trimming_drops_the_oldest() -> None:
    attachments = Attachments()
    for key, text in (("a", "11"), ("b", "22"), ("b", "other"), ("c", "3")):
        attachments.add(key, Attachment(text, {"h": "v"}))
    attachments.trim(7)
    assert (attachments.chars, attachments.added, attachments.dropped) == (7, 3, 1)
    assert [(number, key, one.text) for number, key, one in attachments.since(0)] == [(2, "b", "22"), (3, "c", "3")]
    assert [key for _, key, _ in attachments.since(2)] == ["c"]
    subset = attachments.subset({"c"})
    assert (subset.get("b"), subset.chars, subset.dropped) == (None, 3, 1)
