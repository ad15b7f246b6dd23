# SPDX-License-Identifier: GPL-2.0-or-later
"""A node sees the mirrors of its guests and of other clusters, and mirrors with similar names. It acts only on what is meant."""
from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, wait_until
from lablib.host.san import wwn
from lablib.labelled import LabelledMirror, image_of, must, refusal
from lablib.legs import SOON, lasting_state, start_daemon, start_daemons_anew
from lablib.node import Node
from lablib.scenario import scenario
from scenarios.labelled import reinstall_all
from scenarios.overwritten import TWO

SIZE_MB = 7
# Two parts of each of two disks.
PARTS = {"a": ("leg0", 1), "b": ("leg1", 1), "c": ("leg0", 9), "d": ("leg1", 9)}


def present(lab: Lab, parts: str, kind: str) -> list[str]:
    """Makes devices of these parts: LUNs, logical volumes, or disks without a WWID, as a guest has them."""
    def create(node: Node) -> None:
        for part in parts:
            disk, offset_mb = PARTS[part]
            uuid = {"lun": f"mpath-3{wwn(part)}", "volume": f"LVM-{'g' * 32}{part * 32}", "plain": ""}[kind]
            if part in node.dm_names():
                node.dm_remove(part)
            node.dm_create(part, f"0 {SIZE_MB * SECTORS_PER_MB} linear {node.device(disk)} {offset_mb * SECTORS_PER_MB}",
                           uuid=uuid)

    lab.each(create)
    return [f"/dev/mapper/{part}" for part in parts]


def create(lab: Lab, name: str, parts: str, kind: str) -> LabelledMirror:
    mirror = LabelledMirror(lab, name, present(lab, parts, kind)).create("--nosync")
    mirror.write(lab[1])
    return mirror


def reinstall(node: Node) -> None:
    node.kill_clogd()
    node.run(f"rm -rf /run/clogd {lasting_state(node)}/*")
    start_daemon(node, lasting_state, SOON)


def assert_left_alone(lab: Lab, reason: str) -> None:
    before = image_of(lab, "leg0")
    for words in (("--boot",), ("--all",)):
        warning = must(lab[1], "up", *words).err
        assert "data is left alone" in warning and reason in warning, warning
    for words in (("up",), ("down",), ("destroy", "--force")):
        assert reason in refusal(lab[1], *words, "data")
    assert not any("data" in node.dm_names() for node in lab.nodes)
    assert image_of(lab, "leg0") == before


def assert_own_namesake_wins(lab: Lab) -> None:
    own = create(lab, "data", "cd", "lun")
    own.down()
    reinstall_all(lab)
    lab.each(lambda node: must(node, "up", "--boot"))
    assert all([log["uuid"] for log in node.clogctl("status", "--json")["logs"]] == [own.uuid] for node in lab.nodes)
    lab.each(own.verify)
    must(lab[2], "destroy", "--force", "data")


@scenario(**TWO, timeout=300)
def host_leaves_the_mirrors_of_its_guests_alone(lab: Lab) -> None:
    """The guests' cluster has the host's name. Their disks are logical volumes of the host, or LUNs that it passes on."""
    start_daemons_anew(lab, lasting_state, SOON)
    guest = create(lab, "data", "ab", "plain")
    guest.down()
    reinstall_all(lab)
    for kind in ("lun", "volume"):
        present(lab, "ab", kind)
        assert_left_alone(lab, "those of a guest")
    assert_own_namesake_wins(lab)
    must(lab[1], "up", "--force", guest.uuid)
    lab.each(guest.verify)
    guest.down()
    reinstall(lab[2])
    must(lab[2], "up", "--boot")
    guest.verify(lab[2])


@scenario(**TWO, timeout=200)
def mirror_on_volumes_starts_at_boot(lab: Lab) -> None:
    """The cluster has made it on logical volumes itself. That shows even after all nodes were reinstalled."""
    start_daemons_anew(lab, lasting_state, SOON)
    mirror = create(lab, "data", "ab", "volume")
    mirror.down()
    reinstall_all(lab)
    lab.each(lambda node: must(node, "up", "--boot"))
    lab.each(mirror.verify)


