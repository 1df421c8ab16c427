"""The programs for arm64 on kernels with pages of 16 and 64 KiB, in an emulated machine.

qemu-user can only pretend such pages, and then maps files wrongly.
"""

import re

import pytest

from framework.commands.tools import PROGRAMS
from framework.deployment.shipped import shell
from framework.members.servers import REPOSITORY

pytestmark = pytest.mark.release

WORK = """
ip link set lo up
serve() {
  etcd --log-level=error &
  until etcdctl endpoint health; do sleep 1; done
}
for size in 4096 20000; do
  serve
  benchmark put --quiet --clients 10 --sequential-keys --key-space-size 500 --total 500 --val-size $size >/dev/null
  etcdctl defrag --command-timeout 1m
  echo "database: $(stat -c %s default.etcd/member/snap/db)"
  kill -9 $!; wait
  serve
  etcdctl get '' --from-key -w fields --command-timeout 1m | grep -a '^"Count"'
  kill -9 $!; wait
  rm -r default.etcd
done
"""
INIT = f"""#!/usr/bin/busybox sh
/usr/bin/busybox --install -s /usr/bin
export PATH=/usr/bin
mount -t proc proc /proc
mount -t devtmpfs dev /dev
grep -m 1 KernelPageSize /proc/self/smaps
{WORK}
poweroff -f
"""
# Debian has no kernel with pages of 64 KiB, as RHEL 8 has. So the smallest one that runs the programs is built.
KERNEL_OPTIONS = """ARM64_64K_PAGES ARM64_VA_BITS_48 PRINTK TTY SERIAL_AMBA_PL011 SERIAL_AMBA_PL011_CONSOLE
BLK_DEV_INITRD BINFMT_ELF BINFMT_SCRIPT DEVTMPFS PROC_FS PROC_PAGE_MONITOR SHMEM TMPFS MULTIUSER FUTEX EPOLL EVENTFD
SIGNALFD TIMERFD POSIX_TIMERS ADVISE_SYSCALLS FILE_LOCKING NET INET UNIX"""
KERNELS = {
    16: """
name=$(apt-cache --config-file apt/apt.conf depends linux-image-arm64-16k | sed -n 's/.*Depends: //p')
apt-get -qq --config-file apt/apt.conf download "$name"
dpkg-deb --extract linux-*.deb linux
mv linux/boot/vmlinuz-* kernel
""",
    64: f"""
apt-get -qq --config-file apt/apt.conf download linux-source-6.12
dpkg-deb --extract linux-*.deb linux
tar --extract --strip-components=1 --directory linux --file linux/usr/src/linux-source-*.tar.xz
(cat linux/kernel/configs/tiny-base.config; printf 'CONFIG_%s=y\\n' {" ".join(KERNEL_OPTIONS.split())}) >linux/chosen
make --silent --directory linux --jobs "$(nproc)" ARCH=arm64 CROSS_COMPILE=aarch64-linux-gnu- \\
  KCONFIG_ALLCONFIG=chosen allnoconfig Image
mv linux/arch/arm64/boot/Image kernel
"""}
MACHINE = f"""
apt-get -qq --config-file apt/apt.conf download busybox-static
dpkg-deb --extract busybox-*.deb root
mkdir root/{{proc,dev}}
install init root
cp {REPOSITORY}/.build-arm64/package/{{etcd,etcdctl,benchmark}} root/usr/bin
(cd root && find . | cpio --create --format=newc) >files
timeout 600 qemu-system-aarch64 -machine virt -cpu neoverse-n1 -smp 2 -m 2G -nographic -nic none -no-reboot \\
  -kernel kernel -initrd files -append 'quiet panic=-1'
"""


@pytest.mark.parametrize("kibibytes", KERNELS)
def test_a_database_is_whole_and_no_larger_than_with_pages_of_4_kib(kibibytes, tmp_path):
    shell(f"{REPOSITORY}/tools/apt-view apt trixie arm64\n{KERNELS[kibibytes]}\nrm -r linux*", cwd=tmp_path)
    (tmp_path / "init").write_text(INIT)
    here = shell(f"PATH={PROGRAMS}:$PATH\n{WORK}", "unshare", "--net", cwd=tmp_path)
    there = shell(MACHINE, cwd=tmp_path)
    assert re.search(f"KernelPageSize: +{kibibytes} kB", there) and there.count('"Count" : 500') == 2, there
    assert '"level":"error"' not in there
    for small, large in zip(*(re.findall(r"database: (\d+)", each) for each in (here, there)), strict=True):
        assert int(large) < 1.03 * int(small)
