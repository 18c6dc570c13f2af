// Adds the numbers of all ranks. The argument `abort`, `leave` or `kill` makes the last rank fail first.
#include <mpi.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

int main(int count, char **arguments) {
  int rank, size, sum;
  MPI_Init(&count, &arguments);
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  MPI_Comm_size(MPI_COMM_WORLD, &size);
  if (count > 1 && rank == size - 1) {
    if (strcmp(arguments[1], "abort") == 0) MPI_Abort(MPI_COMM_WORLD, 7);
    if (strcmp(arguments[1], "kill") == 0) raise(SIGKILL);
    return 0;
  }
  MPI_Allreduce(&rank, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
  printf("sum %d of %d\n", sum, size);
  return MPI_Finalize();
}
