"""Draws the matrix of shares for the manual: one bar for each cell, against its target."""

import re

WIDTH, HEIGHT, MARGIN = 700, 160, 60
MET, MISSED = "#0072b2", "#e69f00"


def cells(table):
    """Returns each row of the output of `reeve simulate --shares`, by the names of its columns."""
    header, *rows = (re.split(" {2,}", line) for line in table.splitlines())
    return [dict(zip(header, row)) for row in rows]


def draw(table):
    """Returns an SVG text."""
    gaps = {}
    uses = {}
    for cell in cells(table):
        used, ideal = cell["CPUS"].split("/")
        gaps[cell["CELL"]] = (float(cell["GAP"]), "shares" in cell["MISSES"])
        uses[cell["CELL"]] = (100 * float(used) / float(ideal), "cpus" in cell["MISSES"])
    width = WIDTH + 2 * MARGIN
    height = 2 * (HEIGHT + MARGIN) + MARGIN // 4
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" font-family="sans-serif" font-size="12">',
        f'<rect width="{width}" height="{height}" fill="#fff"/>',
        *chart(0, "Largest difference between a share and its ideal, in percentage points", gaps, top=40, target=5),
        *chart(1, "CPUs in use, in percent of the ideal", uses, top=100, target=85),
        f'<text x="{width // 2}" y="{height - 10}" text-anchor="middle">Number of the mix. Orange bars miss the target.</text>',
    ]
    return "\n".join([*lines, "</svg>\n"])


def chart(row, title, bars, top, target):
    """`bars` has a value for each cell, and whether it misses the target."""

    def y(value):
        return round(HEIGHT * (1 - value / top), 1)

    yield f'<g transform="translate({MARGIN} {row * (HEIGHT + MARGIN) + MARGIN // 2})">'
    yield f'<text y="-10" font-weight="bold">{title}</text>'
    for tick in range(0, top + 1, top // 4):
        yield f'<path d="M0 {y(tick)}h{WIDTH}" stroke="silver"/><text x="-6" y="{y(tick)}" dy="4" text-anchor="end">{tick}</text>'
    step = WIDTH // len(bars)
    for position, (number, (value, is_missed)) in enumerate(bars.items()):
        x = position * step + step // 2
        yield f'<path d="M{x} {HEIGHT}V{y(value)}" stroke="{MISSED if is_missed else MET}" stroke-width="{step - 4}"/>'
        yield f'<text x="{x}" y="{HEIGHT + 14}" font-size="9" text-anchor="middle">{number}</text>'
    yield f'<path d="M0 {y(target)}h{WIDTH}" stroke="#000" stroke-dasharray="4"/>'
    yield f'<text x="{WIDTH + 6}" y="{y(target)}" dy="4">target</text></g>'
