// A library for LD_PRELOAD that imitates macOS with glibc; see also macos.cjs.
// - LMDB's locks, which are process-shared mutexes here, behave as System V semaphores with SEM_UNDO. A process can hold
//   SEMAPHORES of them at once, and a further one fails with EINVAL. With 0, none can be created, as in a sandbox.
// - A flush takes FLUSH_MS longer, as F_FULLFSYNC does. Each flush of a store appends one byte to the file STORE_FLUSHES.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

// The bit that glibc sets in a process-shared mutex.
#define SHARED_KIND 128

// Defines a function whose body can call the C library's version as `next`.
#define WRAP(name, parameters, ...)                                                                                              \
  int name parameters {                                                                                                          \
    static int(*next) parameters;                                                                                                \
    if (next == NULL) next = dlsym(RTLD_NEXT, #name);                                                                            \
    __VA_ARGS__                                                                                                                  \
  }

static atomic_int semaphores;

WRAP(pthread_mutexattr_setpshared, (pthread_mutexattr_t *attributes, int shared), {
  return SEMAPHORES == 0 && shared == PTHREAD_PROCESS_SHARED ? EPERM : next(attributes, shared);
})

WRAP(pthread_mutex_unlock, (pthread_mutex_t *mutex), {
  if (mutex->__data.__kind & SHARED_KIND) atomic_fetch_sub(&semaphores, 1);
  return next(mutex);
})

WRAP(pthread_mutex_lock, (pthread_mutex_t *mutex), {
  int error = next(mutex);
  if ((mutex->__data.__kind & SHARED_KIND) && atomic_fetch_add(&semaphores, 1) >= SEMAPHORES) {
    pthread_mutex_unlock(mutex);
    return EINVAL;
  }
  return error;
})

static int before_flush(int descriptor) {
  char link[32], path[4096] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/data.mdb") != NULL) {
    int log = open(STORE_FLUSHES, O_WRONLY | O_APPEND | O_CLOEXEC);
    dprintf(log, ".");
    close(log);
  }
  usleep(FLUSH_MS * 1000);
  return descriptor;
}

WRAP(fsync, (int descriptor), { return next(before_flush(descriptor)); })
WRAP(fdatasync, (int descriptor), { return next(before_flush(descriptor)); })
