"""Completions for bash and zsh, from what --help says of every option."""

import re
from dataclasses import dataclass

from helptext import Command, Row

WORD = r"[a-z][\w-]*"
# Where a help lists what may stand there: "kira or dcl", "out: ...; back: ...", "draw, one-lock or
# central (default draw)"
CHOICES = re.compile(rf"(?:^|: )({WORD}(?: or {WORD})+)(?:, default [\w-]+)? \[")
EXPLAINED = re.compile(rf"(?:^|; )({WORD}): ")
LIST = re.compile(rf"(?:^|: )((?:{WORD}, )+{WORD} or {WORD})\b")


@dataclass
class Value:
    """What may stand behind an option: these words, and files or folders."""

    words: list[str]
    paths: str = ""  # "", "file" or "directory"


def value_of(row: Row, names: dict[str, list[str]]) -> Value:
    """names: the words behind options that help does not list, such as --scenario."""
    paths = {"FILE": "file", "PATH": "file", "DIR": "directory"}.get(
        row.argument.split("|")[-1], ""
    )
    if row.name in names:
        return Value(names[row.name], paths)
    if "|" in row.argument:
        return Value([word for word in row.argument.split("|") if re.fullmatch(WORD, word)], paths)
    if row.argument == "WHAT" and EXPLAINED.search(row.text):
        return Value(EXPLAINED.findall(row.text), paths)
    match = CHOICES.search(row.text) or LIST.search(row.text)
    return Value(re.split(r", | or ", match[1]) if match and row.argument else [], paths)


def operand(command: Command) -> Value:
    """What stands behind the command itself: commands below it, words of its usage, a file."""
    words = [each.words[-1] for each in command.below]
    text = " ".join(line.split("  ")[0] for line in command.help.usage)
    if not words:
        words = sorted(
            {
                word
                for group in re.findall(
                    rf"(?<= )({WORD}(?:\|{WORD})*)(?= |$)", re.sub(r"\[[^]]*\]", "", text)
                )
                for word in group.split("|")
            }
            - {"stagger", *command.words}
        )
        words += re.findall(r"\|(latest)\b", text)
    return Value(words, "file" if "JOURNAL" in text else "")


BASH = r"""
_stagger() {
    local current=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]} command=stagger at key
    for at in 1 2; do # as many words as name a command
        ((COMP_CWORD > at)) && [[ ${_stagger_options["$command ${COMP_WORDS[at]}"]+set} ]] && command+=" ${COMP_WORDS[at]}"
    done
    # bash takes --name=value apart at the sign
    [[ $current == = ]] && current=
    [[ $before == = ]] && before=${COMP_WORDS[COMP_CWORD - 2]}
    key="$command $before"
    if [[ $before != --* || ! ${_stagger_values[$key]+set} ]]; then
        key=$command
        [[ $current == -* ]] && COMPREPLY=($(compgen -W "${_stagger_options[$command]}" -- "$current")) && return
    fi
    COMPREPLY=($(compgen -W "${_stagger_values[$key]}" -- "$current"))
    local paths=${_stagger_paths[$key]} IFS=$'\n'
    [[ $paths ]] || return 0
    compopt -o filenames 2>/dev/null
    COMPREPLY+=($(compgen -A "$paths" -- "$current"))
    return 0
}
complete -F _stagger stagger
"""


def bash(root: Command, names: dict[str, list[str]]) -> str:
    options, values, paths = [], [], []
    for command in root.all():
        key = " ".join(["stagger", *command.words])
        rows = [row for row in command.help.rows() if row.name.startswith("--")]
        options.append(f'["{key}"]="{" ".join(row.name for row in rows)}"')
        entries = [(key, operand(command))] + [
            (f"{key} {row.name}", value_of(row, names)) for row in rows if row.argument
        ]
        values += [f'["{name}"]="{" ".join(value.words)}"' for name, value in entries]
        paths += [f'["{name}"]={value.paths}' for name, value in entries if value.paths]
    out = (
        "# Completion of stagger for bash, "
        "made by node/package/manual from what `stagger --help` says.\n"
    )
    for name, lines in (("options", options), ("values", values), ("paths", paths)):
        out += (
            f"declare -gA _stagger_{name}=(\n" + "".join(f"    {line}\n" for line in lines) + ")\n"
        )
    return out + BASH


def quoted(text: str) -> str:
    return "'" + text.replace("'", "'\\''") + "'"


def zsh_action(value: Value) -> str:
    files = {"": "", "file": "_files", "directory": "_files -/"}[value.paths]
    if value.words and files:
        return "{ compadd -- " + " ".join(value.words) + "; " + files + " }"
    return f"({' '.join(value.words)})" if value.words else files or " "


def zsh_command(command: Command, names: dict[str, list[str]]) -> str:
    """The function of one command. Below a command with others, the next word says which of them
    goes on."""
    name = "_" + "_".join(["stagger", *command.words]).replace("-", "_")
    out = f"{name}() {{\n"
    if command.below:
        about = " ".join(quoted(f"{each.words[-1]}:{each.about}") for each in command.below)
        out += (
            f"    if ((CURRENT == 2)); then\n        local -a commands=({about})\n"
            "        _describe command commands\n        [[ $PREFIX == -* ]] || return 0\n"
            f"    elif (($+functions[{name}_${{words[2]//-/_}}])); then\n"
            f"        local next={name}_${{words[2]//-/_}}\n        shift words\n"
            "        ((CURRENT--))\n        $next\n        return\n    fi\n"
        )
    out += "    _arguments"
    for row in command.help.rows():
        if row.name.startswith("--"):
            about = re.sub(r"([\[\]:\\])", r"\\\1", row.text.split(";")[0])
            action = (
                f"=:{row.argument.replace(':', ' ')}:{zsh_action(value_of(row, names))}"
                if row.argument
                else ""
            )
            equals, action = (action[:1], action[1:])
            out += f" \\\n        {quoted(f'{row.name}{equals}[{about}]{action}')}"
    rest = operand(command)
    if (rest.words or rest.paths) and not command.below:
        out += f" \\\n        {quoted(f'*:word:{zsh_action(rest)}')}"
    return out + "\n}\n"


def zsh(root: Command, names: dict[str, list[str]]) -> str:
    out = "#compdef stagger\n# Made by node/package/manual from what `stagger --help` says.\n"
    return out + "".join(zsh_command(command, names) for command in root.all()) + '_stagger "$@"\n'
