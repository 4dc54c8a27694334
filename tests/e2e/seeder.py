#!/usr/bin/python3
"""Seed one file, without DHT, trackers or port mapping, to a client that listens at a known address.

seeder.py FILE TORRENT CLIENT_ADDRESS CLIENT_PORT BYTES_PER_SECOND; it writes TORRENT, and runs until it is killed.
"""
import os
import sys
import time

import libtorrent

SEEDER = '10.57.0.1:6890'
file, torrent, address, port, rate = sys.argv[1:]
files = libtorrent.file_storage()
libtorrent.add_files(files, file)
maker = libtorrent.create_torrent(files, 256 << 10, libtorrent.create_torrent.v1_only)
libtorrent.set_piece_hashes(maker, os.path.dirname(file))
with open(torrent + '.new', 'wb') as out:
    out.write(libtorrent.bencode(maker.generate()))
os.rename(torrent + '.new', torrent)

session = libtorrent.session({
    'listen_interfaces': SEEDER, 'outgoing_interfaces': SEEDER.split(':')[0], 'enable_dht': False, 'enable_lsd': False,
    'enable_upnp': False, 'enable_natpmp': False, 'enable_outgoing_utp': False, 'enable_incoming_utp': False,
    'min_reconnect_time': 1, 'max_failcount': 30})
handle = session.add_torrent({'ti': libtorrent.torrent_info(torrent), 'save_path': os.path.dirname(file)})
handle.set_upload_limit(int(rate))
while True:
    time.sleep(1)
    if handle.status().num_peers == 0:
        handle.connect_peer((address, int(port)))
