// Preloaded into a process, this makes all files behave as on NFS without its lock service
// (-DNO_LOCKS), or as in a shared folder of VirtualBox (-DNO_MAPS).
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <sys/mman.h>

#ifdef NO_MAPS
void *mmap64(void *address, size_t length, int protection, int flags, int file, off64_t offset) {
	typeof(mmap64) *next = dlsym(RTLD_NEXT, "mmap64");
	if (file < 0 || !(flags & MAP_SHARED)) return next(address, length, protection, flags, file, offset);
	errno = EINVAL;
	return MAP_FAILED;
}
#endif

#ifdef NO_LOCKS
int fcntl64(int file, int command, ...) {
	typeof(fcntl64) *next = dlsym(RTLD_NEXT, "fcntl64");
	va_list arguments;
	va_start(arguments, command);
	void *argument = va_arg(arguments, void *);
	va_end(arguments);
	if (command != F_SETLK && command != F_SETLKW) return next(file, command, argument);
	errno = ENOLCK;
	return -1;
}
#endif
