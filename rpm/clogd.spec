# SPDX-License-Identifier: GPL-2.0-or-later
# `make rpm` gives the version.
Name:           clogd
Version:        %{?clogd_version}%{!?clogd_version:0}
Release:        1%{?dist}
Summary:        Cluster log server for device-mapper mirrors
License:        GPL-2.0-or-later
Source0:        clogd-%{version}.tar.gz

BuildRequires:  gcc, make, pkgconfig
BuildRequires:  pkgconfig(libcpg) >= 3.1.0, pkgconfig(libcmap) >= 3.1.0, pkgconfig(libquorum) >= 3.1.0
BuildRequires:  pkgconfig(libqb) >= 2.0.5, pkgconfig(liburing) >= 2.0
BuildRequires:  pkgconfig(libmnl), pkgconfig(devmapper), pkgconfig(blkid), pkgconfig(json-c), pkgconfig(cmocka)
BuildRequires:  roaring-devel, kernel-headers
Requires:       corosync >= 3.1.0, device-mapper, kmod
Recommends:     pacemaker
Suggests:       /usr/sbin/sendmail, fence-agents-all, sbd, corosync-qdevice
Provides:       cmirrord
Conflicts:      cmirror

%global enable_comparison systemctl enable clogd-verify.timer && { [ ! -d /run/systemd/system ] || systemctl start clogd-verify.timer; } || :

%description
clogd lets all nodes of a Corosync cluster use the same device-mapper mirror at the
same time. It records which regions of the mirror must be resynced after a crash, and
replaces cmirrord.

%prep
%setup -q

%build
./configure --prefix=/usr --sysconfdir=/etc --libexecdir=/usr/libexec \
	--with-systemdsystemunitdir=/usr/lib/systemd/system CFLAGS="%{optflags}"
make %{?_smp_mflags}

%install
make install DESTDIR=%{buildroot}

%triggerprein -- clogd < 1.0
# A restarted daemon could not join the others, so writes to active mirrors would wait.
if grep -Eqsx 'clogd|cmirrord' /proc/[0-9]*/comm ||
	dmsetup table --target mirror 2>/dev/null | grep -Eq ' mirror (userspace|clogd) '; then
	echo "clogd is not upgraded: a version before 1.0 is in use, and cannot run beside this one." >&2
	echo "Stop the mirrors and clogd on all nodes, then upgrade all nodes." >&2
	exit 1
fi

%post
[ ! -d /run/systemd/system ] || systemctl daemon-reload
# The first installation.
if [ "$1" = 1 ]; then
	%{enable_comparison}
fi
# udev has had no event for the mirrors that are active already.
if [ -d /run/udev ]; then
	udevadm control --reload || :
	/usr/libexec/clogd/live-mirrors 2>/dev/null | xargs -r -d '\n' clogd-disks hide || :
fi

%triggerun -- clogd < 1.1.0
# These versions installed the timer disabled.
%{enable_comparison}

%preun
# A removal, not an upgrade.
if [ "$1" = 0 ]; then
	mirrors=$(/usr/libexec/clogd/live-mirrors --message 2>/dev/null)
	if [ -n "$mirrors" ]; then
		echo "clogd is not removed: active mirrors need it: $mirrors. Remove them first." >&2
		exit 1
	fi
	[ ! -d /run/systemd/system ] || systemctl disable --now clogd.service clogd-corosync.service clogd-mirrors.service \
		clogd-up.service clogd-verify.timer clogd-metrics.timer clogd-command.socket clogd-unfence.service
fi

%postun
[ ! -d /run/systemd/system ] || systemctl daemon-reload
# An upgrade: live mirrors do not notice the restart.
if [ "$1" != 0 ] && [ -d /run/systemd/system ] && /usr/libexec/clogd/may-restart; then
	systemctl try-restart clogd.service
fi

%files
%license COPYING
%doc README.md CHANGELOG.md docs/*.md docs/*.svg
%config(noreplace) /etc/clogd/clogd.conf
%dir /etc/clogd
/usr/sbin/clogd
/usr/sbin/clogd-disks
/usr/sbin/clogd-fence
/usr/sbin/clogctl
/usr/sbin/cmirrord
/usr/lib/systemd/system/*.service
/usr/lib/systemd/system/*.socket
/usr/lib/systemd/system/*.timer
/usr/lib/systemd/system/corosync.service.wants
/usr/lib/udev/rules.d/*.rules
/usr/lib/dracut/dracut.conf.d/50-clogd.conf
%exclude /usr/share/initramfs-tools
/usr/libexec/clogd
/usr/lib/ocf/lib/clogd
/usr/lib/ocf/resource.d/clogd
/usr/share/clogd
/usr/share/bash-completion/completions/clogctl
/usr/share/man/man*/*
