# SPDX-License-Identifier: GPL-2.0-or-later
"""The parts of the program clogd-fence, and of no other."""
