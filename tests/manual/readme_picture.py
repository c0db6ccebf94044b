"""Draws the README's picture from two runs of the simulator: with the agents, and at random.

python3 -m tests.manual.readme_picture build/dev/stagger
"""

import json
import subprocess
import sys
import tempfile
from itertools import accumulate
from pathlib import Path

from tests import SOURCE
from tests.support.browser import Browser

VALIDATORS, FLOOR = 263, 200
OPTIONS = ["--genesis", "synthetic", "--min-validators", str(FLOOR), "--seed", "7"]  # of replay.sh
WIDTH, HEIGHT = 860, 440
LEFT, RIGHT, TOP, BOTTOM = 70, 830, 124, 380
LEAST, MOST, MINUTES = 180, 270, 30
BLUE, ORANGE, RED, GREY = "#0b5f86", "#b86e00", "#a8201a", "#545d66"

Points = list[tuple[float, int]]  # minutes, and live validators


def simulate(program: str, strategy: str, page: Path) -> Points:
    """The exit status is ignored, since it also tells whether the floor has held."""
    subprocess.run(
        [program, "sim", *OPTIONS, "--strategy", strategy, "--quiet", "--html", page], check=False
    )
    data = page.read_text().split('id="data">')[1].split("</script>")[0]
    points = json.loads(data)["runs"][0]["points"]
    minutes = accumulate(point[1] / 60000 for point in points)
    return list(zip(minutes, (point[2] for point in points), strict=True))


def get_x(minutes: float) -> float:
    return LEFT + (RIGHT - LEFT) * minutes / MINUTES


def get_y(live: int) -> float:
    return BOTTOM - (BOTTOM - TOP) * (live - LEAST) / (MOST - LEAST)


def draw_text(x: float, y: float, text: str, style: str = "") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" style="fill:{GREY};font-size:13px;{style}">{text}</text>'


def draw_rule(live: int, style: str) -> str:
    return f'<path d="M{LEFT} {get_y(live):.1f}H{RIGHT}" style="{style}"/>'


def draw_run(points: Points, name: str, colour: str, row: int) -> list[str]:
    """Returns the run's line, and its row of the legend."""
    least = min(live for _, live in points)
    assert least >= LEAST
    assert points[-1][0] <= MINUTES
    steps = "".join(f"H{get_x(minutes):.1f}V{get_y(live):.1f}" for minutes, live in points)
    style, y = f"fill:none;stroke:{colour};stroke-width:2.5", 68 + 22 * row
    legend = (
        f"{name}: at least {least} are live, and all are back after {points[-1][0]:.0f} minutes"
    )
    return [
        f'<path d="M{LEFT} {get_y(VALIDATORS):.1f}{steps}" style="{style}"/>',
        f'<path d="M30 {y - 5}h28" style="{style}"/>',
        draw_text(66, y, legend, f"fill:{colour};font-size:15px"),
    ]


def draw_picture(in_turns: Points, at_random: Points) -> str:
    title = f"All {VALIDATORS} validators of a simulated network restart"
    parts = [draw_text(30, 40, title, "fill:#1a1f24;font-size:20px;font-weight:600")]
    for live in range(LEAST, MOST, 20):
        parts += [
            draw_rule(live, "stroke:#e4e7e8"),
            draw_text(LEFT - 8, get_y(live) + 4, str(live), "text-anchor:end"),
        ]
    parts += [
        draw_text(get_x(minutes), BOTTOM + 20, str(minutes), "text-anchor:middle")
        for minutes in range(0, MINUTES + 1, 5)
    ]
    parts += [
        draw_text(30, TOP + 2, "live validators"),
        draw_text(get_x(MINUTES / 2), BOTTOM + 40, "minutes", "text-anchor:middle"),
        draw_rule(FLOOR, f"stroke:{RED};stroke-width:2;stroke-dasharray:6 4"),
        draw_text(
            RIGHT, get_y(FLOOR) + 18, f"the network needs {FLOOR}", f"fill:{RED};text-anchor:end"
        ),
        *draw_run(at_random, "At random times", ORANGE, 1),
        *draw_run(in_turns, "With stagger", BLUE, 0),
    ]
    return (
        '<body style="margin:0;background:#fbfbf9;font-family:sans-serif">'
        f'<svg width="{WIDTH}" height="{HEIGHT}" style="display:block">{"".join(parts)}</svg>'
    )


def main() -> None:
    (program,) = sys.argv[1:]
    with tempfile.TemporaryDirectory() as folder, Browser() as browser:
        page = Path(folder, "page.html")
        runs = [simulate(program, strategy, page) for strategy in ("draw", "random-delay")]
        page.write_text(draw_picture(*runs))
        browser.open(page.as_uri())
        browser.until("!!document.querySelector('svg')")
        browser.picture(SOURCE / "sim/replay.png", WIDTH, part="svg")


if __name__ == "__main__":
    main()
