/* Stands between a program and Linux. While the file exists that STALL_WHILE names, the second node's blocks cannot be read. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int is_stalled(int descriptor) {
    if (access(getenv("STALL_WHILE"), F_OK) != 0) return 0;

    char name[32];
    char target[1024] = "";
    snprintf(name, sizeof name, "/proc/self/fd/%d", descriptor);
    return readlink(name, target, sizeof target - 1) > 0 && strstr(target, "node-2/blocks.data");
}

ssize_t pread64(int descriptor, void *buffer, size_t length, off64_t offset) {
    while (is_stalled(descriptor)) usleep(20000);
    __typeof__(&pread64) real = dlsym(RTLD_NEXT, "pread64");
    return real(descriptor, buffer, length, offset);
}
