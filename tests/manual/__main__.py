"""Compares all outputs and screenshots of the manual with the program, or makes them again.

    python3 -m tests.manual [--update] [--pictures] [--build DIR]

Exit status 0: all match; 1: one does not; 77: the others match, and some cannot be made here.
"""

import argparse
import sys
from pathlib import Path

from tests import SOURCE
from tests.manual.pictures import check_pictures
from tests.manual.transcripts import PAGES, check_pages


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "--update", action="store_true", help="rewrite the pages and pictures that differ"
    )
    parser.add_argument("--pictures", action="store_true", help="only the screenshots")
    parser.add_argument("--build", type=Path, default=SOURCE / "build/dev")
    options = parser.parse_args()
    build = options.build.resolve()
    statuses = [] if options.pictures else [check_pages(build, PAGES, update=options.update)]
    statuses.append(check_pictures(build, update=options.update))
    return min((status for status in statuses if status), default=0)


if __name__ == "__main__":
    sys.exit(main())
