#!/usr/bin/env python3
"""Runs the services of a compose file without Docker: compose.py FOLDER < what `docker-compose config` prints.

Each service is a process here, whose volumes are in FOLDER and whose name leads to an address of its own. One that
is not restarted runs to its end first. One that depends on running ones starts last, and again until it ends well.
Prints the process numbers of the others. It changes the network and
/etc/hosts, so it must run in namespaces of its own.
"""
import os
import subprocess
import sys

import yaml


def source_of(volume, folder):
    """Where a volume is here, and where the service expects it."""
    if isinstance(volume, dict):
        return volume["source"], volume["target"]
    source, target = volume.split(":")[:2]
    return (source if source.startswith("/") else f"{folder}/{source}"), target


def start_order(service):
    if service.get("restart") == "no":
        return 0
    return 2 if any(other["condition"] == "service_started" for other in service.get("depends_on", {}).values()) else 1


def main():
    folder, services = sys.argv[1], yaml.safe_load(sys.stdin)["services"]
    names = {name: f"172.30.0.{i + 2}" for i, name in enumerate(services)}
    with open(f"{folder}/hosts", "w", encoding="ascii") as hosts:
        hosts.write("127.0.0.1 localhost\n" + "".join(f"{a} {name}\n" for name, a in names.items()))
    subprocess.run(["mount", "--bind", f"{folder}/hosts", "/etc/hosts"], check=True)
    for address in names.values():
        subprocess.run(["ip", "address", "replace", f"{address}/24", "dev", "lo"], check=True)
    for name, service in sorted(services.items(), key=lambda item: start_order(item[1])):
        volumes = [source_of(v, folder) for v in service["volumes"]]
        words = service["command"] if isinstance(service["command"], list) else service["command"].split()
        for source, target in volumes:
            if not os.path.exists(source):
                os.mkdir(source)
            words = [source + word[len(target):] if (word + "/").startswith(target + "/") else word for word in words]
        words = [word.replace("$$", "$") for word in words]
        if start_order(service) == 2:
            words = ["sh", "-c", 'until "$@"; do sleep 0.1; done', "sh", *words]
        with open(f"{folder}/{name}.log", "a", encoding="utf-8") as log:
            process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        if start_order(service) == 0:
            assert process.wait() == 0, name
        else:
            print(process.pid)


if __name__ == "__main__":
    main()
