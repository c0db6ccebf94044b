"""Measures `stagger genesis update` on a module that has a built-in rule and one large list, next
to the last release.

    STAGGER=build/release/stagger python3 -m tests.bench.rules [--released FILE] [--mb 300] [PLACE...]

A place is such as customgov.identity_records, which is the default; `all` takes one or more of each
module. Both programs get the same made-up state, in $TMPDIR. The last release needs about ten
times its size in memory.

Status 1 if the results differ, or if identity records take more than a third of the last release's
time or memory.
"""

import argparse
import filecmp
import json
import sys
import tempfile
from pathlib import Path

from tests.cli.test_genesis_bypass import make_example, make_export
from tests.support.large_state import Cost, list_identity_records, measure_command, write_state
from tests.support.net import STAGGER, need_stagger
from tests.support.releases import LAST_RELEASE, build_release

IDENTITY = "customgov.identity_records"
SHARE_MAX = 1 / 3
# Only the size of a list matters here, so all get the same records. A rule needs the last one.
PLACES = (
    IDENTITY,
    "customgov.id_records_verify_requests",
    "collectives.contributers",
    "customslashing.signing_infos",
    "customslashing.missed_blocks",
    "distributor.validator_votes",
    "multistaking.rewards",
    "spending.claims",
    "validator.validatorList",
    "customgov.network_actors",
)


def measure_update(program: str, folder: Path, out: str) -> Cost:
    words = [program, "genesis", "update", folder / "export", "--example", folder / "example"]
    return measure_command([*words, "--out", folder / out])


def compare_programs(released: str, place: str, size: int) -> bool:
    """Prints a row of the table, and returns whether it is within the limits."""
    with tempfile.TemporaryDirectory(prefix="stagger-rules-") as name:
        folder = Path(name)
        (folder / "example").write_text(json.dumps(make_example()))
        write_state(folder / "export", make_export(), place, list_identity_records(size))
        ours = measure_update(STAGGER, folder, "ours")
        theirs = measure_update(released, folder, "theirs")
        is_same = filecmp.cmp(folder / "ours", folder / "theirs", shallow=False)
    pairs = list(zip(ours, theirs, strict=True))
    cells = [f"{now:.1f}, {then:.1f}: {now / then:.2f}" for now, then in pairs]
    print(f"|{place}|{'|'.join(cells)}|{'the same' if is_same else '**differs**'}|", flush=True)
    return is_same and (place != IDENTITY or all(now <= then * SHARE_MAX for now, then in pairs))


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("places", nargs="*", metavar="PLACE", default=[IDENTITY])
    parser.add_argument("--released", help="the last release's program, in place of building it")
    parser.add_argument("--mb", type=float, default=300, help="the size of the list")
    options = parser.parse_args()
    need_stagger()
    released = options.released or str(build_release(Path(STAGGER).parent, LAST_RELEASE))
    print("|now, the last release: share|seconds|of the processor|memory, MB|result|")
    print("|---|---|---|---|---|")
    places = PLACES if options.places == ["all"] else options.places
    met = [compare_programs(released, place, int(options.mb * 1e6)) for place in places]
    return int(not all(met))


if __name__ == "__main__":
    sys.exit(main())
