# SPDX-License-Identifier: GPL-2.0-or-later
#
# The one Makefile. Each directory lists its files in its own sources.am, with
# paths from the top; programs and libraries are added there.

AM_CPPFLAGS = -I$(top_srcdir) -I$(top_builddir) -D_GNU_SOURCE $(HARDENING_CPPFLAGS) \
	$(CPG_CFLAGS) $(CMAP_CFLAGS) $(QUORUM_CFLAGS) $(QB_CFLAGS) $(URING_CFLAGS) $(MNL_CFLAGS) \
	$(DEVMAPPER_CFLAGS) $(BLKID_CFLAGS) $(JSONC_CFLAGS) $(CMOCKA_CFLAGS)
AM_CFLAGS = -std=gnu11 $(WARNING_CFLAGS) $(HARDENING_CFLAGS) $(SANITIZER_FLAGS)
AM_LDFLAGS = $(HARDENING_LDFLAGS)

sbin_PROGRAMS =
noinst_LIBRARIES =
noinst_PROGRAMS =
EXTRA_PROGRAMS =
check_PROGRAMS =
TESTS =
EXTRA_DIST = autogen.sh .clang-format .clang-tidy .ci .gitignore CHANGELOG.md CONTRIBUTING.md docs scripts \
	tests/.clang-tidy tests/bench
# By name, because the tests put objects into these directories. The tests' sources name the other files.
EXTRA_DIST += $(addprefix module/,Kbuild dkms.conf modules-load.conf main.c unanswered.h target/questions.h target/linux)
CLEANFILES =
FROM_TEMPLATES =
dist_man5_MANS = man/clogd.conf.5
dist_man7_MANS =
dist_man8_MANS = man/clogd.8

include agents/sources.am
include tools/sources.am
include common/sources.am
include cluster/sources.am
include daemons/shared/sources.am
include daemons/clogd/sources.am
include daemons/clogctl/sources.am
include systemd/sources.am
include monitoring/sources.am
include udev/sources.am
include tests/agents/sources.am
include tests/unit/sources.am
include tests/sim/sources.am
include tests/released/sources.am
include tests/manual/sources.am
include tests/scripts/sources.am
include tests/fuzz/sources.am
include tests/model/sources.am
include tests/bench/sources.am
include tests/lab/sources.am

# For programs that set no _LDADD of their own: unit tests, mostly.
LDADD = $(CLUSTER_LIB) $(COMMON_LIB) $(CMOCKA_LIBS) $(ROARING_LIBS)

# Files that name the directories of the installation.
EXTRA_DIST += $(FROM_TEMPLATES:=.in)
CLEANFILES += $(FROM_TEMPLATES)
$(FROM_TEMPLATES): %: %.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && \
		sed -e 's|@sbindir[@]|$(sbindir)|g' -e 's|@libexecdir[@]|$(libexecdir)|g' \
			-e 's|@udevrulesdir[@]|$(udevrulesdir)|g' $< >$@.new && \
		mv $@.new $@

# An administrator's settings are neither overwritten nor removed.
EXTRA_DIST += etc/clogd.conf rpm/clogd.spec
confdir = $(sysconfdir)/clogd
install-data-local:
	$(MKDIR_P) "$(DESTDIR)$(confdir)"
	test -e "$(DESTDIR)$(confdir)/clogd.conf" || \
		$(INSTALL_DATA) $(srcdir)/etc/clogd.conf "$(DESTDIR)$(confdir)/clogd.conf"

uninstall-local:
	! cmp -s $(srcdir)/etc/clogd.conf "$(DESTDIR)$(confdir)/clogd.conf" || \
		rm -f "$(DESTDIR)$(confdir)/clogd.conf"
	test ! -d "$(DESTDIR)$(confdir)" || rmdir "$(DESTDIR)$(confdir)" || true

corosyncwantsdir = $(systemdsystemunitdir)/corosync.service.wants

# LVM and the cluster's agents look for the daemon under this older name.
install-exec-hook:
	@if test -x "$(DESTDIR)$(sbindir)/clogd"; then \
		cd "$(DESTDIR)$(sbindir)" && rm -f cmirrord && $(LN_S) clogd cmirrord; \
	fi

