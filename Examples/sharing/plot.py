"""Draws the shares of roles over time as stacked areas."""

import math

# People with colour blindness can tell these apart.
COLOURS = ["#e69f00", "#0072b2", "#999999", "#009e73"]
WIDTH, HEIGHT, MARGIN = 700, 160, 60


def draw(charts, roles, cpus):
    """Returns an SVG text. `charts` has the samples for each title: a time in seconds, and the CPUs of each role."""
    seconds = max(samples[-1][0] for samples in charts.values())
    width, height = WIDTH + 3 * MARGIN // 2, len(charts) * (HEIGHT + MARGIN) + MARGIN // 2
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" font-family="sans-serif" font-size="12">',
        f'<rect width="{width}" height="{height}" fill="#fff"/>',
    ]
    for row, (title, samples) in enumerate(charts.items()):
        lines.append(f'<g transform="translate({MARGIN} {row * (HEIGHT + MARGIN) + MARGIN // 2})">')
        lines.append(f'<text y="-10" font-weight="bold">{title}: share of the CPUs</text>')
        lines += [*axes(seconds), *areas(samples, roles, seconds, cpus), "</g>"]
    for column, role in enumerate(roles):
        x, y = MARGIN + 100 * column, height - 24
        lines.append(f'<rect x="{x}" y="{y}" width="12" height="12" fill="{COLOURS[column]}"/>')
        lines.append(f'<text x="{x + 18}" y="{y + 10}">{role}</text>')
    return "\n".join([*lines, "</svg>\n"])


def axes(seconds):
    for percent in range(0, 101, 25):
        y = HEIGHT - HEIGHT * percent // 100
        yield f'<path d="M0 {y}h{WIDTH}" stroke="silver"/><text x="-6" y="{y + 4}" text-anchor="end">{percent} %</text>'
    for second in range(0, int(seconds) + 1, 10 * math.ceil(seconds / 120)):
        yield f'<text x="{WIDTH * second / seconds:.0f}" y="{HEIGHT + 17}" text-anchor="middle">{second} s</text>'


def areas(samples, roles, seconds, cpus):
    # Each area reaches down to the axis, so the highest comes first.
    for top in reversed(range(len(roles))):
        path = ""
        for second, held in samples:
            share = sum(held[role] for role in roles[: top + 1]) / cpus
            path += f"H{WIDTH * second / seconds:.0f}V{HEIGHT * (1 - share):.0f}"
        yield f'<path d="M0 {HEIGHT}{path}V{HEIGHT}z" fill="{COLOURS[top]}"/>'
