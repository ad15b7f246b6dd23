/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/kernel/netlink.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/capability.h>
#include <linux/connector.h>
#include <linux/dm-log-userspace.h>
#include <linux/filter.h>
#include <linux/netlink.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/process/process.h"
#include "daemons/clogd/process/turn.h"
#include "daemons/shared/clock.h"

#define SEND_TRIES    3
#define STACK_BYTES   (512 * 1024)
#define MESSAGE_BYTES 1024 /* the kernel's largest is 528 */
#define REPLY_BYTES_MAX \
	(NLMSG_SPACE(sizeof(struct cn_msg)) + ULOG_REQUEST_BYTES + ULOG_REPLY_DATA_MAX)

struct netlink {
	struct mnl_socket *socket;
	int descriptor;
	struct netlink_settings settings;
	struct netlink_counters counters;
	pthread_t thread;
	bool stopping; /* of the turn */
	bool overrun;  /* requests were lost, and nobody has been told yet */
	struct log_limit malformed_limit;
	struct log_limit receive_limit;
	struct log_limit send_limit;
	_Alignas(NLMSG_ALIGNTO) uint8_t message[MESSAGE_BYTES];
	_Alignas(NLMSG_ALIGNTO) uint8_t reply[REPLY_BYTES_MAX];
};

/* --- opening --- */

/* Without it the kernel drops each reply, silently. */
static bool has_capability(unsigned capability)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3];

	if (syscall(SYS_capget, &header, sets))
		return true; /* not knowable; the bind below has the last word */
	return sets[capability / 32].effective & 1U << capability % 32;
}

/* NULL with errno set. */
static struct mnl_socket *open_socket(void)
{
	if (!has_capability(CAP_SYS_ADMIN) || !has_capability(CAP_NET_ADMIN)) {
		errno = EPERM;
		return NULL;
	}
	return mnl_socket_open2(NETLINK_CONNECTOR, SOCK_CLOEXEC);
}

int netlink_probe(void)
{
	struct mnl_socket *socket = open_socket();

	if (!socket)
		return -errno;
	(void)mnl_socket_close(socket);
	return 0;
}

static void set_buffer(struct netlink *netlink)
{
	int bytes = (int)netlink->settings.buffer_bytes;

	if (setsockopt(netlink->descriptor, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof(bytes)) &&
	    setsockopt(netlink->descriptor, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof(bytes)))
		log_warning("cannot set the socket's buffer to %d bytes: %s", bytes,
			    strerror(errno));
}

/* A socket filter reads words as big-endian. */
static uint32_t anchor_word(size_t index)
{
	uint32_t word;

	static_assert(sizeof(NETLINK_ANCHOR_PREFIX) == 3 * sizeof(word) + 1, "three words");
	memcpy(&word, &NETLINK_ANCHOR_PREFIX[index * sizeof(word)], sizeof(word));
	return ntohl(word);
}

#define LOAD_WORD(member, index)                                                              \
	BPF_STMT(BPF_LD | BPF_W | BPF_ABS, NLMSG_HDRLEN + sizeof(struct cn_msg) +             \
						   offsetof(struct dm_ulog_request, member) + \
						   (index) * sizeof(uint32_t))
#define SKIP_IF_EQUAL(value, equal, other) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, equal, other)

/* For a request that the filter drops, the kernel does not count this socket as a listener. */
static int filter_for_anchor(const struct netlink *netlink)
{
	struct sock_filter steps[] = {
		LOAD_WORD(request_type, 0),
		SKIP_IF_EQUAL(ntohl(ULOG_RESUME), 6, 0),
		LOAD_WORD(uuid, 0),
		SKIP_IF_EQUAL(anchor_word(0), 0, 5),
		LOAD_WORD(uuid, 1),
		SKIP_IF_EQUAL(anchor_word(1), 0, 3),
		LOAD_WORD(uuid, 2),
		SKIP_IF_EQUAL(anchor_word(2), 0, 1),
		BPF_STMT(BPF_RET | BPF_K, MESSAGE_BYTES),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	struct sock_fprog filter = {sizeof(steps) / sizeof(steps[0]), steps};

	if (setsockopt(netlink->descriptor, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)))
		return -errno;
	return 0;
}

