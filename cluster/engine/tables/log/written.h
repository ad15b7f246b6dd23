/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What this node may be writing, or may have written since there was quorum. Each set is the caller's. */
#ifndef CLOGD_CLUSTER_WRITTEN_H
#define CLOGD_CLUSTER_WRITTEN_H

struct locallog;
struct regionset;

/* What its kernel may be writing or copying now. */
struct regionset *written_now(const struct locallog *log);
/* What was copied or let go, and the cluster may not have heard of it. */
struct regionset *written_before(const struct locallog *log);
/* Both, and what missed a leg without a word of the kernel. */
struct regionset *written_ever(const struct locallog *log);

#endif
