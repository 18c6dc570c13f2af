// Definitions that keep a program from needing a newer glibc than 2.34, if it is linked on a system with a newer one.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <link.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/random.h>

#ifdef __GLIBC__

// Hidden functions are visible only in this program. Otherwise libm's old functions would call these wrappers again.
#define OWN __attribute__((visibility("hidden")))

#ifdef __x86_64__
#define FIRST_VERSION "GLIBC_2.2.5"
#else
#define FIRST_VERSION "GLIBC_2.17"
#endif

double first_hypot(double x, double y);
float first_hypotf(float x, float y);
__asm__(".symver first_hypot, hypot@" FIRST_VERSION);
__asm__(".symver first_hypotf, hypotf@" FIRST_VERSION);

// glibc 2.35 has newer versions, which don't set `errno`.
OWN double hypot(double x, double y) { return first_hypot(x, y); }
OWN float hypotf(float x, float y) { return first_hypotf(x, y); }

/// Expat calls this function of glibc 2.36 if it was built against that version.
OWN void arc4random_buf(void *buffer, size_t size) {
  for (size_t filled = 0; filled < size;) {
    ssize_t count = getrandom((char *)buffer + filled, size - filled, 0);
    if (count < 0 && errno != EINTR) abort();
    if (count > 0) filled += (size_t)count;
  }
}

/// The C++ library calls this function of glibc 2.36 if it was built against that version.
OWN uint32_t arc4random(void) {
  uint32_t number;
  arc4random_buf(&number, sizeof number);
  return number;
}

// GCC's unwinder calls `_dl_find_object` of glibc 2.35 if it was built against that version.
#ifdef DLFO_STRUCT_HAS_EH_DBASE

struct search {
  uintptr_t address;
  struct dl_find_object *found;
};

/// Ends the iteration at the object that has the address in one of its segments.
static int examine(struct dl_phdr_info *object, size_t size, void *context) {
  (void)size;
  const struct search *search = context;
  int has_address = 0;
  void *frames = NULL;
  for (int i = 0; i < object->dlpi_phnum; i++) {
    const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
    uintptr_t start = object->dlpi_addr + segment->p_vaddr;
    if (segment->p_type == PT_LOAD && search->address - start < segment->p_memsz) has_address = 1;
    if (segment->p_type == DLFO_EH_SEGMENT_TYPE) frames = (void *)start;
  }
  if (has_address) search->found->dlfo_eh_frame = frames;
  return has_address;
}

OWN int _dl_find_object(void *address, struct dl_find_object *found) {
  *found = (struct dl_find_object){0};
  struct search search = {(uintptr_t)address, found};
  return dl_iterate_phdr(examine, &search) != 0 && found->dlfo_eh_frame != NULL ? 0 : -1;
}

#endif
#endif
