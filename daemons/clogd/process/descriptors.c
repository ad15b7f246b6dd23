/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/process/descriptors.h"

#include <pthread.h>
#include <unistd.h>

static pthread_rwlock_t lent = PTHREAD_RWLOCK_INITIALIZER;

void descriptors_lend(void)
{
	(void)pthread_rwlock_rdlock(&lent);
}

void descriptors_returned(void)
{
	(void)pthread_rwlock_unlock(&lent);
}

/* Not under the lock: closing may wait for a dead device. */
void descriptors_close(int descriptor)
{
	close(descriptor);
	(void)pthread_rwlock_wrlock(&lent);
	(void)pthread_rwlock_unlock(&lent);
}
