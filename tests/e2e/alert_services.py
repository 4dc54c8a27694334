#!/usr/bin/env python3
"""Strict stand-ins for notification services on 127.0.0.1: alert_services.py DIR

It writes its port to DIR/port, and appends the text that a user would see to DIR/SERVICE.
"""
import html
import http.server
import json
import pathlib
import re
import sys

FOLDER = pathlib.Path(sys.argv[1])


def discord(headers, body):
    alert = json.loads(body)
    assert headers["User-Agent"] and 0 < len(alert["content"]) <= 2000
    assert alert["allowed_mentions"] == {"parse": []}
    assert not re.search(r"[\\*_~`|<\[@]", re.sub(r"\\\W|\\_", "", alert["content"])), "markup"
    return re.sub(r"\\(.)", r"\1", alert["content"])


def slack(headers, body):
    alert = json.loads(body)
    assert alert["mrkdwn"] is False and not re.search("[<>]|&(?!amp;|lt;|gt;)", alert["text"])
    return html.unescape(alert["text"])


def gotify(headers, body):
    alert = json.loads(body)
    assert type(alert["priority"]) is int and alert["title"]
    return alert["message"]


def home_assistant(headers, body):
    return json.loads(body)["text"]


def ntfy(headers, body):
    assert len(body) <= 4096 and headers["X-Title"] and 1 <= int(headers["X-Priority"]) <= 5
    return body.decode()


SERVICES = {
    "/api/webhooks/1/hunter2": discord,
    "/services/T0/B0/hunter2": slack,
    "/message?token=hunter2": gotify,
    "/api/webhook/hunter2": home_assistant,
    "/hunter2": ntfy,
}


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *args):
        pass

    def reply(self, status, text=""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def accept(self, name, text):
        with open(FOLDER / name, "a") as f:
            f.write(text + "\n")
        self.reply(200)

    def do_GET(self):
        if self.path == "/ping/hunter2":
            self.accept("heartbeat", "beat")
        elif self.path == "/ping/deleted":
            self.reply(200, "OK (not found)")
        else:
            self.reply(404, "no such check")

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        service = SERVICES.get(self.path)
        if service is None:
            self.reply(404, json.dumps({"message": "Unknown Webhook " + self.path}))
            return
        try:
            assert service is ntfy or self.headers["Content-Type"] == "application/json"
            self.accept(service.__name__, service(self.headers, body))
        except (AssertionError, KeyError, TypeError, ValueError) as e:
            self.reply(400, repr(e))


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
(FOLDER / "port").write_text(str(server.server_address[1]))
server.serve_forever()
