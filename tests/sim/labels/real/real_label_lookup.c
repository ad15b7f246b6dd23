/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/labels/real/redirect.h"

#include "daemons/shared/labels/label_lookup.c" /* NOLINT(bugprone-suspicious-include) */
