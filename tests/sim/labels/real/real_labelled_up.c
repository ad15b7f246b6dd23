/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/labels/real/redirect.h"

#include "daemons/clogctl/start/labelled_up.c" /* NOLINT(bugprone-suspicious-include) */
