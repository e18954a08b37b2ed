// Preloaded into wineserver. LMDB reserves a view that is larger than its file, which Windows allows and Wine 8 refuses.
// wineserver takes a mapping's size from fstat, so this reports a large store. Programs call fstat themselves, and get the real size.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int fstat(int descriptor, struct stat *status) {
  if (fstatat(descriptor, "", status, AT_EMPTY_PATH) != 0) return -1;
  if (!S_ISREG(status->st_mode)) return 0;
  char link[32], path[4096] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  if (readlink(link, path, sizeof path - 1) > 0 && strcmp(basename(path), "data.mdb") == 0) status->st_size = 1LL << 40;
  return 0;
}