/* --- receiving --- */

static bool is_of_anchor(const struct ulog_request *request)
{
	return request->type == ULOG_CTR &&
	       strncmp(request->uuid, NETLINK_ANCHOR_PREFIX, strlen(NETLINK_ANCHOR_PREFIX)) == 0;
}

void netlink_refuse(struct netlink *netlink, const struct ulog_request *request, int error)
{
	struct ulog_reply reply;

	ulog_reply_init(&reply, request);
	reply.error = error;
	netlink_reply(netlink, &reply);
}

static void handle_malformed(struct netlink *netlink, const struct ulog_request *request, int error)
{
	unsigned skipped;

	netlink->counters.malformed++;
	if (error == -EBADMSG) {
		if (log_limit_pass(&netlink->malformed_limit, &skipped))
			log_error("a truncated request from the kernel is ignored (%u more before)",
				  skipped);
		return;
	}
	if (log_limit_pass(&netlink->malformed_limit, &skipped))
		log_error("a malformed request from the kernel is refused: %s (%d) version %u for "
			  "'%s': %s (%u more before)",
			  ulog_type_name(request->type), (int)request->type, request->version,
			  request->uuid, strerror(-error), skipped);
	netlink_refuse(netlink, request, error);
}

/* The request inside a datagram of the connector, or NULL when it is about something else. */
static const void *unwrap(const uint8_t *bytes, size_t size, size_t *request_size)
{
	const struct nlmsghdr *header = (const struct nlmsghdr *)(const void *)bytes;
	const struct cn_msg *message;

	if (size > MESSAGE_BYTES || !mnl_nlmsg_ok(header, (int)size) ||
	    mnl_nlmsg_get_payload_len(header) < sizeof(*message))
		return NULL;
	message = mnl_nlmsg_get_payload(header);
	if (message->id.idx != CN_IDX_DM || message->id.val != CN_VAL_DM_USERSPACE_LOG ||
	    message->len > mnl_nlmsg_get_payload_len(header) - sizeof(*message))
		return NULL;
	*request_size = message->len;
	return message->data;
}

static bool is_from_kernel(const struct sockaddr_nl *sender, socklen_t sender_size)
{
	return sender_size == sizeof(*sender) && sender->nl_family == AF_NETLINK &&
	       sender->nl_pid == 0;
}

static void handle_message(struct netlink *netlink, size_t message_size, bool from_kernel)
{
	struct ulog_request request;
	size_t size;
	const void *bytes = from_kernel ? unwrap(netlink->message, message_size, &size) : NULL;
	int error;

	if (!bytes) {
		netlink->counters.foreign++;
		return;
	}
	error = ulog_request_decode(bytes, size, &request);
	if (error) {
		handle_malformed(netlink, &request, error);
		return;
	}
	if (is_of_anchor(&request)) {
		netlink->settings.anchor(netlink->settings.context, &request);
		return;
	}
	netlink->counters.requests += !request.unanswered;
	netlink->counters.constructors += request.type == ULOG_CTR;
	if (netlink->settings.request)
		netlink->settings.request(netlink->settings.context, &request);
}

static void handle_receive_error(struct netlink *netlink, int error)
{
	unsigned skipped;

	if (error == ENOBUFS) {
		netlink->counters.overruns++;
		netlink->overrun = true;
		return;
	}
	if (log_limit_pass(&netlink->receive_limit, &skipped))
		log_warning("cannot receive the kernel's requests: %s (%u more before)",
			    strerror(error), skipped);
}

/* The size of what came, in full even when it did not fit, or negative errno. */
static ssize_t receive(struct netlink *netlink, int flags, bool *from_kernel)
{
	struct sockaddr_nl sender = {0};
	socklen_t sender_size = sizeof(sender);
	ssize_t size = recvfrom(netlink->descriptor, netlink->message, MESSAGE_BYTES,
				flags | MSG_TRUNC, (struct sockaddr *)&sender, &sender_size);

	*from_kernel = size >= 0 && is_from_kernel(&sender, sender_size);
	return size < 0 ? -errno : size;
}

