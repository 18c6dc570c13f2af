#include "threads.h"

#define STACK_BYTES (256u << 10)

bool thread_start(void *(*body)(void *), void *argument, pthread_t *joinable) {
  pthread_attr_t settings;
  pthread_t detached;
  pthread_attr_init(&settings);
  pthread_attr_setstacksize(&settings, STACK_BYTES);
  if (joinable == NULL) pthread_attr_setdetachstate(&settings, PTHREAD_CREATE_DETACHED);
  int error = pthread_create(joinable != NULL ? joinable : &detached, &settings, body, argument);
  pthread_attr_destroy(&settings);
  return error == 0;
}
