/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Loaded into clogd and clogctl (LD_PRELOAD): lets one system call fail or hang, and each time another one. Two calls are the same
 * if they come from the same code for the same kind of object. scenarios/faulty_calls.py writes and reads the file CONTROL.
 *
 * All calls of clogctl count, those of clogd's helpers for legs, and those by which the daemon saves. The workers that do I/O to
 * disks are left alone: other scenarios let disks fail and hang.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <ctype.h>
#include <dlfcn.h>
#include <errno.h>
#include <linux/dm-ioctl.h>
#include <linux/fcntl.h>
#include <linux/ioctl.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>

#define CONTROL   "/run/faulty-calls"
#define CALLS_MAX 2048

/* The headers that declare these would declare the functions below too, with other types. */
long syscall(long number, ...);
int snprintf(char *text, size_t size, const char *format, ...);

static struct control {
	/* 'f': the next new call fails; 'h': it hangs, as long as this is 'H'; 'o': the same, but in another process than the last. */
	_Atomic char order;
	char one_in;    /* a digit: only so many new calls are chosen from */
	char call[254]; /* the last one that was chosen */
	long process;   /* that has made it */
	_Atomic uint32_t count;
	uint64_t seen[CALLS_MAX];
} * control;

__attribute__((constructor)) static void map_control(void)
{
	long descriptor = syscall(SYS_openat, AT_FDCWD, CONTROL, O_RDWR);
	const long shared = 1, readable_and_writable = 3;

	if (descriptor < 0)
		return;
	control = (void *)syscall(SYS_mmap, 0L, sizeof(*control), readable_and_writable, shared,
				  descriptor, 0L);
	(void)syscall(SYS_close, descriptor);
}

static bool is_in_scope(const char *function)
{
	const char *title = program_invocation_name;
	const char *name = strrchr(title, '/') ? strrchr(title, '/') + 1 : "";
	static long command;

	if (strcmp(name, "clogd") == 0)
		return strcmp(function, "fsync") == 0;
	if (strcmp(name, "clogctl") != 0)
		return strstr(title, "clogd-device legs-") == title;
	if (!command)
		command = syscall(SYS_getpid);
	return command == syscall(SYS_getpid);
}

/* Numbers, the digits of identities, and the random names of libqb tell nothing about the kind of object. */
static uint64_t hash_call(const char *object, const void *caller)
{
	Dl_info code = {0};
	uint64_t hash;

	(void)dladdr(caller, &code);
	hash = (uintptr_t)caller - (uintptr_t)code.dli_fbase;
	/* A start and a stop share code, and each has to cope with its failure. */
	if (strstr(program_invocation_name, "/clogctl"))
		hash = hash * 31 + (unsigned char)strchr(program_invocation_name, '\0')[1];
	if (strstr(object, "/qb-"))
		return hash;
	for (; *object; object++)
		if (!isxdigit((unsigned char)*object))
			hash = hash * 31 + (unsigned char)*object;
	return hash;
}

static bool is_chosen(uint64_t hash)
{
	uint32_t index;

	for (uint32_t i = 0; i < control->count; i++)
		if (control->seen[i] == hash)
			return false;
	index = control->count++;
	control->seen[index % CALLS_MAX] = hash;
	return index % (uint32_t)(control->one_in - '0') == 0;
}

static bool fails(const char *function, const char *object, const void *caller)
{
	char order = (char)(control ? control->order : '-');
	const bool hangs =
		order == 'h' || (order == 'o' && control->process != syscall(SYS_getpid));

	if ((order != 'f' && !hangs) || !is_in_scope(function) ||
	    !is_chosen(hash_call(object, caller)) ||
	    !atomic_compare_exchange_strong(&control->order, &order, hangs ? 'H' : '-'))
		return false;
	control->process = syscall(SYS_getpid);
	(void)snprintf(control->call, sizeof(control->call), "%s %s in %s\n", function, object,
		       program_invocation_name);
	while (control->order == 'H')
		(void)nanosleep(&(struct timespec){.tv_nsec = 50L * 1000 * 1000}, NULL);
	errno = ENOMEM;
	return order == 'f';
}

static const char *name_request(long request, const struct dm_ioctl *device)
{
	static __thread char text[DM_NAME_LEN + 32];
	static const char *const verbs[] = {
		[DM_DEV_CREATE_CMD] = "create",           [DM_DEV_REMOVE_CMD] = "remove",
		[DM_DEV_SUSPEND_CMD] = "resume",          [DM_DEV_STATUS_CMD] = "info",
		[DM_TABLE_LOAD_CMD] = "load a table for", [DM_TABLE_STATUS_CMD] = "read",
	};
	size_t command = _IOC_NR(request);
	const char *verb = command < sizeof(verbs) / sizeof(verbs[0]) && verbs[command]
				   ? verbs[command]
				   : "other";

	if (_IOC_TYPE(request) != DM_IOCTL)
		return "";
	(void)snprintf(text, sizeof(text), "%s %s",
		       command == DM_DEV_SUSPEND_CMD && device->flags & DM_SUSPEND_FLAG ? "suspend"
											: verb,
		       device->name);
	return text;
}

/* All arguments of these functions are passed in registers, whatever their types. */
#define FAULTY(function, object, failure)                                                        \
	long function(long a, long b, long c, long d);                                           \
	long function(long a, long b, long c, long d)                                            \
	{                                                                                        \
		static long (*real)(long, long, long, long);                                     \
                                                                                                 \
		if (!real)                                                                       \
			*(void **)&real = dlsym(RTLD_NEXT, #function);                           \
		return fails(#function, object, __builtin_return_address(0)) ? (failure)         \
									     : real(a, b, c, d); \
	}
#define PATH ((const char *)a)

FAULTY(ioctl, name_request(b, (const void *)c), -1)
FAULTY(open, PATH, -1)
FAULTY(open64, PATH, -1)
FAULTY(__open_2, PATH, -1)
FAULTY(fopen, PATH, 0)
FAULTY(fopen64, PATH, 0)
FAULTY(opendir, PATH, 0)
FAULTY(access, PATH, -1)
FAULTY(mkdir, PATH, -1)
FAULTY(readlink, PATH, -1)
FAULTY(rename, PATH, -1)
FAULTY(unlink, PATH, -1)
FAULTY(read, "", -1)
FAULTY(readv, "", -1)
FAULTY(write, "", -1)
FAULTY(fsync, "", -1)
FAULTY(flock, "", -1)
FAULTY(fork, "", -1)
FAULTY(mlockall, "", -1)
FAULTY(socket, "", -1)
FAULTY(socketpair, "", -1)
FAULTY(connect, "", -1)
FAULTY(send, "", -1)
FAULTY(sendmsg, "", -1)
FAULTY(recv, "", -1)

/* On a terminal, clogctl says sooner what it waits for. */
int isatty(int descriptor);
int isatty(int descriptor)
{
	return descriptor == 2 && strstr(program_invocation_name, "clogctl");
}