void netlink_drain(struct netlink *netlink)
{
	bool from_kernel;
	ssize_t size;

	while ((size = receive(netlink, MSG_DONTWAIT, &from_kernel)) > 0 || size == -ENOBUFS)
		if (size > 0)
			handle_message(netlink, (size_t)size, from_kernel);
		else
			handle_receive_error(netlink, ENOBUFS);
}

/* --- the thread --- */

/* From an overrun on the kernel drops all that comes, until the buffer is empty: only then it is told of. */
static void tell_overrun(struct netlink *netlink)
{
	turn_take();
	netlink->overrun = false;
	netlink->settings.lost(netlink->settings.context);
	turn_give();
}

static bool serve_one(struct netlink *netlink)
{
	bool from_kernel;
	ssize_t size = receive(netlink, netlink->overrun ? MSG_DONTWAIT : 0, &from_kernel);
	bool stopping;

	if (size == -EINTR)
		return true;
	if (size == -EAGAIN && netlink->overrun) {
		tell_overrun(netlink);
		return true;
	}
	turn_take();
	stopping = netlink->stopping;
	if (size >= 0)
		handle_message(netlink, (size_t)size, from_kernel);
	else
		handle_receive_error(netlink, (int)-size);
	turn_give();
	if (size < 0 && size != -ENOBUFS)
		clock_pause_ms(10); /* it may last */
	return !stopping;
}

static void *serve(void *context)
{
	struct netlink *netlink = context;

	(void)pthread_setname_np(pthread_self(), "clogd-kernel");
	turn_take(); /* for what it may say */
	if (netlink->settings.realtime)
		process_hurry();
	turn_give();
	while (serve_one(netlink))
		;
	return NULL;
}

/* Signals are the loop's. */
static int start_thread(struct netlink *netlink)
{
	sigset_t all, before;
	pthread_attr_t attributes;
	int error = pthread_attr_init(&attributes);

	if (error)
		return -error;
	(void)pthread_attr_setstacksize(&attributes, STACK_BYTES);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	error = pthread_create(&netlink->thread, &attributes, serve, netlink);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	pthread_attr_destroy(&attributes);
	return -error;
}

/* It sleeps in the socket: a message of our own wakes it. */
void netlink_stop(struct netlink *netlink)
{
	struct nlmsghdr nothing = {.nlmsg_len = sizeof(nothing), .nlmsg_type = NLMSG_NOOP};
	struct sockaddr_nl ourselves = {
		.nl_family = AF_NETLINK,
		.nl_pid = mnl_socket_get_portid(netlink->socket),
	};

	turn_take();
	netlink->stopping = true;
	turn_give();
	while (sendto(netlink->descriptor, &nothing, sizeof(nothing), 0,
		      (struct sockaddr *)&ourselves, sizeof(ourselves)) < 0 &&
	       errno != ECONNREFUSED)
		clock_pause_ms(1);
	(void)pthread_join(netlink->thread, NULL);
}

/* --- life --- */

static struct netlink *new_netlink(const struct netlink_settings *settings)
{
	struct netlink *netlink = memory_new(1, sizeof(*netlink));

	netlink->settings = *settings;
	netlink->counters.overruns = settings->overruns;
	return netlink;
}

static int start_listening(struct netlink *netlink)
{
	int error;

	netlink->socket = open_socket();
	if (!netlink->socket)
		return -errno;
	netlink->descriptor = mnl_socket_get_fd(netlink->socket);
	set_buffer(netlink);
	error = netlink->settings.is_for_anchor ? filter_for_anchor(netlink) : 0;
	if (error)
		return error;
	/* Last, when all is ready for what it brings. */
	if (mnl_socket_bind(netlink->socket, 1U << (CN_IDX_DM - 1), MNL_SOCKET_AUTOPID) < 0)
		return -errno;
	return 0;
}

