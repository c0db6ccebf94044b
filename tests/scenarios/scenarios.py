"""Runs every shipped scenario, and whole networks, and has the runs judged by others than the simulator:

    the scenario's own expectations     by `stagger sim` itself
    judge_results.py                    recomputes the results row from the trace
    test_view_trace                     feeds a view of its own with the trace's blocks, compares the draws
    check_trace.py                      of the shared tools, where they are there
    judge_upgrade.py                    the same for an upgrade: who signed what, which blocks came of it

    STAGGER=build/dev/stagger VIEW_TRACE=build/dev/tests/test_view_trace python3 -m tests.scenarios.scenarios [--quick | NAME...]

--quick leaves out whole networks, and the scenarios whose runs take half of the time.

Every failure prints the command that repeats it.
"""
import json
import os
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
SHARED = Path(os.environ.get("STAGGER_SHARED") or SOURCE.parent / "shared")
STAGGER = os.environ["STAGGER"]
VIEW_TRACE = os.environ.get("VIEW_TRACE") and Path(os.environ["VIEW_TRACE"]).resolve()
CHECK_TRACE = SHARED / "tools" / "check_trace.py"
JUDGE = SOURCE / "tests" / "scenarios" / "judge_results.py"
JUDGE_UPGRADE = SOURCE / "tests" / "scenarios" / "judge_upgrade.py"
# Of whose traces judges would say what is not so: a charter changes under way, a network begins below its floor.
UNTRACED = ("min-validators-vote", "low-validators")
LENGTHY = {"bad-image", "boundary-races", "pruned-nodes", "unfreeze"}


TABLE = """\
MAINNET -> v1 ---------> v4 (PASS) ---------> v6 (FAIL) ---------> v4
TESTNET -> v1 ---------> v4 (PASS) ---------> v6 (PASS) ---------> v4
           |             |
           -> v2 (FAIL)  -> v5 (FAIL)
           |             |
           -> v3 (FAIL)  -> v6 (PASS)
           |
           -> v4 (PASS)
"""


def run(command, **more):
    return subprocess.run([str(c) for c in command], capture_output=True, text=True, check=False, **more)


def tail(result):
    return (result.stdout + result.stderr).strip()[-600:]


def expected_exit(name):
    text = (SOURCE / "sim" / "scenarios" / f"{name}.scn").read_text()
    found = re.search(r"^expect exit (\d)$", text, re.M)
    return int(found.group(1)) if found else None


def is_upgrade(name):
    path = SOURCE / "sim" / "scenarios" / f"{name}.scn"
    return path.exists() and re.search(r"^upgrade ", path.read_text(), re.M) is not None


def look(trace, flags=()):
    """What programs say of the blocks that know nothing of the simulator."""
    if VIEW_TRACE:
        yield "test_view_trace", run([VIEW_TRACE], cwd=trace.parent, env={**os.environ, "STAGGER_TRACE": str(trace)})
    if CHECK_TRACE.exists():
        yield "check_trace", run([sys.executable, CHECK_TRACE, trace, *flags])


def judge_reboots(trace, arguments):
    """The reboots that may follow an upgrade."""
    lines = trace.read_text().splitlines(keepends=True)
    begin = next((i for i, line in enumerate(lines) if json.loads(line)["type"] == "world"), None)
    if begin is None:
        return []
    trace.write_text("".join(lines[begin:]))
    return [f"{name}, reboots: {tail(ran)}; repeat: stagger sim {' '.join(arguments)}" for name, ran in look(trace) if ran.returncode]


def judge_upgrade(arguments, folder):
    """Every way of doing it against the scenario's expectations, and a trace of ours and of people's."""
    complaints = []
    compared = run([STAGGER, "sim", *arguments, "--compare", "--quiet"])
    if compared.returncode:
        complaints.append(f"exit status {compared.returncode}: {tail(compared)}; repeat: stagger sim {' '.join(arguments)} --compare")
    for strategy in ("draw", "chat"):
        trace, row = folder / "trace.jsonl", folder / "row.json"
        run([STAGGER, "sim", *arguments, "--strategy", strategy, "--quiet", "--trace", trace, "--json", row])
        verdict = run([sys.executable, JUDGE_UPGRADE, trace, row])
        complaints += judge_reboots(trace, arguments)
        if verdict.returncode:
            complaints.append(f"judge_upgrade, {strategy}: {tail(verdict)}; repeat: stagger sim {' '.join(arguments)}")
    return complaints


def judge(arguments, want, all_done, folder):
    """The complaints about one run; none when all is well."""
    trace, row = folder / "trace.jsonl", folder / "row.json"
    command = [STAGGER, "sim", *arguments, "--quiet", "--trace", trace, "--json", row]
    ran = run(command)
    said = "repeat: " + " ".join(str(c) for c in command[:-4])
    if ran.returncode in (1, 3) or (want is not None and ran.returncode != want):
        return [f"exit status {ran.returncode}, expected {want}: {tail(ran)}; {said}"]
    complaints = []
    verdict = run([sys.executable, JUDGE, trace, row])
    if verdict.returncode:
        complaints.append(f"judge_results: {tail(verdict)}; {said}")
    done = json.loads(row.read_text().splitlines()[0])
    flags = ["--all-done"] if all_done or (want == 0 and done["done"] == done["agents"]) else []
    complaints += [f"{name}: {tail(ran)}; {said}" for name, ran in look(trace, flags) if ran.returncode]
    return complaints


