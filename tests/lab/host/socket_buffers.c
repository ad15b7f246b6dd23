/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Loaded into User-Mode Linux and into the switch (LD_PRELOAD): gives their datagram sockets large send buffers.
 *
 * A packet counts against its sender until it is read. The switch sends to all ports from one socket, whose usual buffer is full
 * with 90 packets. With this, only the length of each port's queue limits them (lablib/host/network.py).
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <sys/socket.h>

#define BUFFER_BYTES (32 << 20)

typedef int socket_fn(int domain, int type, int protocol);

int socket(int domain, int type, int protocol)
{
	int descriptor = ((socket_fn *)dlsym(RTLD_NEXT, "socket"))(domain, type, protocol);
	int bytes = BUFFER_BYTES;

	if (descriptor >= 0 && domain == AF_UNIX && type == SOCK_DGRAM)
		(void)setsockopt(descriptor, SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof(bytes));
	return descriptor;
}
