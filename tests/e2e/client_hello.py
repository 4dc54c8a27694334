#!/usr/bin/env python3
"""client_hello.py CLUSTER_FILE COPY COMMAND...: prints the TLS 1.3 ciphers that the command offers, in hex.

COPY becomes a cluster file whose replicas all have the address of a listener on loopback.
"""
import json
import socket
import subprocess
import sys

SESSION_ID_AT = 5 + 4 + 2 + 32  # after the headers of record and handshake, the version and the random bytes

with socket.create_server(('127.0.0.1', 0)) as listener:
    listener.settimeout(120)
    with open(sys.argv[1]) as file:
        cluster = json.load(file)
    for replica in cluster['metas']:
        replica['url'] = f'https://127.0.0.1:{listener.getsockname()[1]}'
    with open(sys.argv[2], 'w') as file:
        json.dump(cluster, file)
    with subprocess.Popen(sys.argv[3:], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as command:
        try:
            with listener.accept()[0] as connection:
                hello = connection.recv(200, socket.MSG_WAITALL)
        finally:
            command.kill()
at = SESSION_ID_AT + 1 + hello[SESSION_ID_AT]
suites = hello[at + 2:at + 2 + int.from_bytes(hello[at:at + 2], 'big')]
print(*(suites[n:n + 2].hex() for n in range(0, len(suites), 2) if suites[n] == 0x13))
