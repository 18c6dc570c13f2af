// Keeps the 34 MB of locales and time zones out of the program, which Foundation would bring with the library ICU.
// Scripts/runners/check-foundation rejects code that needs them.
#include <stddef.h>

/// The linker takes this definition instead of the one in ICU's archive. ICU finds no header, and reports missing data.
__attribute__((visibility("hidden"), aligned(16))) const char icudt76_dat[64] = {0};

extern void swift_udata_setFileAccess(int access, int *status) __attribute__((weak));
#define UDATA_NO_FILES 3

/// Otherwise ICU would search for its data in files.
__attribute__((constructor)) static void forbid_data_files(void) {
  int status = 0;
  if (swift_udata_setFileAccess != NULL) swift_udata_setFileAccess(UDATA_NO_FILES, &status);
}
