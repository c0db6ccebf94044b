"""Finds out whether a test can have namespaces of its own. A container can refuse them to root
too."""

import os
import shutil
import subprocess


def can_run(*words: str) -> bool:
    """Returns whether a command is installed and succeeds."""
    return (
        bool(shutil.which(words[0]))
        and subprocess.run(words, capture_output=True, check=False).returncode == 0
    )


def can_unshare(*options: str) -> bool:
    """Returns whether this process is root's, and gets the namespaces that these options of unshare
    name."""
    return os.geteuid() == 0 and can_run("unshare", *options, "true")
