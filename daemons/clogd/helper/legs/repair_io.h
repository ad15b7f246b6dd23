/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The I/O of a repair (cluster/state/log/repair.h), directly on the legs of the live table. */
#ifndef CLOGD_DAEMONS_REPAIR_IO_H
#define CLOGD_DAEMONS_REPAIR_IO_H

struct helper_request;

/* HELPER_REPAIR. 0 or a negative errno. */
int repair_io_run(const struct helper_request *request);

#endif
