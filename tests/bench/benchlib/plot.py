# SPDX-License-Identifier: GPL-2.0-or-later
"""Pictures: of the ratios, with a dot for each median and a line for the spread; and of speeds over time."""
import math
from typing import Sequence
from xml.sax.saxutils import escape

from .rows import Row
from .workloads import WORKLOADS, Workload

COLOURS = {"linear": "#bbbbbb", "core": "#888888", "disk": "#444444", "one": "#59a14f", "writer": "#4e79a7",
           "other": "#e15759"}
COLUMN, LEFT, TOP, HEIGHT, BOTTOM = 96, 60, 60, 300, 60
LEAST, MOST = 0.0625, 16.0
TICKS = (0.0625, 0.125, 0.25, 0.5, 1.0, 2.0, 4.0, 8.0, 16.0)
CURVE_COLOURS = ("#888888", "#4e79a7", "#e15759", "#59a14f", "#f28e2b", "#b07aa1", "#76b7b2", "#9c755f", "#edc948", "#000000")
PANEL_WIDTH, PANEL_HEIGHT = 340, 150

Curve = list[tuple[float, float]]   # seconds, and writes per second


def height_of(ratio: float) -> float:
    inside = min(max(ratio, LEAST), MOST)
    return TOP + HEIGHT * (1 - math.log(inside / LEAST) / math.log(MOST / LEAST))


def text(x: float, y: float, words: str, anchor: str = "middle") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}">{escape(words)}</text>'


def line(x1: float, y1: float, x2: float, y2: float, colour: str, width: float = 1) -> str:
    return (f'<line x1="{x1:.1f}" y1="{y1:.1f}" x2="{x2:.1f}" y2="{y2:.1f}" stroke="{colour}" '
            f'stroke-width="{width}"/>')


def document(width: int, height: int, parts: list[str]) -> str:
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
                      'font-family="sans-serif" font-size="12">',
                      f'<rect width="{width}" height="{height}" fill="#fff"/>', *parts, "</svg>", ""])


def axis(width: float) -> list[str]:
    parts = [line(LEFT, height_of(tick), width, height_of(tick), "#000" if tick == 1 else "#ddd") for tick in TICKS]
    return parts + [text(LEFT - 8, height_of(tick) + 4, f"{tick:g}", "end") for tick in TICKS]


def legend(rows: Sequence[Row]) -> list[str]:
    parts = []
    for number, row in enumerate(rows):
        x = LEFT + number * 165
        parts += [f'<circle cx="{x}" cy="34" r="5" fill="{COLOURS[row.name]}"/>', text(x + 10, 38, row.label, "start")]
    return parts


def column(number: int, workload: Workload, cells: dict, rows: Sequence[Row]) -> list[str]:
    middle = LEFT + COLUMN * (number + 0.5)
    name, _, kind = workload.label.partition(", ")
    parts = [text(middle, TOP + HEIGHT + 20, name), text(middle, TOP + HEIGHT + 36, kind)]
    for place, row in enumerate(rows):
        ratio = cells.get(row.name, {}).get("ratio")
        if ratio is None:
            continue
        x = middle + (place - (len(rows) - 1) / 2) * 13
        colour = COLOURS[row.name]
        parts += [line(x, height_of(ratio["least"]), x, height_of(ratio["most"]), colour, 2),
                  f'<circle cx="{x:.1f}" cy="{height_of(ratio["median"]):.1f}" r="5" fill="{colour}"/>']
    return parts


def draw(summary: dict, rows: Sequence[Row]) -> str:
    shown = [row for row in rows if row.name in COLOURS]
    workloads = [workload for workload in WORKLOADS if workload.name in summary["workloads"]]
    width = LEFT + max(COLUMN * len(workloads), 165 * len(shown)) + 20
    parts = [text(LEFT, 16, "Operations a second, as a part of the floor's (a log server that keeps nothing); "
                            "median and spread", "start")]
    parts += legend(shown) + axis(width - 20)
    for number, workload in enumerate(workloads):
        parts += column(number, workload, summary["workloads"][workload.name], shown)
    return document(width, TOP + HEIGHT + BOTTOM, parts)


def panel(left: int, top: int, title: str, curves: dict[str, Curve], colours: dict[str, str]) -> list[str]:
    end_s = math.ceil(max(seconds for curve in curves.values() for seconds, _ in curve))
    most = 1000 * math.ceil(max(speed for curve in curves.values() for _, speed in curve) / 1000 + 0.001)
    right, bottom = left + PANEL_WIDTH, top + PANEL_HEIGHT
    parts = [text(left, top - 8, title, "start"), line(left, top, left, bottom, "#000"), line(left, bottom, right, bottom, "#000"),
             text(left - 6, top + 4, f"{most:,}", "end"), text(left - 6, bottom + 4, "0", "end"),
             text((left + right) / 2, bottom + 16, f"{end_s / 2:g} s"), text(right, bottom + 16, f"{end_s} s")]
    for label, curve in curves.items():
        points = " ".join(f"{left + PANEL_WIDTH * seconds / end_s:.0f},{bottom - PANEL_HEIGHT * speed / most:.0f}"
                          for seconds, speed in [(0.0, 0.0), *curve])
        parts.append(f'<polyline points="{points}" fill="none" stroke="{colours[label]}" stroke-width="2"/>')
    return parts


def draw_curves(panels: dict[str, dict[str, Curve]]) -> str:
    """The first half of the panels is the left column."""
    labels = list(dict.fromkeys(label for curves in panels.values() for label in curves))
    colours = dict(zip(labels, CURVE_COLOURS))
    rows = math.ceil(len(panels) / 2)
    parts = [text(LEFT, 16, "Random writes per second, from the start of the load", "start")]
    for number, label in enumerate(labels):
        y = 34 + 16 * number
        parts += [line(LEFT, y - 4, LEFT + 20, y - 4, colours[label], 2), text(LEFT + 26, y, label, "start")]
    top = TOP + 16 * len(labels)
    for number, (title, curves) in enumerate(panels.items()):
        parts += panel(LEFT + number // rows * (PANEL_WIDTH + 80), top + number % rows * (PANEL_HEIGHT + BOTTOM), title, curves,
                       colours)
    return document(2 * (PANEL_WIDTH + 80), top + rows * (PANEL_HEIGHT + BOTTOM) - 30, parts)
