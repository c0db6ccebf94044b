"""Link lint: every relative link in a page (*.md) leads to a file that exists, and to a heading
that stands there.

With a build folder the pages are installed into a temporary folder as well, and their links are
followed there.

usage: python3 -m tests.lint.links ROOT [CMAKE BUILD]
"""

import os
import posixpath
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterable

from tests.lint import csource

CODE = re.compile(r"^```(?s:.*?)^```$|^(?: {4}|\t).*$|`[^`\n]*`", re.MULTILINE)
LINK = re.compile(r"\[[^\]]*\]\(([^)\s]+)\)")
HEADING = re.compile(r"^#+ +(.*?) *$", re.MULTILINE)
FENCE = re.compile(r"^```.*?^```$", re.MULTILINE | re.DOTALL)


def list_anchors(text: str) -> set[str]:
    """Returns the anchors that forges generate for the headings of a Markdown page."""
    found: list[str] = []
    for heading in HEADING.findall(FENCE.sub("", text)):
        words = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading)
        name = re.sub(r"[^\w\- ]", "", words.lower()).replace(" ", "-")
        found.append(f"{name}-{found.count(name)}" if name in found else name)
    return set(found)


def find_link_fault(
    page: str, target: str, text_of: Callable[[str], str], exists: Callable[[str], bool]
) -> str | None:
    """Returns what is wrong with a link on this page, or None. Absolute URLs are not checked."""
    if re.match(r"[a-z]+:", target):
        return None
    path, _, anchor = target.partition("#")
    path = posixpath.normpath(posixpath.join(posixpath.dirname(page), path)) if path else page
    if not exists(path):
        return f"{path} does not exist"
    if anchor and anchor not in list_anchors(text_of(path)):
        return f"{path} has no heading #{anchor}"
    return None


def check(
    paths: Iterable[str], text_of: Callable[[str], str], exists: Callable[[str], bool]
) -> list[str]:
    """Returns one complaint for each broken link in the Markdown pages among `paths`."""
    complaints = []
    for page in (path for path in paths if path.endswith(".md")):
        text = CODE.sub(lambda match: re.sub(r"[^\n]", " ", match[0]), text_of(page))
        for link in LINK.finditer(text):
            fault = find_link_fault(page, link[1], text_of, exists)
            if fault:
                complaints.append(
                    f"{page}:{text.count(chr(10), 0, link.start()) + 1}: ({link[1]}): {fault}"
                )
    return complaints


def check_folder(root: str, paths: Iterable[str]) -> list[str]:
    return check(
        paths,
        lambda path: csource.read(root, path),
        lambda path: os.path.exists(os.path.join(root, path)),
    )


def check_installed(cmake: str, build: str) -> list[str]:
    """Installs the pages into a temporary folder, and returns complaints about their links
    there."""
    with tempfile.TemporaryDirectory(prefix="stagger-pages-") as prefix:
        subprocess.run(
            [cmake, "--install", build, "--component", "doc", "--prefix", prefix],
            check=True,
            stdout=subprocess.DEVNULL,
        )
        paths = list(csource.walk(prefix))
        if not any(path.endswith("/README.md") for path in paths):
            return ["no page was installed"]
        return [f"{complaint}, once installed" for complaint in check_folder(prefix, paths)]


def main() -> None:
    if len(sys.argv) not in (2, 4):
        sys.exit("usage: python3 -m tests.lint.links ROOT [CMAKE BUILD]")
    complaints = check_folder(sys.argv[1], csource.tracked(sys.argv[1]))
    if sys.argv[2:]:
        complaints += check_installed(*sys.argv[2:])
    for complaint in complaints:
        print(complaint)
    print(f"{len(complaints)} wrong links")
    sys.exit(1 if complaints else 0)


if __name__ == "__main__":
    main()
