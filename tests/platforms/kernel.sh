#!/usr/bin/env bash
# The checks of tests/e2e/cases/debian_kernel.sh on Linux 6.12, the kernel of Debian 13, in QEMU.
. "$(dirname "$0")/qemu_lib.sh"

machine_check_kernel $series
echo "linux$series: passed"
