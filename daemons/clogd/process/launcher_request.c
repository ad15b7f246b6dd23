/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>

#include "daemons/clogd/process/launcher_internal.h"

#define HEADER_BYTES offsetof(struct launcher_packet, bytes)

union control {
	struct cmsghdr header;
	char bytes[CMSG_SPACE(2 * sizeof(int))];
};

int launcher_send(int socket, const struct launcher_request *request)
{
	const int descriptors[] = {request->answer, request->errors};
	size_t descriptor_bytes = (request->errors < 0 ? 1 : 2) * sizeof(int);
	struct iovec packet = {(void *)(uintptr_t)&request->packet, HEADER_BYTES + request->length};
	union control control = {.bytes = {0}};
	const struct msghdr message = {.msg_iov = &packet,
				       .msg_iovlen = 1,
				       .msg_control = &control,
				       .msg_controllen = CMSG_SPACE(descriptor_bytes)};

	control.header.cmsg_level = SOL_SOCKET;
	control.header.cmsg_type = SCM_RIGHTS;
	control.header.cmsg_len = CMSG_LEN(descriptor_bytes);
	memcpy(CMSG_DATA(&control.header), descriptors, descriptor_bytes);
	return TEMP_FAILURE_RETRY(sendmsg(socket, &message, MSG_NOSIGNAL)) < 0 ? -errno : 0;
}

bool launcher_receive(struct launcher_request *request)
{
	int descriptors[] = {-1, -1};
	union control control;
	struct msghdr message = {.msg_iov =
					 &(struct iovec){&request->packet, sizeof(request->packet)},
				 .msg_iovlen = 1,
				 .msg_control = &control,
				 .msg_controllen = sizeof(control)};
	ssize_t length = TEMP_FAILURE_RETRY(recvmsg(LAUNCHER_FILENO, &message, MSG_CMSG_CLOEXEC));

	if (length <= (ssize_t)HEADER_BYTES || !CMSG_FIRSTHDR(&message))
		return false;
	memcpy(descriptors, CMSG_DATA(&control.header), control.header.cmsg_len - CMSG_LEN(0));
	request->answer = descriptors[0];
	request->errors = descriptors[1];
	request->length = (size_t)length - HEADER_BYTES;
	return true;
}
