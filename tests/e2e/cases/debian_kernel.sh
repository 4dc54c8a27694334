#!/usr/bin/env bash
# The main job, a restart and crashes on the kernel of the installed Debian release, as user-mode Linux. That is 6.1 on
# Debian 12, which cannot resend requests.
. "$(dirname "$0")/../machine_lib.sh"

machine_check_kernel "$(linux.uml --version | grep -oE '^[0-9]+\.[0-9]+')"
