#!/usr/bin/env python3
"""systemctl for the machines of deploy_lib.sh, which have no systemd. cases/deployment.sh uses the real one.

It runs the commands of the package's units with the settings in $VSTACK_CONFIG_DIR, and restarts those that fail.
Beside that directory, units/ has for each unit: UNIT.log, UNIT.enabled, and while it runs UNIT.pid and UNIT.ready.
`boot` starts the enabled units, and `kill-all` kills all processes."""

import contextlib
import fcntl
import os
import select
import signal
import socket
import subprocess
import sys
import time

CONFIG = os.environ["VSTACK_CONFIG_DIR"]
UNITS = os.path.join(os.path.dirname(CONFIG), "units")


def path(unit, suffix):
    return os.path.join(UNITS, f"{unit}.{suffix}")


def write(unit, suffix, text=""):
    with open(path(unit, suffix + ".new"), "w") as f:
        f.write(text)
    os.rename(f.name, path(unit, suffix))


def has(unit, suffix):
    return os.path.exists(path(unit, suffix))


def remove(unit, *suffixes):
    for suffix in suffixes:
        if has(unit, suffix):
            os.unlink(path(unit, suffix))


def units_with(suffix):
    return [name[:-len(suffix) - 1] for name in os.listdir(UNITS) if name.endswith("." + suffix)]


def settings(name):
    with open(os.path.join(CONFIG, name)) as f:
        pairs = [line.strip().split("=", 1) for line in f if "=" in line and not line.startswith("#")]
    return {key: value.strip('"') for key, value in pairs}


def command(unit):
    """(arguments, settings)"""
    kind, _, name = unit.partition("@")
    program = os.path.join(os.environ["BUILD"], kind if name else "vstackfs")
    if kind == "vstack-agent":
        return [program, "agent"], {}
    conf = settings(f"{kind[len('vstack-'):]}-{name}.conf" if name else "mount.conf")
    options = f"{conf['OPTIONS']} {conf.get('EXTRA_OPTIONS', '')}".split()
    if name:
        options += os.environ.get("DP_META_OPTIONS" if kind == "vstack-meta" else "DP_NODE_OPTIONS", "").split()
        options += ["--no-such-option"] if unit == os.environ.get("DP_BROKEN_UNIT") else []
        options += ["--existing"] if has(unit, "started") else []
        return [program, "--id", name, "--listen", conf["LISTEN"], "--data", conf["DATA"], *options], conf
    subprocess.run(["mkdir", "-p", conf["MOUNTPOINT"]], stderr=subprocess.DEVNULL)
    return [program, "-f", *options, "--data", conf["DATA"], conf["MOUNTPOINT"]], conf


def run_once(unit, notify, stopping):
    """Returns the exit status."""
    arguments, conf = command(unit)
    child = subprocess.Popen(arguments, close_fds=False, env={**os.environ, **conf, "NOTIFY_SOCKET": "@" + unit})
    ended = os.pidfd_open(child.pid)
    sources = [notify, ended, stopping]
    if unit == "vstack-agent":
        write(unit, "ready")
    while ended not in (ready := select.select(sources, [], [])[0]):
        if stopping in ready:
            child.terminate()
            sources.remove(stopping)
        if notify in ready and b"READY=1" in notify.recv(4096):
            write(unit, "started")
            write(unit, "ready")
    os.close(ended)
    remove(unit, "ready")
    return child.wait()


def supervise(unit):
    """The caller has blocked SIGTERM."""
    stopping, wake = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
    signal.signal(signal.SIGTERM, lambda *_: None)
    signal.set_wakeup_fd(wake)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGTERM])
    notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    notify.bind("\0" + unit)
    while run_once(unit, notify, stopping) != 0:
        write(unit, "failed")
        if select.select([stopping], [], [], 0.5)[0]:
            break


def leader(unit):
    """The pid of the unit's supervisor, or None. All processes of the unit hold a lock on UNIT.running."""
    with open(path(unit, "running"), "a") as f:
        while True:
            try:
                fcntl.flock(f, fcntl.LOCK_SH | fcntl.LOCK_NB)
                return None
            except BlockingIOError:
                with contextlib.suppress(FileNotFoundError), open(path(unit, "pid")) as pid:
                    return int(pid.read())
            time.sleep(0.02)


def start(unit):
    if leader(unit):
        return
    remove(unit, "ready", "failed", "pid")
    with open(path(unit, "running"), "a") as running, open(path(unit, "log"), "a") as log:
        fcntl.flock(running, fcntl.LOCK_EX)
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
        subprocess.Popen([sys.executable, "-S", __file__, "supervise", unit], stdin=subprocess.DEVNULL, stdout=log,
                         stderr=log, pass_fds=[running.fileno()], start_new_session=True, cwd="/",
                         preexec_fn=lambda: write(unit, "pid", str(os.getpid())))


def stop(unit, send=os.kill, number=signal.SIGTERM):
    if pid := leader(unit):
        with contextlib.suppress(ProcessLookupError):
            send(pid, number)
    while leader(unit):
        time.sleep(0.02)


def await_ready(unit):
    deadline = time.monotonic() + int(os.environ["PATIENCE_S"])
    remove(unit, "failed")
    while not has(unit, "ready"):
        if has(unit, "failed") or time.monotonic() > deadline:
            with open(path(unit, "log")) as log:
                sys.exit("".join(log.readlines()[-1:]))
        time.sleep(0.02)


def control(verb, unit, flags):
    with open(path(unit, "lock"), "a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if verb == "is-active":
            sys.exit(0 if leader(unit) else 3)
        if verb == "is-enabled":
            sys.exit(0 if has(unit, "enabled") else 1)
        if verb == "try-restart" and leader(unit):
            verb = "restart"
        if verb == "enable":
            write(unit, "enabled")
        if verb == "disable":
            remove(unit, "enabled")
        if verb in ("stop", "restart") or (verb == "disable" and "--now" in flags):
            stop(unit)
        if verb in ("start", "restart") or (verb == "enable" and "--now" in flags):
            start(unit)
    if verb in ("start", "restart") and "--no-block" not in flags:
        await_ready(unit)


def main(verb, *arguments):
    if verb == "supervise":
        supervise(arguments[0])
    elif verb == "cat":
        print("[Service]")
    elif verb == "show":  # of mount points; cases/deployment.sh has a disk that is not mounted
        print("\n\n".join("LoadState=not-found\nActiveState=inactive" for _ in arguments[1:]))
    elif verb == "boot":
        for unit in units_with("enabled"):
            control("start", unit, ["--no-block"])
    elif verb == "kill-all":
        stop("vstack-agent", os.killpg, signal.SIGKILL)  # first, because it starts units
        for unit in units_with("running"):
            stop(unit, os.killpg, signal.SIGKILL)
    else:
        control(verb, arguments[-1], arguments[:-1])


main(*sys.argv[1:])
