// Preloaded into a member: delays its writes to the files whose path contains a given text. The test changes the text and
// the delay while the member runs, through the shared file that SLOW_WRITES_FILE names.
#define _GNU_SOURCE
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static struct {
  volatile uint32_t delay_ms;
  uint32_t delayed_writes;
  char path_part[248];
} *order;

__attribute__((constructor)) static void map_order(void) {
  const char *path = getenv("SLOW_WRITES_FILE");
  int fd = path == NULL ? -1 : open(path, O_RDWR);
  order = mmap(NULL, sizeof *order, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (order == MAP_FAILED) abort();
  close(fd);
}

static void delay(int fd) {
  uint32_t delay_ms = order == NULL ? 0 : order->delay_ms;
  if (delay_ms == 0) return;
  char link[32], path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, path, sizeof path - 1) < 0 || path[0] != '/' || strstr(path, order->path_part) == NULL) return;
  __atomic_add_fetch(&order->delayed_writes, 1, __ATOMIC_RELAXED);
  usleep(delay_ms * 1000);
}

#define SLOW(name, parameters, ...) \
  ssize_t name parameters {         \
    delay(fd);                      \
    return syscall(__VA_ARGS__);    \
  }

SLOW(write, (int fd, const void *bytes, size_t size), SYS_write, fd, bytes, size)
SLOW(writev, (int fd, const struct iovec *parts, int count), SYS_writev, fd, parts, count)
SLOW(pwrite, (int fd, const void *bytes, size_t size, off_t at), SYS_pwrite64, fd, bytes, size, at)
SLOW(pwrite64, (int fd, const void *bytes, size_t size, off64_t at), SYS_pwrite64, fd, bytes, size, at)
SLOW(pwritev, (int fd, const struct iovec *parts, int count, off_t at), SYS_pwritev, fd, parts, count, at, 0L)
SLOW(pwritev64, (int fd, const struct iovec *parts, int count, off64_t at), SYS_pwritev, fd, parts, count, at, 0L)
