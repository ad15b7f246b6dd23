/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/labels/real/redirect.h"

#include "daemons/clogctl/start/labelled_list.c" /* NOLINT(bugprone-suspicious-include) */
