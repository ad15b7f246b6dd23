# SPDX-License-Identifier: GPL-2.0-or-later
"""clogd and clogctl of released versions. They are built once a machine, from the sources that tests/released/source gives."""
import glob
import os
import shutil

from ..host.cache import RELEASE, made_once, run_tool

SOURCE = os.path.join(os.path.dirname(__file__), "../../../released/source")
PROGRAMS = ("clogd", "clogctl")
TODAY = "today"     # a version is this, or the commit of a release
RELEASES = run_tool([SOURCE, "--list"]).split()
# A release that cannot run beside today's programs, and whose mirrors must still open. Their log is on one leg.
BEFORE_1_0 = "91722f63"


def released(release: str) -> str:
    """The directory of its programs; makes it where it is missing, in a minute."""
    return made_once(f"clogd-{release}-{RELEASE}", lambda path: _make(release, path))


def released_package(release: str) -> str:
    """The path of its Debian package; makes it where it is missing, in two minutes."""
    def make(path: str) -> None:
        part = path + ".part"
        shutil.rmtree(part, ignore_errors=True)
        run_tool([SOURCE, release, part])
        run_tool(["sh", "-c", "./autogen.sh && ./configure && DEB_BUILD_OPTIONS='nocheck noopt' make deb"], part)
        [package] = glob.glob(f"{part}/packages/deb/clogd_*.deb")
        os.rename(package, path)
        shutil.rmtree(part)

    return made_once(f"clogd_{release}-{RELEASE}.deb", make)


def _make(release: str, path: str) -> None:
    part = path + ".part"
    shutil.rmtree(part, ignore_errors=True)
    run_tool([SOURCE, release, part])
    # Compiling takes longer than the scenarios do, so it is optimized less.
    run_tool(["sh", "-c", "./autogen.sh && ./configure --disable-dependency-tracking CFLAGS='-Og -g1'"], part)
    run_tool(["make", f"-j{os.cpu_count()}", *PROGRAMS], part)
    os.mkdir(path + ".new")
    for program in PROGRAMS:
        os.rename(os.path.join(part, program), os.path.join(path + ".new", program))
    os.rename(path + ".new", path)
    shutil.rmtree(part)
