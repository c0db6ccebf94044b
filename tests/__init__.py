"""The tests of stagger: see README.md."""

import os
from pathlib import Path

SOURCE = Path(__file__).resolve().parent.parent

# Tests start one another in new namespaces, folders and accounts, and those processes must find
# this package too.
_inherited = [
    folder
    for folder in os.environ.get("PYTHONPATH", "").split(os.pathsep)
    if folder and folder != str(SOURCE)
]
os.environ["PYTHONPATH"] = os.pathsep.join([str(SOURCE), *_inherited])
