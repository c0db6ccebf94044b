"""The program contains the texts of the tree as they are now."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from tests import SOURCE

PROGRAM = """#include <stdio.h>
#include "proto/base/embedded.h"
int main(void)
{
    fputs(EMBEDDED_TEXT{
#embed "text" suffix(, 0)
    }, stdout);
}
"""


@pytest.mark.parametrize(
    ("table", "pattern"),
    [
        ("sim/config/scenarios_shipped.c", "sim/scenarios/*.scn"),
        ("node/genesis/rules_shipped.c", "node/genesis/rules/*.jq"),
    ],
)
def test_each_file_has_a_row_with_its_name(table: str, pattern: str) -> None:
    rows = re.findall(r'{"(.+)", EMBEDDED_TEXT{\n#embed "(.+?)"', (SOURCE / table).read_text())
    files = [(SOURCE / table).parent.joinpath(path).resolve() for _, path in rows]
    assert sorted(files) == sorted(path.resolve() for path in SOURCE.glob(pattern))
    for (name, _), file in zip(rows, files, strict=True):
        assert name == file.name.removesuffix(".scn")


@pytest.mark.skipif(not shutil.which("ccache"), reason="there is no ccache")
def test_ccache_notices_a_changed_text(tmp_path: Path) -> None:
    (tmp_path / "a.c").write_text(PROGRAM)
    # Without the sloppiness, ccache would distrust files as new as these in any case.
    settings = {
        "CCACHE_DIR": str(tmp_path / "cache"),
        "CCACHE_SLOPPINESS": "include_file_mtime,include_file_ctime",
    }
    compiler = ["ccache", "cc", "-std=c23", "-Wpedantic", "-Werror", f"-I{SOURCE}", "-c", "a.c"]
    for text in ("première", "deuxième"):
        (tmp_path / "text").write_text(text, encoding="utf-8")
        subprocess.run(compiler, cwd=tmp_path, env=os.environ | settings, check=True)
        subprocess.run(["cc", "a.o", "-o", "a"], cwd=tmp_path, check=True)
        assert subprocess.check_output([tmp_path / "a"]).decode() == text
