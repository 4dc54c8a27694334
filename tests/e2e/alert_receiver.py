#!/usr/bin/env python3
"""A webhook on 127.0.0.1: alert_receiver.py DIR

It writes its port to DIR/port, and appends each accepted request to DIR/posts as a line of JSON.
While DIR/fail exists it responds with 503, and while DIR/hang exists not at all; it then creates
DIR/fail.seen or DIR/hang.seen.
"""
import http.server
import json
import pathlib
import sys
import threading

FOLDER = pathlib.Path(sys.argv[1])


def has_fault(name):
    if not (FOLDER / name).exists():
        return False
    (FOLDER / (name + ".seen")).touch()
    return True


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *args):
        pass

    def do_POST(self):
        alert = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if has_fault("hang"):
            threading.Event().wait()
        status = 503 if has_fault("fail") else 200
        if status == 200:
            alert.update(path=self.path, types=self.headers.get_all("Content-Type"))
            with open(FOLDER / "posts", "a") as f:
                f.write(json.dumps(alert) + "\n")
        self.send_response(status)
        self.end_headers()


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
(FOLDER / "port").write_text(str(server.server_address[1]))
server.serve_forever()
