"""The implementations of MPI, and programs that are built with them."""

import functools
import os
from pathlib import Path

from support import BASE, TOOLS, output_of

COMPILERS = {"openmpi": "mpicc.openmpi", "mpich": TOOLS / "mpich/bin/mpicc"}
MPIRUN = {"openmpi": ["mpirun", "--allow-run-as-root"], "mpich": ["mpirun"]}
SEARCH_PATH = {"openmpi": f"PATH=/usr/bin:{BASE}/bin", "mpich": f"PATH={TOOLS}/mpich/bin:/usr/bin:{BASE}/bin"}
# All hosts share the CPUs of one machine, so a waiting rank must not spin.
YIELD = "OMPI_MCA_mpi_yield_when_idle=1"


@functools.cache
def build(name, library):
    """Returns the path of the program, which all hosts of an isolated sandbox see."""
    program = BASE / f"{name}-{library}"
    variables = {"MPICH_CC": "cc", "LD_RUN_PATH": TOOLS / "mpich/lib"} if library == "mpich" else {}
    output_of(COMPILERS[library], Path(__file__).with_name(f"{name}.c"), "-o", program, env=os.environ | variables)
    return str(program)
