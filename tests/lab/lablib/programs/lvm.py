# SPDX-License-Identifier: GPL-2.0-or-later
"""LVM of today on a node: volume groups that nodes share by lvmlockd and dlm or sanlock, or without locks."""
from ..host.channel import Result

# The lab's disks are of a type that LVM has not heard of, and there is no udev.
CONFIGURATION = """devices {
	types = ["ubd", 16]
	use_devicesfile = 0
	obtain_device_list_from_udev = 0
	external_device_info_source = "none"
}
activation {
	udev_sync = 0
	udev_rules = 0
	monitoring = 0
}
"""
SHARED_ON_DISKS = """devices { global_filter = ["a|^/dev/ubd|", "r|.*|"] }
global { use_lvmlockd = 1 }
"""
PREPARE = """set -e
mkdir -p /run/lvm /run/lock/lvm /run/etc-lvm/archive /run/etc-lvm/backup
cat >/run/etc-lvm/lvm.conf <<'END'
{configuration}END
mount --bind /run/etc-lvm /etc/lvm"""
# lvmlockd opens the volume with the leases while the command that has activated it still runs: only udev names it so early.
START_SANLOCK = """set -e
/lib/systemd/systemd-udevd --daemon >/dev/null 2>&1
sed -i -E 's/(udev_sync|udev_rules) = 0/\\1 = 1/' /etc/lvm/lvm.conf
modprobe softdog soft_noboot=1
mkdir -p /run/sanlock /run/wdmd
wdmd
sanlock daemon -w 1
until sanlock client status >/dev/null 2>&1; do sleep 0.05; done"""
START_LVMLOCKD = """lvmlockd {options}
until lvmlockctl -i >/dev/null 2>&1; do sleep 0.05; done"""


class Lvm:
    """The part of a node that knows LVM."""

    def prepare_lvm(self, settings: str = SHARED_ON_DISKS) -> None:
        """Without `settings`, LVM looks at all devices and takes no locks, as after its installation."""
        self.run(PREPARE.format(configuration=CONFIGURATION + settings))

    def start_lvmlockd(self) -> None:
        """dlm runs already (gfs2.py)."""
        self.run(START_LVMLOCKD.format(options="-g dlm"))

    def start_lvmlockd_with_sanlock(self, io_timeout_s: int) -> None:
        """With udev, and a watchdog that only logs. It takes twice the timeout to join a lockspace, and eight times to lose it."""
        self.run(START_SANLOCK)
        self.run(START_LVMLOCKD.format(options=f"-g sanlock --sanlock-timeout {io_timeout_s}"))

    def name_leases_early(self, group: str) -> None:
        """At --lock-start, lvmlockd gives udev one second to name the volume with the leases, which a busy host can exceed.
        So the link is made beforehand, to the device that device-mapper will make next."""
        self.run(f"n=0; while [ -e /sys/block/dm-$n ]; do n=$((n + 1)); done; ln -s ../dm-$n /dev/mapper/{group}-lvmlock")

    def lvm(self, command: str, timeout: float = 60, check: bool = True) -> Result:
        """LVM commands; they are never asked anything."""
        return self.run(f"{{ {command}; }} </dev/null", timeout, check)
