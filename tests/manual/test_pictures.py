"""What makes a screenshot differ from the program, and what does not."""

import struct

from tests.manual.pictures import GUIDE, WIDTHS, add_text, list_differences, read_text

TEXT = "block 814\nback in about 4m 38s, about Tue 4 Jan, 11:36 UTC\n/srv/node/simd is missing"


def make_picture(text: str, width: int = 900, height: int = 800) -> bytes:
    return add_text(bytes(16) + struct.pack(">II", width, height) + bytes(9), text)


def test_times_heights_and_paths_can_differ() -> None:
    other = (
        "block 9\nback in about 2h 5m, about Wed 12 Feb, 01:02 UTC\n/tmp/net-x_y/simd is missing"
    )
    assert list_differences(make_picture(TEXT), make_picture(other, height=830)) == []


def test_words_and_size_cannot() -> None:
    for taken in (
        make_picture(TEXT.replace("missing", "there")),
        make_picture(TEXT, width=901),
        make_picture(TEXT, height=1000),
    ):
        assert list_differences(make_picture(TEXT), taken)


def test_the_pictures_are_small_and_have_their_text() -> None:
    for name in WIDTHS:
        picture = (GUIDE / f"{name}.png").read_bytes()
        assert "validator-0" in read_text(picture)
        assert len(picture) < 100_000
