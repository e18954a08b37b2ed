// Preloaded into a member, fails one of its file operations, also those of LMDB and of worker threads.
// FAILING_FILES_CONTROL names a file that holds `struct control`. A test changes it while the member runs.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static struct control {
  // The operation that takes this from 1 to 0 fails.
  int countdown;
  int error;
  // Only paths that contain this text count.
  char filter[56];
  char failed[448];
} *control;

__attribute__((constructor)) static void start(void) {
  int fd = open(getenv("FAILING_FILES_CONTROL"), O_RDWR | O_CLOEXEC);
  control = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
}

static int by_path(const char *call, long argument) {
  const char *path = (const char *)argument;
  if (!control || control->countdown <= 0 || !path || !strstr(path, control->filter)) return 0;
  // A failed write or sync of the store itself must stop the member.
  const char *store = strstr(path, "/db.lmdb");
  if (store && store[8] != '.' && (strstr(call, "write") || strstr(call, "sync"))) return 0;
  if (__atomic_sub_fetch(&control->countdown, 1, __ATOMIC_SEQ_CST) != 0) return 0;
  snprintf(control->failed, sizeof control->failed, "%s %.400s", call, path);
  errno = control->error;
  return 1;
}

static int by_descriptor(const char *call, long fd) {
  if (!control || control->countdown <= 0) return 0;
  char link[32], path[PATH_MAX] = {0};
  snprintf(link, sizeof link, "/proc/self/fd/%d", (int)fd);
  return readlink(link, path, sizeof path - 1) > 0 && by_path(call, (long)path);
}

// On the 64-bit targets of Linux, all these functions take their arguments as machine words.
#define WRAP(name, fails)                                                         \
  long wrap_##name(long, long, long, long, long, long, long) __asm__(#name);      \
  long wrap_##name(long a, long b, long c, long d, long e, long f, long g) {      \
    static long (*real)(long, ...);                                               \
    if (!real) real = dlsym(RTLD_NEXT, #name);                                    \
    return (fails) ? -1 : real(a, b, c, d, e, f, g);                              \
  }
#define PATH(name) WRAP(name, by_path(#name, a))
#define DESCRIPTOR(name) WRAP(name, by_descriptor(#name, a))

PATH(open64) PATH(mkdir) PATH(rename) PATH(unlink) PATH(rmdir) PATH(scandir64) PATH(statfs64) PATH(access)
DESCRIPTOR(read) DESCRIPTOR(pread64) DESCRIPTOR(write) DESCRIPTOR(writev) DESCRIPTOR(pwrite64)
DESCRIPTOR(fsync) DESCRIPTOR(fdatasync) DESCRIPTOR(ftruncate64)
WRAP(mmap64, by_descriptor("mmap", e))
// libuv makes these two calls directly. A close that fails has closed the descriptor all the same.
WRAP(syscall, a == SYS_statx ? by_path("stat", c) || by_descriptor("fstat", b)
                             : a == SYS_close && by_descriptor("close", b) && real(a, b) == 0)
