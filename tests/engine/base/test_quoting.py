import subprocess
import sys

import pytest

from engine.base.quoting import join_words, quote_posix_word, quote_windows_word


@pytest.mark.parametrize(
    ("word", "quoted"),
    [
        ("runs/größe-2.swarm", "runs/größe-2.swarm"),
        ("loss=5%", "loss=5%"),
        ("", '""'),
        (r"runs\h.swarm", r'"runs\h.swarm"'),
        ("agents=8,16", '"agents=8,16"'),
        ("a&b's", '"a&b\'s"'),
        ("my runs\\", r'"my runs\\"'),
        ('input={"a": 1}', '"input={""a"": 1}"'),
    ],
)
def test_a_word_is_quoted_for_the_shells_of_windows(word, quoted):
    assert quote_windows_word(word) == quoted


def test_the_systems_shell_passes_quoted_words_unchanged():
    words = ["my run.swarm", "a'b", "a&b|c", 'input={"a": "b & c"}', "my runs\\", "1,2", "", r"\\a\'b"]
    command = [sys.executable, "-I", "-S", "-c", "import sys; print(sys.argv[1:])", *words]
    result = subprocess.run(join_words(command), shell=True, capture_output=True, text=True, check=True)
    assert result.stdout == f"{words}\n"


def test_backslashes_stay_outside_single_quotes_in_which_fish_would_read_them():
    assert quote_posix_word(r'{"p": "C:\\temp"}') == r"""'{"p": "C:'\\\\'temp"}'"""