@scenario(**TWO, timeout=200)
def start_at_boot_does_not_undo_a_stop(lab: Lab) -> None:
    """udev runs `up --boot` at any time. That has chosen the mirror, and gets its lock only after `down`."""
    node, lock = lab[1], "/run/clogd/data-clogd-start.lock"
    start_daemons_anew(lab, lasting_state, SOON)
    create(lab, "data", "ab", "lun")
    holder = node.start(f"exec flock --no-fork {lock} sleep 1000")
    wait_until(lambda: node.run(f"flock --nonblock {lock} true", check=False).status, "the lock is held")
    boot = node.start(f"echo $$ >/run/boot.pid && exec {node.binary('clogctl')} up --boot 2>/run/boot.err")
    wait_until(lambda: lock in node.run("cat /run/boot.err", check=False).out, "it waits for the lock")
    node.run("kill -STOP $(cat /run/boot.pid)")
    holder.kill()
    must(node, "down", "--local", "data")
    node.run("kill -CONT $(cat /run/boot.pid)")
    boot.wait()
    assert "data" not in node.dm_names()


def become_other_cluster(lab: Lab, edit: str) -> None:
    def restart(node: Node) -> None:
        node.kill_clogd()
        node.stop_corosync()
        node.run("rm -rf /run/clogd")
        node.start_corosync(edit=edit)

    lab.each(restart)
    lab.wait_quorate()
    start_daemons_anew(lab, lasting_state, SOON)


@scenario(**TWO, timeout=300,
          variants={"name": {"edit": "s/cluster_name:.*/cluster_name: other/", "reason": "belongs to the cluster"},
                    "nodes": {"edit": r"s/\<name: */name: other-/", "reason": "its labels name other nodes"}},
          only_in_full=("nodes",))
def mirror_of_a_cluster_with_other(lab: Lab, edit: str, reason: str) -> None:
    """It is on the same SAN, and has the name that this cluster wants for a mirror of its own."""
    start_daemons_anew(lab, lasting_state, SOON)
    create(lab, "data", "ab", "lun").down()
    become_other_cluster(lab, edit)
    assert_left_alone(lab, reason)
    assert_own_namesake_wins(lab)
    lab.each(Node.power_off)


@scenario(**TWO, timeout=200)
def command_never_takes_another_mirror(lab: Lab) -> None:
    """The name of a stopped mirror is the end of another one's name and UUID."""
    start_daemons_anew(lab, lasting_state, SOON)
    create(lab, "data", "ab", "lun").down()
    other = create(lab, "app-data", "cd", "lun")
    other.wait_complete()
    for words in (("check", "data"), ("leg", "data", "fail", "1"), ("verify", "data"), ("grow", "data"), ("status", "ata")):
        result = lab[1].clogctl_run(*words)
        lab.note((result.err + result.out).strip())
        assert result.status in (2, 3), result
    assert not other.status(lab[1])["degraded"]


@scenario(**TWO, timeout=400)
def one_of_two_creations_wins(lab: Lab) -> None:
    """Two nodes create a mirror with the same name at once, on different disks."""
    start_daemons_anew(lab, lasting_state, SOON)
    disks = {1: present(lab, "ab", "lun"), 2: present(lab, "cd", "lun")}
    for _ in range(5):
        results = lab.each(lambda node: node.clogctl_run("create", "data", *disks[node.ident], "--without-fencing", "--nosync",
                                                         "--force", timeout=120))
        assert sorted(result.status for result in results) == [0, 1], results
        lab.note("".join(result.err for result in results).strip())
        assert len(lab[1].clogctl("examine", "--json")["mirrors"]) == 1
        must(lab[1], "destroy", "--force", "data")
