"""Manual pages: texts as man(7) has them, and the part of Markdown that our pages use."""

import re
from collections.abc import Iterable

INLINE = re.compile(r"`([^`]+)`|\*\*([^*]+)\*\*|\[([^\]]+)\]\([^)]*\)")
ITEM = re.compile(r"- +")


def escape(text: str) -> str:
    """Letters for troff; a line may not begin with one of its requests."""
    text = (
        text.replace("\\", "\\e")
        .replace("-", "\\-")
        .replace("`", "\\`")
        .replace("~", "\\(ti")
        .replace("^", "\\(ha")
    )
    return re.sub(r"^(?=[.'])", r"\\&", text, flags=re.MULTILINE)


def inline(text: str) -> str:
    """A paragraph with `code`, **stress** and [links](page.md), whose words remain."""
    out, at = "", 0
    for match in INLINE.finditer(text):
        out += escape(text[at : match.start()])
        out += (
            f"\\fB{escape(match[1] or match[2])}\\fP" if match[1] or match[2] else inline(match[3])
        )
        at = match.end()
    return re.sub(r"^(?=[.'])", r"\\&", out + escape(text[at:]), flags=re.MULTILINE)


def code(text: str) -> str:
    return f".PP\n.RS 4\n.nf\n{escape(text.rstrip())}\n.fi\n.RE\n"


def entry(name: str, argument: str, text: str) -> str:
    """A name with what follows it, and the paragraph that explains it."""
    return (
        f".TP\n\\fB{escape(name)}\\fP{' ' if argument else ''}{escape(argument)}\n{inline(text)}\n"
    )


def begin(name: str, part: int, version: str, about: str) -> str:
    return (
        '.\\" Made by node/package/manual from what stagger says itself.\n'
        f'.TH "{name.upper()}" {part} "" "{version}" ""\n'
        f".SH NAME\n{escape(name)} \\- {escape(about)}\n"
    )


def see_also(pages: Iterable[tuple[str, int]]) -> str:
    return (
        ".SH SEE ALSO\n" + ",\n".join(f".BR {escape(name)} ({part})" for name, part in pages) + "\n"
    )


def table(lines: list[str]) -> str:
    """A row becomes an entry, in which the words of the table's head stand before its cells."""
    head, _, *rows = ([cell.strip() for cell in line.strip("|").split("|")] for line in lines)
    out = ""
    for row in rows:
        name, *cells = (f"{word} {cell}".strip() for word, cell in zip(head, row))
        out += f".TP\n{inline(name)}\n{inline(', '.join(cells))}\n"
    return out


def blocks(text: str) -> list[str]:
    """What blank lines part, but for those within code."""
    found: list[str] = []
    for block in re.split(r"\n{2,}", text.strip("\n")):
        if found and block.startswith("    ") and found[-1].startswith("    "):
            found[-1] += f"\n\n{block}"
        else:
            found.append(block)
    return found


def markdown(text: str) -> str:
    """Paragraphs, lists, tables and code; headings become .SS."""
    out = ""
    for block in blocks(text):
        lines = block.split("\n")
        if block.startswith("#"):
            out += f".SS {inline(lines[0].lstrip('# '))}\n"
        elif block.startswith("    "):
            out += code("\n".join(line[4:] for line in lines))
        elif block.startswith("|"):
            out += table(lines)
        elif ITEM.match(block):
            for item in re.split(r"^- +", block, flags=re.MULTILINE)[1:]:
                out += (
                    f".IP \\(bu 2\n{inline(re.sub(r'^ +', '', item.strip(), flags=re.MULTILINE))}\n"
                )
        else:
            out += f".PP\n{inline(block)}\n"
    return out
