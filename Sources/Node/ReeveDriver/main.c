// reeve-driver: the built-in drivers. A driver runs between the supervisor and the command of a task.
//
// Its files form layers, from the top. Calls go down, or one way within a layer:
// 1. main, and the verbs of each driver: engine, kubernetes, apptainer, charliecloud, bubblewrap
// 2. their parts: engine_*, kubernetes_*, launcher, skopeo, image_store, relay
// 3. the base: command, http, settings, tools, text, failure
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "call.h"
#include "driver.h"
#include "engine.h"
#include "entrypoint.h"
#include "failure.h"
#include "kubernetes.h"
#include "launcher.h"
#include "scratch.h"
#include "settings.h"

#define EXIT_USAGE 2

/// In the order in which tasks that name no driver prefer them.
static const struct driver *const drivers[] = {
    &docker_driver,
    &podman_driver,
    &apptainer_driver,
    &charliecloud_driver,
    &bubblewrap_driver,
    &kubernetes_driver,
    NULL,
};

static void usage(FILE *to) {
  fputs(
      "usage: reeve-driver DRIVER COMMAND [ARGUMENT...]\n"
      "  check                   print the version of the driver's tool\n"
      "  fetch IMAGE             bring an image to this node, and print its digest\n"
      "  run IMAGE [COMMAND...]  run a task\n"
      "  exec ATTEMPT COMMAND... run a command in the container of a task\n"
      "  clean ATTEMPT           remove the remains of an attempt\n"
      "  list                    print the attempts that have remains\n"
      "  size ATTEMPT            print the bytes that an attempt has written outside its mounts\n"
      "  remove IMAGE            remove an image\n"
      "Agents start this program. `reeve-driver --list` prints the drivers.\n"
      "`reeve-driver --missing` prints those that aren't installed, with the missing part.\n",
      to);
}

static int list_drivers(void) {
  for (const struct driver *const *driver = drivers; *driver != NULL; driver++) puts((*driver)->name);
  return 0;
}

/// One call replaces the checks of all drivers that a node doesn't have.
static int list_missing(void) {
  for (const struct driver *const *driver = drivers; *driver != NULL; driver++) {
    if ((*driver)->prepare != NULL) (*driver)->prepare();
    const char *part = (*driver)->missing();
    if (part != NULL) printf("%s %s\n", (*driver)->name, part);
  }
  return 0;
}

static const struct driver *find_driver(const char *name) {
  for (const struct driver *const *driver = drivers; *driver != NULL; driver++) {
    if (strcmp((*driver)->name, name) == 0) return *driver;
  }
  fail(REASON_DRIVER, "driver \"%s\" not found: list the drivers with `reeve-driver --list`", name);
}

static int perform(const struct driver *driver, const char *command, int count, char **arguments) {
  if (driver->prepare != NULL) driver->prepare();
  if (strcmp(command, "check") == 0 && count == 0) return driver->check();
  if (strcmp(command, "fetch") == 0 && count == 1) return driver->fetch(arguments[0]);
  if (strcmp(command, "run") == 0 && count >= 1) return driver->run(arguments[0], arguments + 1);
  if (strcmp(command, "exec") == 0 && count >= 2) return driver->exec == NULL ? EXIT_NOT_SUPPORTED : driver->exec(arguments + 1);
  if (strcmp(command, "clean") == 0 && count == 1) return driver->clean(checked_attempt(arguments[0]));
  if (strcmp(command, "list") == 0 && count == 0) return driver->list == NULL ? EXIT_NOT_SUPPORTED : driver->list();
  if (strcmp(command, "size") == 0 && count == 1) {
    return driver->size == NULL ? EXIT_NOT_SUPPORTED : driver->size(checked_attempt(arguments[0]));
  }
  if (strcmp(command, "remove") == 0 && count == 1) {
    return driver->remove == NULL ? EXIT_NOT_SUPPORTED : driver->remove(arguments[0]);
  }
  usage(stderr);
  return EXIT_NOT_SUPPORTED;
}

static int dispatch(int count, char **arguments) {
  if (count == 1 && strcmp(arguments[0], ENTRYPOINT_OPTION) == 0) return entrypoint_main();
  if (count == 1 && strcmp(arguments[0], LAUNCHER_INSIDE_OPTION) == 0) return launcher_inside();
  if (count > 3 && strcmp(arguments[0], CALL_OPTION) == 0) return call_main(arguments + 1);
  if (count > 1 && strcmp(arguments[0], SCRATCH_OPTION) == 0) scratch_main(arguments + 1);
  if (count == 1 && strcmp(arguments[0], "--list") == 0) return list_drivers();
  if (count == 1 && strcmp(arguments[0], "--missing") == 0) return list_missing();
  if (count == 1 && (strcmp(arguments[0], "--help") == 0 || strcmp(arguments[0], "-h") == 0)) {
    usage(stdout);
    return 0;
  }
  if (count < 2) {
    usage(stderr);
    return EXIT_USAGE;
  }
  return perform(find_driver(arguments[0]), arguments[1], count - 2, arguments + 2);
}

/// Otherwise a socket could get the number of a standard stream, and receive messages.
static void open_closed_streams(void) {
  for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++) {
    if (fcntl(stream, F_GETFD) < 0 && open("/dev/null", O_RDWR) < 0) _exit(EXIT_DRIVER_FAILED);
  }
}

int main(int count, char **arguments) {
  open_closed_streams();
  int code = dispatch(count - 1, arguments + 1);
  if (fflush(stdout) != 0 || ferror(stdout)) fail(REASON_DRIVER, "cannot write the output: %s", strerror(errno));
  return code;
}
