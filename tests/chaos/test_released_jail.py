"""Shows that the judge of `paged-before-jail` notices a real fault: that of 0.7.0, whose last alarm
waits for the diagnosis of a halt."""

import os
import subprocess
import sys
from pathlib import Path

from tests import SOURCE
from tests.chaos.hidden_stories import HIDDEN_SEEDS
from tests.support.net import SKIP, skip
from tests.support.releases import build_release, need_commit

FAULTY_RELEASE = "abc33c5"


def test_a_validator_that_is_cut_off_at_an_upgrade_gets_no_page():
    need_commit(FAULTY_RELEASE)
    build = Path(os.environ["STAGGER"]).parent
    words = ["--build", build, "--program", build_release(build, FAULTY_RELEASE)]
    words += ["--seeds", str(HIDDEN_SEEDS.start), "--no-shrink"]
    done = subprocess.run(
        [sys.executable, "-B", "-m", "tests.chaos", *words],
        cwd=SOURCE,
        stdout=subprocess.PIPE,
        text=True,
        check=False,
    )
    if done.returncode == SKIP:
        skip("the chaos test cannot run here")
    verdicts = [line for line in done.stdout.splitlines() if line.startswith("violated: ")]
    assert done.returncode == 1 and "paged-before-jail" in verdicts[-1], done.stdout
