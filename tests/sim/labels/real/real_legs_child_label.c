/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/labels/real/redirect.h"

#include "daemons/clogd/helper/stack/legs_child_label.c" /* NOLINT(bugprone-suspicious-include) */
