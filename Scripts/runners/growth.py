"""Measures and draws the pictures of `Scripts/bench-growth`. usage: growth.py growth|queue BUILD PICTURE"""

import functools
import subprocess
import sys
from pathlib import Path

from figures import find_program, measure

NODES, TASKS = (10, 100, 1000), (10_000, 100_000, 1_000_000)
# While one of the two varies, the other has its middle value.
USERS, LANES = (20, 200, 1000), (300, 3000, 10_000)
STYLE = """
set terminal svg size 790,300 dynamic font "sans-serif,12" background "white"
set multiplot layout 1,2
set logscale x; set pointsize 0.6
set yrange [0:*]; set ytics nomirror; set grid ytics; set border 3; set key bottom right
"""
GROWTH_PLOT = """
set xrange [7e3:1.4e6]; set xtics nomirror ("10,000" 1e4, "100,000" 1e5, "1,000,000" 1e6); set xlabel "Tasks in the job"
array titles[2] = ["CPU time of the leader per task (µs)", "Peak memory of a master (MiB)"]
do for [panel=1:2] {
  set title titles[panel]
  plot for [n=0:2] $results index n using 1:panel+1 with linespoints linewidth 2 pointtype 5+2*n title columnheader(1)
}
"""
QUEUE_PLOT = """
set title "CPU time of the master's core per end (ms)"
set xtics nomirror
# Both panels have the same scale.
stats [*:*][*:*] $results using 2 nooutput
set yrange [0:1.1*STATS_max]
array labels[2] = ["Users", "Different requests (lanes)"]
do for [panel=1:2] {
  set xlabel labels[panel]
  stats [*:*][*:*] $results index panel-1 using 1 nooutput
  set xrange [STATS_min/1.4:STATS_max*1.4]
  plot $results index panel-1 using 1:2:xtic(3) with linespoints linewidth 2 pointtype 5 title columnheader(1)
}
"""


def draw(table, plot):
    """Returns the SVG. Two empty lines separate the curves of the table, and each curve starts with its title."""
    script = f"$results <<END\n{table}END{STYLE}{plot}unset multiplot\n"
    return subprocess.check_output("gnuplot", input=script.encode())


def plot_growth(program):
    table = ""
    for nodes in NODES:
        table += f'"{nodes:,} nodes"\n'
        for tasks in TASKS:
            figures = measure(program, "throughput", f"--virtual={nodes}", f"--tasks={tasks}")
            # The leader is the busiest of the masters.
            seconds = max(value for (name, _), value in figures.items() if name.startswith("throughput.cpu.master"))
            micros, memory = seconds * 1e6 / tasks, figures["throughput.memory.master", "MiB"]
            print(f"{nodes:,} nodes, {tasks:,} tasks: {micros:.1f} µs per task, {memory:.0f} MiB", flush=True)
            table += f"{tasks} {micros} {memory}\n"
        table += "\n\n"
    return draw(table, GROWTH_PLOT)


def plot_queue(program, user_counts=USERS, lane_counts=LANES, options=()):
    # Both curves have the middle point.
    @functools.cache
    def millis_per_end(users, lanes):
        figures = measure(program, "site-ends", f"--users={users}", f"--lanes={lanes}", *options)
        millis = figures["site-ends.master_per_end", "ms"]
        print(f"{users:,} users, {lanes:,} lanes: {millis:.3g} ms per end", flush=True)
        return millis

    usual_users, usual_lanes = user_counts[1], lane_counts[1]
    table = f'"{usual_lanes:,} lanes"\n'
    for users in user_counts:
        table += f'{users} {millis_per_end(users, usual_lanes)} "{users:,}"\n'
    table += f'\n\n"{usual_users:,} users"\n'
    for lanes in lane_counts:
        table += f'{lanes} {millis_per_end(usual_users, lanes)} "{lanes:,}"\n'
    return draw(table, QUEUE_PLOT)


def main(name, build, picture):
    plot = {"growth": plot_growth, "queue": plot_queue}[name]
    Path(picture).write_bytes(plot(find_program(build)))


if __name__ == "__main__":
    main(*sys.argv[1:])
