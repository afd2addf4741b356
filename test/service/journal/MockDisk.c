// A mock disk for LD_PRELOAD. It lies below Node's API, so it reaches every thread. MockDisk.ts describes its faults.
#define _GNU_SOURCE
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static void apply_faults(const char *call, int fd) {
  char link[32], target[PATH_MAX] = {0}, hang[PATH_MAX], slow[PATH_MAX];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, target, sizeof target - 1) < 0 || target[0] != '/') return;
  const char *name = strrchr(target, '/') + 1;
  snprintf(hang, sizeof hang, "%s/hang-%s-%s", getenv("MOCK_DISK"), call, name);
  snprintf(slow, sizeof slow, "%s/slow-%s-%s", getenv("MOCK_DISK"), call, name);
  while (truncate(hang, 1) == 0) usleep(20000);
  if (access(slow, F_OK) == 0) sleep(2);
}

int fdatasync(int fd) {
  apply_faults("fdatasync", fd);
  return syscall(SYS_fdatasync, fd);
}

ssize_t write(int fd, const void *bytes, size_t count) {
  apply_faults("write", fd);
  return syscall(SYS_write, fd, bytes, count);
}
