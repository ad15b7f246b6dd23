dnl SPDX-License-Identifier: GPL-2.0-or-later
AC_PREREQ([2.69])
AC_INIT([clogd], [1.1.0])
AC_CONFIG_SRCDIR([common/memory.h])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_HEADERS([config.h])
AC_CONFIG_FILES([Makefile])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects -Wall -Wno-portability])
AM_SILENT_RULES([yes])

dnl Where LVM, units and agents look for the programs, and clogd for its settings.
AC_PREFIX_DEFAULT([/usr])
AS_IF([test "$prefix" = NONE || test "$prefix" = /usr],
	[AS_IF([test "$sysconfdir" = '${prefix}/etc'], [sysconfdir=/etc])])

m4_ifndef([PKG_CHECK_MODULES], [m4_fatal([pkg.m4 is missing: install pkg-config])])

AC_PROG_CC
AM_PROG_AR
AC_PROG_RANLIB
AC_SUBST([ARFLAGS], [cr])
AC_PROG_LN_S
AC_PATH_PROG([VALGRIND], [valgrind])
AC_PATH_PROG([CLANG_TIDY], [clang-tidy])
AC_PATH_PROG([CLANG_FORMAT], [clang-format])
PKG_PROG_PKG_CONFIG

dnl --- dependencies: all that is missing is listed at once, at the end ---
missing=
AC_DEFUN([CLOGD_MISSING], [missing="$missing
  $1 (Debian package $2)"])
dnl CLOGD_PKG(variable, module [>= version], package): one that is too old is missing too, and named with its version.
AC_DEFUN([CLOGD_PKG], [PKG_CHECK_MODULES([$1], [$2], [], [
	found=`$PKG_CONFIG --modversion m4_bpatsubst([$2], [ .*]) 2>/dev/null`
	CLOGD_MISSING([$2], [$3${found:+; here is $found}])])])

if test -z "$PKG_CONFIG"; then
	CLOGD_MISSING([pkg-config], [pkg-config])
fi
dnl quorum_model_initialize() came with Corosync 3.1.0.
CLOGD_PKG([CPG], [libcpg >= 3.1.0], [libcpg-dev, of Corosync])
CLOGD_PKG([CMAP], [libcmap >= 3.1.0], [libcmap-dev, of Corosync])
CLOGD_PKG([QUORUM], [libquorum >= 3.1.0], [libquorum-dev, of Corosync])
CLOGD_PKG([QB], [libqb >= 2.0.5], [libqb-dev])
CLOGD_PKG([URING], [liburing >= 2.0], [liburing-dev])
CLOGD_PKG([MNL], [libmnl], [libmnl-dev])
CLOGD_PKG([DEVMAPPER], [devmapper], [libdevmapper-dev])
CLOGD_PKG([BLKID], [blkid], [libblkid-dev])
CLOGD_PKG([JSONC], [json-c], [libjson-c-dev])
CLOGD_PKG([CMOCKA], [cmocka >= 1.1], [libcmocka-dev])

dnl Debian 12 ships libroaring 0.2 without a pkg-config file.
ROARING_LIBS=
AC_CHECK_HEADER([roaring/roaring.h],
	[AC_CHECK_LIB([roaring], [roaring_bitmap_create_with_capacity],
		[ROARING_LIBS=-lroaring], [CLOGD_MISSING([libroaring], [libroaring-dev])])],
	[CLOGD_MISSING([roaring/roaring.h], [libroaring-dev])])
AC_SUBST([ROARING_LIBS])

AC_CHECK_HEADER([linux/dm-log-userspace.h], [],
	[CLOGD_MISSING([linux/dm-log-userspace.h], [linux-libc-dev])])

dnl --- switches ---
AC_ARG_WITH([systemdsystemunitdir], [AS_HELP_STRING([--with-systemdsystemunitdir=DIR],
	[systemd's units (default PREFIX/lib/systemd/system)])],
	[], [with_systemdsystemunitdir='${prefix}/lib/systemd/system'])
AC_SUBST([systemdsystemunitdir], [$with_systemdsystemunitdir])
AC_ARG_WITH([udevrulesdir], [AS_HELP_STRING([--with-udevrulesdir=DIR],
	[udev's rules (default PREFIX/lib/udev/rules.d)])],
	[], [with_udevrulesdir='${prefix}/lib/udev/rules.d'])
AC_SUBST([udevrulesdir], [$with_udevrulesdir])
AC_ARG_ENABLE([werror], [AS_HELP_STRING([--enable-werror], [make warnings errors])],
	[], [enable_werror=no])
AC_ARG_ENABLE([asan], [AS_HELP_STRING([--enable-asan], [build with the address sanitizer])],
	[], [enable_asan=no])
AC_ARG_ENABLE([ubsan], [AS_HELP_STRING([--enable-ubsan],
	[build with the undefined behaviour sanitizer])], [], [enable_ubsan=no])
AM_CONDITIONAL([ASAN], [test "$enable_asan" = yes])

dnl CLOGD_FLAG(variable, flag): appends the flag when the compiler links with it.
AC_DEFUN([CLOGD_FLAG], [
	AC_MSG_CHECKING([whether $CC takes $2])
	clogd_saved=$CFLAGS
	CFLAGS="$CFLAGS -Werror $2"
	AC_LINK_IFELSE([AC_LANG_SOURCE([[int main(void) { return 0; }]])],
		[AC_MSG_RESULT([yes]); $1="$$1 $2"], [AC_MSG_RESULT([no])])
	CFLAGS=$clogd_saved
])

WARNING_CFLAGS="-Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wpointer-arith -Wformat=2 -Wvla"
AS_IF([test "$enable_werror" = yes], [WARNING_CFLAGS="$WARNING_CFLAGS -Werror"])

SANITIZER_FLAGS=
AS_IF([test "$enable_asan" = yes],
	[SANITIZER_FLAGS="$SANITIZER_FLAGS -fsanitize=address -fno-omit-frame-pointer"])
AS_IF([test "$enable_ubsan" = yes],
	[SANITIZER_FLAGS="$SANITIZER_FLAGS -fsanitize=undefined -fno-sanitize-recover=undefined"])

HARDENING_CPPFLAGS=
HARDENING_CFLAGS=-fPIE
HARDENING_LDFLAGS=
CLOGD_FLAG([HARDENING_CFLAGS], [-fstack-protector-strong])
CLOGD_FLAG([HARDENING_LDFLAGS], [-pie])
CLOGD_FLAG([HARDENING_LDFLAGS], [-Wl,-z,relro])
CLOGD_FLAG([HARDENING_LDFLAGS], [-Wl,-z,now])
dnl Fortified functions need optimisation, and hide calls from the address sanitizer.
AC_COMPILE_IFELSE([AC_LANG_SOURCE([[
#ifndef __OPTIMIZE__
#error not optimised
#endif
int unused;]])], [optimised=yes], [optimised=no])
AS_IF([test "$optimised" = yes && test "$enable_asan" = no],
	[HARDENING_CPPFLAGS="-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2"])

dnl The code relies on its assertions: they stay, also where a distribution builds releases without.
CFLAGS="$CFLAGS -UNDEBUG"

AC_SUBST([WARNING_CFLAGS])
AC_SUBST([SANITIZER_FLAGS])
AC_SUBST([HARDENING_CPPFLAGS])
AC_SUBST([HARDENING_CFLAGS])
AC_SUBST([HARDENING_LDFLAGS])

AS_IF([test -n "$missing"], [AC_MSG_ERROR([missing, install first:$missing])])

AC_OUTPUT
AC_MSG_NOTICE([$PACKAGE_NAME $PACKAGE_VERSION: werror $enable_werror, asan $enable_asan, ubsan $enable_ubsan, optimised $optimised])