static int end_open(struct netlink *netlink, int error, struct netlink **netlink_out)
{
	if (error)
		netlink_close(netlink);
	else
		*netlink_out = netlink;
	return error;
}

int netlink_open(const struct netlink_settings *settings, struct netlink **netlink_out)
{
	struct netlink *netlink = new_netlink(settings);
	int error = start_listening(netlink);

	if (!error)
		error = start_thread(netlink);
	return end_open(netlink, error, netlink_out);
}

int netlink_open_for_child(const struct netlink_settings *settings, struct netlink **netlink_out)
{
	const struct log_limit never = {.next_ms = UINT64_MAX};
	struct netlink *netlink = new_netlink(settings);

	netlink->malformed_limit = netlink->receive_limit = netlink->send_limit = never;
	return end_open(netlink, start_listening(netlink), netlink_out);
}

int netlink_descriptor(const struct netlink *netlink)
{
	return netlink->descriptor;
}

void netlink_stop_listening(struct netlink *netlink)
{
	int group = CN_IDX_DM;

	(void)mnl_socket_setsockopt(netlink->socket, NETLINK_DROP_MEMBERSHIP, &group,
				    sizeof(group));
}

void netlink_close(struct netlink *netlink)
{
	if (!netlink)
		return;
	if (netlink->socket)
		(void)mnl_socket_close(netlink->socket);
	free(netlink);
}

const struct netlink_counters *netlink_counters(const struct netlink *netlink)
{
	return &netlink->counters;
}

/* --- sending --- */

static size_t wrap_reply(struct netlink *netlink, const struct ulog_reply *reply)
{
	struct nlmsghdr *header = mnl_nlmsg_put_header(netlink->reply);
	struct cn_msg *message = mnl_nlmsg_put_extra_header(header, sizeof(*message));
	int size =
		ulog_reply_encode(reply, message->data, ULOG_REQUEST_BYTES + ULOG_REPLY_DATA_MAX);

	if (size < 0)
		return 0;
	header->nlmsg_type = NLMSG_DONE;
	header->nlmsg_seq = reply->seq;
	header->nlmsg_len += (uint32_t)size;
	message->id.idx = CN_IDX_DM;
	message->id.val = CN_VAL_DM_USERSPACE_LOG;
	message->seq = reply->seq;
	message->len = (uint16_t)size;
	return header->nlmsg_len;
}

static bool try_send(const struct netlink *netlink, size_t size)
{
	for (int i = 0; i < SEND_TRIES; i++)
		if (send(netlink->descriptor, netlink->reply, size, MSG_DONTWAIT) == (ssize_t)size)
			return true;
	return false;
}

/*
 * Whoever has answered a RESUME takes its reconnect for finished, and a repetition that finds no listener loses the request
 * behind it. So this answer is tried until the kernel has repeated the RESUME anyway.
 */
static bool insist_on_send(const struct netlink *netlink, size_t size)
{
	uint64_t until_ms = clock_now_ms() + NETLINK_REPEATED_MS;

	while (!try_send(netlink, size)) {
		if (clock_now_ms() >= until_ms)
			return false;
		clock_pause_ms(10);
	}
	return true;
}

/* The kernel takes a reply in within the call; only its memory can be short. */
void netlink_reply(struct netlink *netlink, const struct ulog_reply *reply)
{
	size_t size = reply->unanswered ? 0 : wrap_reply(netlink, reply);
	unsigned skipped;

	if (reply->unanswered)
		return;
	if (size && (try_send(netlink, size) ||
		     (reply->type == ULOG_RESUME && insist_on_send(netlink, size)))) {
		netlink->counters.replies++;
		return;
	}
	netlink->counters.replies_lost++;
	if (log_limit_pass(&netlink->send_limit, &skipped))
		log_error("a reply to the kernel is lost: %s; it repeats the request in 15 s (%u "
			  "more before)",
			  size ? strerror(errno) : "it does not fit", skipped);
}
