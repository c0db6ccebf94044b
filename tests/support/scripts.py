"""Runs a script with arguments as one test of pytest."""

import os
import subprocess
import sys
import unittest
from pathlib import Path

from tests import SOURCE
from tests.support.net import SKIP, dies_with_me


def run_script(command: str, from_root: bool = False) -> None:
    """Runs `python3 -m COMMAND`, in which {build} stands for the folder of $STAGGER. Its status 77
    skips the test."""
    build = str(Path(os.environ["STAGGER"]).parent)
    words = [word.replace("{build}", build) for word in command.split()]
    sys.stdout.flush()
    with subprocess.Popen(
        [sys.executable, "-B", "-m", *words],
        cwd=SOURCE if from_root else None,
        preexec_fn=dies_with_me,  # noqa: PLW1509 (the script must not outlive a killed pytest)
    ) as script:
        try:
            status = script.wait()
        except KeyboardInterrupt:
            script.wait()  # it has got the signal too, and removes what it has started
            raise
    if status == SKIP:
        raise unittest.SkipTest(f"{words[0]} cannot run here")
    assert status == 0, f"exit status {status}: python3 -m {' '.join(words)}"
