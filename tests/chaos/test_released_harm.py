"""Shows that the judge finds real harm: it plays drawn stories with release 0.9.0, whose faults are
known."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests import SOURCE
from tests.support.net import SKIP
from tests.support.releases import build_release, need_commit

RELEASE = "be4264cd"  # 0.9.0
# This tree's program does the same harm in this story, so stories.jsonl cannot have it yet.
BESIDE_SPARE = Path(__file__).with_name("start_beside_spare.json")


@pytest.mark.parametrize(
    ("story", "harm"),
    [
        (["--story", BESIDE_SPARE.read_text()], "harm-second-signer"),
        (["--stored", "further-patch-kills-a-migration-without-a-backup"], "harm-lost-data"),
    ],
)
def test_the_release_does_harm(story, harm):
    need_commit(RELEASE)
    build = Path(os.environ["STAGGER"]).parent
    options = ["--build", build, "--program", build_release(build, RELEASE), "--no-shrink"]
    done = subprocess.run(
        [sys.executable, "-B", "-m", "tests.chaos", *options, *story],
        cwd=SOURCE,
        stdout=subprocess.PIPE,
        text=True,
        check=False,
    )
    if done.returncode == SKIP:
        pytest.skip(done.stdout)
    assert done.returncode == 1, done.stdout
    assert re.search(rf"(?m)^[^:]+: {harm}: ", done.stdout), done.stdout