install-data-hook:
	$(MKDIR_P) "$(DESTDIR)$(sbindir)" && cd "$(DESTDIR)$(sbindir)" && rm -f clogd-fence && \
		$(LN_S) "$(pkgdatadir)/clogd-fence" clogd-fence
	cd "$(DESTDIR)$(man8dir)" && rm -f cmirrord.8 && $(LN_S) clogd.8 cmirrord.8
	cd "$(DESTDIR)$(systemdsystemunitdir)" && rm -f lvm2-cmirrord.service && \
		$(LN_S) clogd.service lvm2-cmirrord.service
# Not left to `systemctl enable`: it is to be there after each start of Corosync.
	$(MKDIR_P) "$(DESTDIR)$(corosyncwantsdir)" && cd "$(DESTDIR)$(corosyncwantsdir)" && \
		rm -f clogd-corosync.service && $(LN_S) ../clogd-corosync.service clogd-corosync.service

uninstall-hook:
	rm -f "$(DESTDIR)$(sbindir)/cmirrord" "$(DESTDIR)$(sbindir)/clogd-fence" "$(DESTDIR)$(man8dir)/cmirrord.8" \
		"$(DESTDIR)$(systemdsystemunitdir)/lvm2-cmirrord.service" \
		"$(DESTDIR)$(corosyncwantsdir)/clogd-corosync.service"

# --- checks beside `make check` ---

# These start /proc/self/exe, which is valgrind itself there.
SPAWNING_TESTS = tests/unit/test_launcher tests/unit/test_program

# Suppresses nothing: the tests run clean. Not for builds with a sanitizer.
check-valgrind: $(check_PROGRAMS)
if ASAN
	@echo "check-valgrind: configure without --enable-asan"; exit 1
else
	@test -n "$(VALGRIND)" || { echo "check-valgrind: install valgrind and configure again"; exit 1; }
	@for test in $(filter-out $(SPAWNING_TESTS),$(UNIT_TESTS)); do \
		echo "valgrind $$test"; \
		CLOGD_TEST_QUICK=1 $(VALGRIND) --quiet --leak-check=full --show-leak-kinds=all \
			--errors-for-leak-kinds=all --error-exitcode=99 ./$$test || exit 1; \
	done
endif

# One file a run: the analyzer takes what it saw in one file for another's. `make
# tidy TIDY="cluster/state/wire/wire.c"` looks at some files only, named from the top.
TIDY = $(sort $(filter %.c,$(SOURCES)))
# How far the analyzer follows the paths through one function; this is clang's default.
TIDY_NODES = 225000

tidy:
	@test -n "$(CLANG_TIDY)" || { echo "tidy: install clang-tidy and configure again"; exit 1; }
	printf '%s\n' $(addprefix $(srcdir)/,$(TIDY)) | xargs -P2 -I{} \
		$(CLANG_TIDY) --quiet {} -- -Xclang -analyzer-config -Xclang max-nodes=$(TIDY_NODES) \
		-std=gnu11 $(DEFS) -DCLOGD_PLANTED_BUGS $(tests_unit_test_traces_CPPFLAGS) $(tests_unit_test_config_file_CPPFLAGS) $(WARNING_CFLAGS)

# Style of the files that are in the index; format-check changes nothing.
format format-check:
	cd $(srcdir) && git ls-files -z '*.c' '*.h' | xargs -0 -r $(CLANG_FORMAT) \
		$(if $(filter format,$@),-i,--dry-run --Werror)

# --- packages, in the directory packages ---

PACKAGES = $(abs_builddir)/packages

deb: dist
	rm -rf "$(PACKAGES)/deb" && $(MKDIR_P) "$(PACKAGES)/deb"
	cp $(distdir).tar.gz "$(PACKAGES)/deb/$(PACKAGE)_$(VERSION).orig.tar.gz"
	cd "$(PACKAGES)/deb" && tar -xf $(PACKAGE)_$(VERSION).orig.tar.gz && \
		cp -r "$(abs_top_srcdir)/debian" $(distdir)/ && cd $(distdir) && dpkg-buildpackage -us -uc

# --nodeps: where this is not a distribution of RPMs, what is built with has other names.
rpm: dist
	rm -rf "$(PACKAGES)/rpm" && $(MKDIR_P) "$(PACKAGES)/rpm"
	rpmbuild --nodeps --quiet -bb --define "_topdir $(PACKAGES)/rpm" \
		--define "_sourcedir $(abs_builddir)" --define "clogd_version $(VERSION)" \
		"$(abs_top_srcdir)/rpm/clogd.spec"
	find "$(PACKAGES)/rpm" -name '*.rpm'

.PHONY: check-valgrind tidy format format-check deb rpm
