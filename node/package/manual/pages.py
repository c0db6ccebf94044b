"""The text of each manual page."""

import re

import roff
from helptext import Command, Row

SETTING = re.compile(r"(.*) \[([a-z]+)\.([a-z_]+)\]")
LISTED = re.compile(r"^ *([a-z][a-z0-9-]*) +(.*)$", re.MULTILINE)
FAULT = re.compile(r"^  (\S+) ?(.*)\n {19}(.*)$", re.MULTILINE)


def section(text: str, heading: str) -> str:
    """What stands below a heading of a page, up to the next one."""
    match = re.search(rf"^{re.escape(heading)}\n(.*?)(?=^#|\Z)", text, re.MULTILINE | re.DOTALL)
    if not match:
        raise SystemExit(f"a page lacks the heading '{heading}'")
    return match[1]


def command_page(command: Command, version: str) -> str:
    """The help of a command."""
    out = roff.begin(command.page, 1, version, command.about)
    out += (
        ".SH SYNOPSIS\n.nf\n"
        + "".join(f"{roff.escape(line)}\n" for line in command.help.usage)
        + ".fi\n"
    )
    heading = ".SH DESCRIPTION\n"
    for block in command.help.blocks:
        if block.rows and heading != ".SH NOTES\n":
            out += ".SH COMMANDS\n" if command.below else ".SH OPTIONS\n"
            heading = ".SH NOTES\n"
        elif heading == ".SH DESCRIPTION\n":
            out += heading
            heading = ""
        if block.text.startswith("Examples:\n"):
            out += roff.code(block.text.partition("\n")[2])
        elif block.text:
            out += f".PP\n{roff.inline(block.text)}\n"
        out += "".join(roff.entry(row.name, row.argument, row.text) for row in block.rows)
    others = [each.page for each in command.below] or ["-".join(["stagger", *command.words[:-1]])]
    return out + roff.see_also([(page, 1) for page in others] + [("agent.conf", 5)])


def operator_page(root: Command, text: str, version: str) -> str:
    """stagger(1): the page for the operator, with the commands behind its emergencies."""
    begin, commands, end = re.split(
        r"(?=^\.SH (?:COMMANDS|SEE ALSO)$)", command_page(root, version), flags=re.MULTILINE
    )
    intro, *parts = re.split(r"^## ", text.partition("\n")[2], flags=re.MULTILINE)
    emergencies, *others = (
        f".SH {roff.inline(title.upper())}\n{roff.markdown(body)}"
        for title, _, body in (part.partition("\n") for part in parts)
    )
    return (
        f"{begin}.SH DESCRIPTION\n"
        f"{roff.markdown(intro)}{emergencies}{commands}{''.join(others)}{end}"
    )


def settings_page(run: Command, rules: str, example: str, version: str) -> str:
    """agent.conf(5): how it is written, every setting, and the example."""
    out = roff.begin(
        "agent.conf", 5, version, "settings of the agent and of the commands of stagger"
    )
    out += ".SH DESCRIPTION\n" + roff.markdown(rules.partition("\n| ")[0]) + ".SH SETTINGS\n"
    now = ""
    for row in run.help.rows():
        match = SETTING.fullmatch(row.text)
        if not match:
            continue
        text, name, key = match.groups()
        out += f".SS [{name}]\n" if name != now else ""
        now = name
        out += roff.entry(key, f"= {row.argument}", f"{text}. As a flag `{row.name}`.")
    return (
        out
        + ".SH EXAMPLE\n"
        + roff.code(example)
        + roff.see_also([("stagger", 1), ("stagger-run", 1)])
    )


def listed(text: str) -> list[Row]:
    """Names with what they mean, one a line, as `stagger sim --list-...` prints them."""
    return [Row(name, "", about) for name, about in LISTED.findall(text)]


def scenarios_page(sim: Command, rules: str, faults: str, scenarios: str, version: str) -> str:
    """scenarios(5): the language, with keys as `stagger sim --help --all` explains them, faults,
    and the scenarios that come along."""
    about = {row.name.lstrip("-"): row for row in sim.help.rows()}
    out = roff.begin(
        "scenarios", 5, version, "stories that the simulator of stagger plays and judges"
    )
    intro = rules[rules.index("\nA scenario is ") : rules.index("\n## Lines")]
    out += (
        ".SH DESCRIPTION\n"
        + roff.markdown(intro)
        + ".SH LINES\n"
        + roff.markdown(section(rules, "## Lines"))
    )
    out += ".SH THE WORLD\n"
    for key in re.findall(
        r"`([a-z-]+)`", section(rules, "## The world").strip().partition("\n\n")[0]
    ):
        out += roff.entry(key, about[key].argument, about[key].text)
    sets, forms, who = faults.split("\n\n")
    out += ".SH FAULTS\n" + roff.code(
        "at TIME FAULT ...\nevery TIME FAULT ... [from TIME] until TIME"
    )
    out += f".PP\n{roff.inline(who.strip())}\n" + "".join(
        roff.entry(*fault) for fault in FAULT.findall(forms)
    )
    out += ".SH SETS OF FAULTS\n" + "".join(
        roff.entry(row.name, "", row.text) for row in listed(sets)
    )
    out += ".SH EXPECTATIONS\n" + roff.markdown(section(rules, "## Expectations"))
    out += ".SH SCENARIOS\n" + "".join(
        roff.entry(row.name, "", row.text) for row in listed(scenarios)
    )
    return out + roff.see_also([("stagger-sim", 1)])
