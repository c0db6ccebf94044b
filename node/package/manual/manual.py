"""Makes the manual pages and the completions from what the command itself says: `--help` prints the
tables of commands, options and settings, `stagger sim --list-...` those of scenarios. How a file is
written is taken from the page that describes it.

usage: manual.py SOURCE OUT STAGGER...      writes OUT/man1/*.1, OUT/man5/*.5, OUT/bash and OUT/zsh

STAGGER may begin with what runs the program of another architecture.
"""

import shutil
import sys
from pathlib import Path

import pages
import shells
from helptext import ask, read_command


def write(folder: Path, name: str, text: str) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    (folder / name).write_text(text, encoding="utf-8")


def main() -> None:
    if len(sys.argv) < 4:
        sys.exit("usage: manual.py SOURCE OUT STAGGER...")
    source, out, stagger = Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3:]
    version = " ".join(ask(stagger, "--version").split()[:2])
    faults, scenarios = (
        ask(stagger, "sim", "--list-faults"),
        ask(stagger, "sim", "--list-scenarios"),
    )
    root = read_command(stagger, [], "turns for validators")
    command = {each.words[0]: each for each in root.below}
    shutil.rmtree(out, ignore_errors=True)
    for each in root.all():
        write(out / "man1", f"{each.page}.1", pages.command_page(each, version))
    operator = (source / "node/guide/OPERATOR.md").read_text("utf-8")
    write(out / "man1", "stagger.1", pages.operator_page(root, operator, version))
    rules = pages.section((source / "node/guide/COMMANDS.md").read_text("utf-8"), "## Settings")
    example = (source / "node/agent.conf").read_text("utf-8")
    write(
        out / "man5", "agent.conf.5", pages.settings_page(command["run"], rules, example, version)
    )
    rules = (source / "sim/SCENARIOS.md").read_text("utf-8")
    write(
        out / "man5",
        "scenarios.5",
        pages.scenarios_page(command["sim"], rules, faults, scenarios, version),
    )
    names = {
        "--scenario": [row.name for row in pages.listed(scenarios)],
        "--faults": [row.name for row in pages.listed(faults.partition("\n\n")[0])],
    }
    write(out / "bash", "stagger", shells.bash(root, names))
    write(out / "zsh", "_stagger", shells.zsh(root, names))


if __name__ == "__main__":
    main()
