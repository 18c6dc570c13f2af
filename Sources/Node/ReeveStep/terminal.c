#define _GNU_SOURCE
#include "terminal.h"

#include <sys/ioctl.h>
#include <termios.h>

// MARK: In the client

static struct termios former_settings;
static bool is_raw;

void terminal_send_size(struct link *runner) {
  struct winsize size = {0};
  ioctl(STDIN_FILENO, TIOCGWINSZ, &size);
  link_send(runner, FRAME_TERMINAL, 0, &size, sizeof size);
}

void terminal_make_raw(void) {
  if (tcgetattr(STDIN_FILENO, &former_settings) != 0) return;
  struct termios settings = former_settings;
  cfmakeraw(&settings);
  // The lines of other ranks have no carriage returns.
  settings.c_oflag = former_settings.c_oflag;
  is_raw = tcsetattr(STDIN_FILENO, TCSANOW, &settings) == 0;
}

void terminal_restore(void) {
  if (is_raw) tcsetattr(STDIN_FILENO, TCSANOW, &former_settings);
}

// MARK: In the runner

static int controller = -1;

bool terminal_resize(struct frame frame) {
  if (controller < 0) controller = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
  return frame.length == sizeof(struct winsize) && unlockpt(controller) == 0 && ioctl(controller, TIOCSWINSZ, frame.bytes) == 0;
}

bool terminal_connect(int ends[2]) {
  if (controller < 0) return false;
  ends[0] = fcntl(controller, F_DUPFD_CLOEXEC, 0);
  ends[1] = ioctl(controller, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC);
  return true;
}
