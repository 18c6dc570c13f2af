// Prints the time at which MPI_Init has returned, and the number of ranks.
#include <mpi.h>
#include <stdio.h>
#include <time.h>

int main(void) {
  struct timespec now;
  int size;
  MPI_Init(NULL, NULL);
  clock_gettime(CLOCK_MONOTONIC, &now);
  MPI_Comm_size(MPI_COMM_WORLD, &size);
  printf("%ld.%09ld %d\n", (long)now.tv_sec, now.tv_nsec, size);
  return MPI_Finalize();
}
