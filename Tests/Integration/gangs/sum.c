// Adds the ranks in rounds. Usage: sum [FILE]. With a file, it pauses after round 5 until the file exists.
// Rank 0 keeps the progress in the task's checkpoint.
#include <mpi.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { ROUND, TOTAL };

static void save(const int *state) {
  FILE *file = fopen("state/sum", "w");
  if (!file || fwrite(state, sizeof *state, 2, file) != 2 || fclose(file) || system("reeve task checkpoint")) abort();
  puts("saved");
  fflush(stdout);
}

int main(int count, char **words) {
  int rank, size, state[2] = {0, 0};
  MPI_Init(&count, &words);
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  MPI_Comm_size(MPI_COMM_WORLD, &size);
  FILE *file = rank == 0 ? fopen("state/sum", "r") : NULL;
  if (file && fread(state, sizeof *state, 2, file) != 2) abort();
  MPI_Bcast(state, 2, MPI_INT, 0, MPI_COMM_WORLD);
  int first = state[ROUND];
  while (state[ROUND] < 10) {
    int sum;
    MPI_Allreduce(&rank, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
    state[TOTAL] += sum;
    if (++state[ROUND] != 5 || count < 2) continue;
    if (rank == 0) save(state);
    while (access(words[1], F_OK)) usleep(100000);
  }
  if (rank == 0) printf("ranks=%d first=%d total=%d\n", size, first, state[TOTAL]);
  return MPI_Finalize();
}
