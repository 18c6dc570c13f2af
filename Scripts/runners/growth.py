"""Measures and draws the picture of `Scripts/bench-growth`. usage: growth.py BUILD PICTURE"""

import subprocess
import sys
from pathlib import Path

from figures import find_program, measure

NODES, TASKS = (10, 100, 1000), (10_000, 100_000, 1_000_000)
PLOT = """
set terminal svg size 790,300 dynamic font "sans-serif,12" background "white"
set multiplot layout 1,2
set logscale x; set pointsize 0.6
set xrange [7e3:1.4e6]; set xtics nomirror ("10,000" 1e4, "100,000" 1e5, "1,000,000" 1e6); set xlabel "Tasks in the job"
set yrange [0:*]; set ytics nomirror; set grid ytics; set border 3; set key bottom right
array titles[2] = ["CPU time of the leader per task (µs)", "Peak memory of a master (MiB)"]
do for [panel=1:2] {
  set title titles[panel]
  plot for [n=0:2] $results index n using 1:panel+1 with linespoints linewidth 2 pointtype 5+2*n title columnheader(1)
}
unset multiplot
"""


def main(build, picture):
    table = ""
    for nodes in NODES:
        table += f'"{nodes:,} nodes"\n'
        for tasks in TASKS:
            figures = measure(find_program(build), "throughput", f"--virtual={nodes}", f"--tasks={tasks}")
            # The leader is the busiest of the masters.
            seconds = max(value for (name, _), value in figures.items() if name.startswith("throughput.cpu.master"))
            micros, memory = seconds * 1e6 / tasks, figures["throughput.memory.master", "MiB"]
            print(f"{nodes:,} nodes, {tasks:,} tasks: {micros:.1f} µs per task, {memory:.0f} MiB", flush=True)
            table += f"{tasks} {micros} {memory}\n"
        table += "\n\n"
    Path(picture).write_bytes(subprocess.check_output("gnuplot", input=f"$results <<END\n{table}END{PLOT}".encode()))


if __name__ == "__main__":
    main(*sys.argv[1:])
