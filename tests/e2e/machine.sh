#!/bin/bash
# The first program of the small machine of machine_lib.sh. It makes a root folder of $WORK/root, in which the programs are
# those of the real machine, and runs SCRIPT there.
#
# In the environment: SCRIPT; WORK, the folder of the case; VSTACKFS; MODULES, those of this kernel; PATIENCE_S; PATH.
set -eu
. "${0%/*}/machine_root.sh"

echo "the machine runs"
mount -t proc proc /proc
mount -t tmpfs root /sys # a folder that is always there and not needed before
cd /sys
cp -a "$WORK/root/." .
mount_programs
mount -t devtmpfs dev dev
mkdir -p run/kernel/lib
mkdir "run/kernel/lib/modules"
mount --bind "$MODULES" run/kernel/lib/modules
setsid -w chroot . "$BASH" "$SCRIPT" 2>&1 || echo "exit code $?"
echo o >proc/sysrq-trigger # power off
sleep 60