def networks():
    """Whole networks: the bundled one always, the real ones where the shared data is."""
    yield "bundled network", ["--genesis", "synthetic", "--min-validators", "200", "--seed", "7"]
    yield "lossless", ["--validators", "60", "--seed", "5", "--loss", "0"]
    yield "gossip dead", ["--validators", "60", "--seed", "5", "--loss", "1"]
    yield "nobody gossips", ["--validators", "60", "--seed", "5", "--gossip", "0"]
    yield "hostile gossip", ["--validators", "60", "--seed", "5", "--gossip", "60", "--hostile", "0.15",
                             "--hostile-kinds", "gossip"]
    yield "five agents", ["--genesis", "synthetic", "--min-validators", "200", "--agents", "5"]
    for name, more in (("testnet-9", ["--min-validators", "200"]), ("testnet-6", [])):
        path = SHARED / "data" / f"{name}-genesis.json"
        if path.exists():
            yield f"genesis of {name}", ["--genesis", str(path), "--seed", "7", *more]  # a scenario may have its name
        else:
            print(f"skipped: there is no genesis of {name}")


def cases(wanted, quick):
    listed = run([STAGGER, "sim", "--list-scenarios"]).stdout
    names = [line.split()[0] for line in listed.splitlines() if line.strip()]
    for name in names:
        if (SOURCE / "sim" / "scenarios" / f"{name}.scn").exists() and (not wanted or name in wanted) and not (
                quick and name in LENGTHY) and name != "kip-65":  # its versions are scenarios of their own
            yield name, ["--scenario", name], expected_exit(name), False
    if not wanted and not quick:
        for name, arguments in networks():
            yield name, arguments, 0, True
    for story in UNTRACED if not wanted else ():
        ran = run([STAGGER, "sim", "--scenario", SOURCE / "tests" / "data" / f"{story}.scn", "--quiet"])
        if ran.returncode:
            sys.exit(f"{story}: {tail(ran)}; repeat: {STAGGER} sim --scenario tests/data/{story}.scn")


def permits(arguments):
    """The epoch lines and the makespan of a run."""
    with tempfile.TemporaryDirectory() as folder:
        trace = Path(folder) / "t"
        row = json.loads(run([STAGGER, "sim", *arguments, "--trace", trace, "--json", "-", "--quiet"]).stdout)
        return [line for line in trace.read_text().splitlines() if '"epoch",' in line], row["makespan_s"]


def check_gossip_decides_nothing():
    for size in ("21", "100"):
        base = ["--validators", size, "--seed", "11", "--reboot", "lognormal:300s,0.4", "--gossip", size]
        with_gossip, without = permits(base + ["--loss", "0"]), permits(base + ["--loss", "1"])
        if with_gossip[0] != without[0] or abs(with_gossip[1] - without[1]) > 0.01 * with_gossip[1]:
            return [f"gossip changes the permits or the makespan of {size} validators"]
    return []


def check_gossip_is_heard():
    """Agents whose nodes lag learn it from the others, and from nobody else."""
    with tempfile.TemporaryDirectory() as folder:
        story, trace = Path(folder) / "lag.scn", Path(folder) / "t"
        story.write_text("# Nodes lag.\nvalidators 30\nseed 3\nat 10s lag 1,2,3,4,5 by 15 blocks for 10m\n")
        for speakers, heard in (("30", True), ("0", False)):
            run([STAGGER, "sim", "--scenario", story, "--gossip", speakers, "--trace", trace, "--quiet"])
            if ("others have newer blocks" in trace.read_text()) != heard:
                return [f"with --gossip {speakers} lagging agents are told: {not heard}"]
    return []


def check_versions():
    """KIP_65's table is drawn as the document has it."""
    ran = run([STAGGER, "sim", "--scenario", "kip-65"])
    return [] if (ran.returncode, ran.stdout) == (0, TABLE) else [f"kip-65: exit status {ran.returncode}:\n{ran.stdout}{ran.stderr}"]


def main(wanted, quick=False):
    if not CHECK_TRACE.exists():
        print(f"skipped: there is no {CHECK_TRACE}")
    failures = check_versions() if not wanted else []
    if not wanted and not quick:
        failures += check_gossip_decides_nothing() + check_gossip_is_heard()

    def one(case):
        name, arguments, want, all_done = case
        with tempfile.TemporaryDirectory() as folder:
            if is_upgrade(name):
                return name, judge_upgrade(arguments, Path(folder))
            return name, judge(arguments, want, all_done, Path(folder))

    with ThreadPoolExecutor(2) as pool:
        results = list(pool.map(one, cases(wanted, quick)))
    for name, complaints in results:
        print(f"{'FAILED' if complaints else 'ok    '} {name}")
        failures += [f"{name}: {c}" for c in complaints]
    for failure in failures:
        print(failure)
    print(f"{len(results)} runs, {len(failures)} failures")
    return 1 if failures or not results else 0


if __name__ == "__main__":
    words = sys.argv[1:]
    sys.exit(main([], quick=True) if words == ["--quick"] else main(words))
