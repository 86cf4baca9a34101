// For LD_PRELOAD: counts the operations with which a program and its children change the files in a
// folder, and lets a fault happen just before one of them.
//
//   FAULT_FOLDER  operations on paths that contain this text are counted,
//   FAULT_FROM    from the first one whose path contains this text
//   FAULT_TRACE   a file that gets a line of fixed length for each, and so is the shared counter
//   FAULT_AT      the number of the operation, from 1
//   FAULT_LINK    if set, the fault is that this link to the disk is removed; otherwise all are killed
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define LINE_LENGTH 128
#define REAL(name) ((typeof(name) *)dlsym(RTLD_NEXT, #name))

static void count(const char *operation, const char *path) {
	const char *inside = strstr(path, getenv("FAULT_FOLDER"));
	if (inside == NULL || strstr(path, "/lock.") != NULL) return;
	int creates = strstr(path, getenv("FAULT_FROM")) == NULL ? 0 : O_CREAT;
	int trace = syscall(SYS_openat, AT_FDCWD, getenv("FAULT_TRACE"), O_WRONLY | O_APPEND | creates, 0644);
	if (trace < 0) return;
	char line[LINE_LENGTH + 1];
	snprintf(line, sizeof line, "%-7.7s%-120.120s\n", operation, inside);
	syscall(SYS_write, trace, line, LINE_LENGTH);
	long number = lseek(trace, 0, SEEK_CUR) / LINE_LENGTH;
	close(trace);
	if (number != atol(getenv("FAULT_AT"))) return;
	if (getenv("FAULT_LINK") == NULL) kill(0, SIGKILL);
	else syscall(SYS_unlinkat, AT_FDCWD, getenv("FAULT_LINK"), 0);
}

static void count_open_file(const char *operation, int file) {
	char name[32], path[1024] = "";
	snprintf(name, sizeof name, "/proc/self/fd/%d", file);
	if (readlink(name, path, sizeof path - 1) > 0) count(operation, path);
}

int open64(const char *path, int flags, ...) {
	va_list rest;
	va_start(rest, flags);
	int mode = va_arg(rest, int);
	va_end(rest);
	if ((flags & O_ACCMODE) != O_RDONLY) count("open", path);
	return REAL(open64)(path, flags, mode);
}

ssize_t write(int file, const void *bytes, size_t size) {
	count_open_file("write", file);
	return syscall(SYS_write, file, bytes, size);
}

ssize_t pwrite64(int file, const void *bytes, size_t size, off64_t offset) {
	count_open_file("write", file);
	return REAL(pwrite64)(file, bytes, size, offset);
}

int fsync(int file) { return count_open_file("fsync", file), REAL(fsync)(file); }
int rename(const char *from, const char *to) { return count("rename", from), REAL(rename)(from, to); }
int link(const char *from, const char *to) { return count("link", to), REAL(link)(from, to); }
int unlink(const char *path) { return count("unlink", path), REAL(unlink)(path); }
int remove(const char *path) { return count("remove", path), REAL(remove)(path); }
int rmdir(const char *path) { return count("rmdir", path), REAL(rmdir)(path); }
