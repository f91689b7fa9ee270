/* Stands between a program and Linux, and keeps beside `blocks.redb` what the disk has of it: `blocks.redb.disk`.
 *
 * When the file exists that FAIL_ONCE names, one sync of the index fails. As on Linux, its pages then count as written: they are read as
 * the program wrote them, and never reach the disk unless they are written again.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PAGE 4096
#define PAGES (1 << 14)
#define FILES 64
#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

/* By inode, because a new index is written under another name. */
static struct { ino_t inode; unsigned char dirty[PAGES]; } files[FILES];
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static int ends_with(const char *text, const char *end) {
    size_t a = strlen(text), b = strlen(end);
    return a >= b && !strcmp(text + a - b, end);
}

static int path_of(int fd, char *path) {
    char link[64];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, path, 4000);
    path[length < 0 ? 0 : length] = 0;
    return length > 0;
}

/* The number of an index file, or -1. */
static int number_of(int fd, char *path) {
    struct stat status;
    if (!path_of(fd, path) || !(ends_with(path, "/blocks.redb") || ends_with(path, "/blocks.redb.new"))) return -1;
    if (fstat(fd, &status)) return -1;
    for (int i = 0; i < FILES; i++) {
        if (files[i].inode == status.st_ino) return i;
        if (!files[i].inode) {
            files[i].inode = status.st_ino;
            dup(fd); /* No later file gets this inode. */
            return i;
        }
    }
    abort();
}

/* What the disk has of a file, whatever its name. */
static void shadow_of(const char *path, ino_t inode, char *shadow) {
    snprintf(shadow, 4200, "%.*s/.disk-%lu", (int)(strrchr(path, '/') - path), path, (unsigned long)inode);
}

static void written(int fd, off_t at, ssize_t bytes) {
    char path[4001];
    if (bytes <= 0) return;
    pthread_mutex_lock(&lock);
    int number = number_of(fd, path);
    for (off_t page = at / PAGE; number >= 0 && page <= (at + bytes - 1) / PAGE && page < PAGES; page++)
        files[number].dirty[page] = 1;
    pthread_mutex_unlock(&lock);
}

ssize_t write(int fd, const void *data, size_t bytes) {
    ssize_t done = REAL(write)(fd, data, bytes);
    if (done > 0) {
        int before = errno;
        off_t end = lseek(fd, 0, SEEK_CUR);
        if (end >= done) written(fd, end - done, done);
        errno = before;
    }
    return done;
}

ssize_t pwrite64(int fd, const void *data, size_t bytes, off64_t at) {
    ssize_t done = REAL(pwrite64)(fd, data, bytes, at);
    written(fd, at, done);
    return done;
}

static int sync_index(int fd, int number, const char *path) {
    char shadow[4200], name[4200], page[PAGE];
    const char *trigger = getenv("FAIL_ONCE");
    struct stat status;
    if (trigger && ends_with(path, "/blocks.redb") && !unlink(trigger)) {
        memset(files[number].dirty, 0, PAGES);
        errno = EIO;
        return -1;
    }
    fstat(fd, &status);
    shadow_of(path, status.st_ino, shadow);
    /* The program may only write to the file. */
    int file = open(path, O_RDONLY), disk = open(shadow, O_CREAT | O_RDWR, 0600);
    if (file < 0 || disk < 0) abort();
    for (off_t i = 0; i < PAGES; i++) {
        if (!files[number].dirty[i]) continue;
        ssize_t there = pread(file, page, PAGE, i * PAGE);
        if (there > 0 && REAL(pwrite64)(disk, page, there, i * PAGE) != there) abort();
        files[number].dirty[i] = 0;
    }
    if (ftruncate(disk, status.st_size)) abort();
    close(file);
    /* With a file, file systems write its first name. */
    if (ends_with(path, "/blocks.redb")) {
        snprintf(name, sizeof name, "%s.disk", path);
        if (link(shadow, name) && errno != EEXIST) abort();
    }
    return close(disk);
}

/* From now on the disk has the index's present name. */
static void sync_folder(const char *path) {
    char index[4100], shadow[4200], name[4200];
    struct stat status;
    snprintf(index, sizeof index, "%s/blocks.redb", path);
    if (stat(index, &status)) return;
    shadow_of(index, status.st_ino, shadow);
    snprintf(name, sizeof name, "%s.disk", index);
    unlink(name);
    if (link(shadow, name) && errno != ENOENT) abort();
}

static int sync_any(int fd, int (*real)(int)) {
    char path[4001];
    struct stat status;
    pthread_mutex_lock(&lock);
    int number = number_of(fd, path), result;
    if (number >= 0) {
        result = sync_index(fd, number, path);
    } else {
        result = real(fd);
        if (!result && !fstat(fd, &status) && S_ISDIR(status.st_mode)) sync_folder(path);
    }
    pthread_mutex_unlock(&lock);
    return result;
}

int fdatasync(int fd) { return sync_any(fd, REAL(fdatasync)); }
int fsync(int fd) { return sync_any(fd, REAL(fsync)); }
