#!/usr/bin/env python3
"""A small, strict object store for tests: S3 on 127.0.0.1, with faults on purpose.

    s3_server.py --id NAME --listen 127.0.0.1:PORT --data DIR [--tls DIR]

With --tls it speaks HTTPS, with the certificate that `vstackfs web-cert DIR 127.0.0.1` makes.

Objects are files in DIR/BUCKET/; DIR/films is made at the start. What is acknowledged survives kill -9. Keys: testkey,
testsecret, region us-east-1. Each request's signature is computed again (AWS Signature Version 4), and so is the SHA-256
that it names. What this server does not know, it refuses: so a request that a real server might ignore is noticed.

    POST /-/faults  {"slow_down": 3, ...}  sets faults; a number counts down, true stays
    GET /-/counts    {"PUT": 12, "GET": 40, "LIST": 1, "DELETE": 1, "sent": bytes, "received": bytes}
    GET /-/reads     the file and the range of each GET of a fragment since the last such request, one per line

Faults: slow_down (503), error (500), lose (a PUT is done and gets no answer), hang (never answers),
hang_list (never answers a listing of 1000 keys, as in a survey), list_delay_ms (of such listings), delay_ms,
no_conditions (501 for If-None-Match), no_bucket, revoked (403 InvalidAccessKeyId), token (keys need
this session token), forbid_put (403 AccessDenied),
full (403 QuotaExceeded), full_for (the same for keys that match this regular expression),
clock_s (its clock is ahead by so much), rot (a bit of each answered payload is wrong),
drop_idle (closes a connection after each answer without saying so), bare (a status without an S3 error, as from a
reverse proxy) with bare_status, expired (400 ExpiredToken), ignore_conditions (as Garage), refuse_put ([status, code,
message]), quota (objects above this size get MinIO's quota error), archived (fragments cannot be read),
storage_class (of all listed objects), keep (DeleteObjects reports this code for each key), forbid_list,
empty_pages (so many empty, truncated pages precede each page of a listing), versioned, lifecycle (its XML),
object_lock (a PUT needs Content-MD5).

It also accepts requests in the form that an HTTP proxy gets, and counts them as "proxied".
"""
import argparse
import base64
import datetime
import email.utils
import hashlib
import hmac
import http.server
import json
import mmap
import os
import re
import signal
import socket
import socketserver
import ssl
import threading
import time
import urllib.parse
from xml.sax.saxutils import escape

KEY, SECRET, REGION = "testkey", "testsecret", "us-east-1"
EMPTY = hashlib.sha256(b"").hexdigest()
NS = 'xmlns="http://s3.amazonaws.com/doc/2006-03-01/"'


class Refused(Exception):
    def __init__(self, status, code, message="as asked"):
        super().__init__(code)
        self.status, self.code, self.message = status, code, message


class Store:
    """Objects as files: a line of JSON with the headers, then the payload."""

    def __init__(self, root):
        self.root, self.lock, self.number = root, threading.Lock(), 0
        os.makedirs(os.path.join(root, "films"), exist_ok=True)
        for bucket in os.listdir(root):
            folder = os.path.join(root, bucket)
            for name in os.listdir(folder) if os.path.isdir(folder) else []:
                if name.startswith("+new"):
                    os.unlink(os.path.join(folder, name))

    def path(self, bucket, key=None):
        folder = os.path.join(self.root, bucket)
        if not os.path.isdir(folder):
            raise Refused(404, "NoSuchBucket")
        return folder if key is None else os.path.join(folder, urllib.parse.quote(key, safe=""))

    def put(self, bucket, key, headers, body, only_new):
        path = self.path(bucket, key)
        with self.lock:
            self.number += 1
            new = os.path.join(self.path(bucket), "+new%d" % self.number)
        with open(new, "wb") as f:
            f.write(json.dumps(headers).encode() + b"\n")
            f.write(body)
        with self.lock:
            if only_new and os.path.exists(path):
                os.unlink(new)
                raise Refused(412, "PreconditionFailed")
            os.rename(new, path)

    def get(self, bucket, key):
        try:
            with open(self.path(bucket, key), "rb") as f:
                headers = json.loads(f.readline())
                # Mapped, so that a request for a small range does not read the whole object.
                return headers, memoryview(mmap.mmap(f.fileno(), 0, prot=mmap.PROT_READ))[f.tell():]
        except FileNotFoundError:
            raise Refused(404, "NoSuchKey") from None

    def delete(self, bucket, key):
        try:
            os.unlink(self.path(bucket, key))
        except FileNotFoundError:
            pass

    def list(self, bucket, prefix, after, most):
        names = sorted(urllib.parse.unquote(n) for n in os.listdir(self.path(bucket)) if not n.startswith("+new"))
        names = [n for n in names if n.startswith(prefix) and n > after]
        found = []
        for n in names[:most]:
            try:
                with open(self.path(bucket, n), "rb") as f:
                    f.readline()
                    found.append((n, os.fstat(f.fileno()).st_size - f.tell()))
            except FileNotFoundError:
                pass  # deleted meanwhile
        return found, len(names) > most


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    wbufsize = 1 << 20

    def log_message(self, *args):
        pass

    def date_time_string(self, timestamp=None):
        return email.utils.formatdate(time.time() + self.server.fault("clock_s", keep=True), usegmt=True)

    # ---- the signature ----

    def check_signature(self, path, query, body):
        m = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=([^/]+)/(\d{8})/([^/]+)/s3/aws4_request, ?"
                         r"SignedHeaders=([a-z0-9;-]+), ?Signature=([0-9a-f]{64})", self.headers.get("Authorization", ""))
        if not m:
            raise Refused(403, "AccessDenied")
        key, day, region, names, signature = m.groups()
        if key != KEY or self.server.fault("revoked", keep=True):
            raise Refused(403, "InvalidAccessKeyId")
        if self.headers.get("X-Amz-Security-Token", "") != (self.server.fault("token", keep=True) or ""):
            raise Refused(403, "InvalidToken")
        if region != REGION:
            raise Refused(400, "AuthorizationHeaderMalformed")
        stamp = self.headers.get("X-Amz-Date", "")
        sent = datetime.datetime.strptime(stamp, "%Y%m%dT%H%M%SZ").replace(tzinfo=datetime.timezone.utc).timestamp()
        if abs(time.time() + self.server.fault("clock_s", keep=True) - sent) > 900:
            raise Refused(403, "RequestTimeTooSkewed")
        names = names.split(";")
        if names != sorted(names) or "host" not in names:
            raise Refused(403, "SignatureDoesNotMatch")
        for name in self.headers:  # all that say something about the request
            if name.lower().startswith("x-amz-") and name.lower() not in names:
                raise Refused(403, "AccessDenied")

        def quote(text):
            return urllib.parse.quote(text, safe="-._~")
        payload = self.headers.get("X-Amz-Content-SHA256")
        canonical = "\n".join([
            self.command, urllib.parse.quote(urllib.parse.unquote(path), safe="/-._~"),
            "&".join(quote(k) + "=" + quote(v) for k, v in sorted(query)),
            *("%s:%s" % (n, re.sub(" +", " ", self.headers.get(n, "").strip())) for n in names), "",
            ";".join(names), payload or ""])
        step = ("AWS4" + SECRET).encode()
        for word in (day, REGION, "s3", "aws4_request"):
            step = hmac.new(step, word.encode(), hashlib.sha256).digest()
        text = "\n".join(["AWS4-HMAC-SHA256", stamp, "%s/%s/s3/aws4_request" % (day, REGION),
                          hashlib.sha256(canonical.encode()).hexdigest()])
        if not hmac.compare_digest(hmac.new(step, text.encode(), hashlib.sha256).hexdigest(), signature):
            raise Refused(403, "SignatureDoesNotMatch")
        if payload != "UNSIGNED-PAYLOAD" and payload != (hashlib.sha256(body).hexdigest() if body else EMPTY):
            raise Refused(400, "XAmzContentSHA256Mismatch")

    # ---- answers ----

    def answer(self, status, body=b"", headers=()):
        if self.command == "PUT" and status < 300 and self.server.fault("lose"):
            self.close_connection = True
            self.connection.shutdown(socket.SHUT_RDWR)
            return
        self.send_response(status)
        for name, value in headers:
            self.send_header(name, value)
        if not any(name == "Content-Length" for name, _ in headers):
            self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)
        self.wfile.flush()
        self.server.count("sent", len(body))
        self.close_connection = self.close_connection or bool(self.server.fault("drop_idle"))

    def refuse(self, status, code, message="as asked"):
        self.answer(status, ('<?xml version="1.0" encoding="UTF-8"?><Error><Code>%s</Code><Message>%s</Message>'
                             '</Error>' % (code, message)).encode(), [("Content-Type", "application/xml")])

    def handle_expect_100(self):
        """A server that refuses says so before the body is sent."""
        if self.command == "PUT" and self.server.faults.get("slow_down"):
            self.server.fault("slow_down")
            self.close_connection = True
            self.refuse(503, "SlowDown")
            return False
        super().handle_expect_100()
        self.wfile.flush()
        return True

    def work(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        path, _, raw = self.path.partition("?")
        if path.startswith("http://"):
            self.server.count("proxied", 1)
            path = urllib.parse.urlsplit(path).path
        if path.startswith("/-/"):
            return self.control(path, body)
        server = self.server
        query = urllib.parse.parse_qsl(raw, keep_blank_values=True)
        is_list, is_delete = "list-type=" in raw, "delete=" in raw
        server.count("LIST" if is_list else "DELETE" if is_delete else self.command, 1)
        server.count("received", len(body))
        is_survey = is_list and "max-keys=1000" in raw
        if server.fault("hang") or (is_survey and server.fault("hang_list")):
            server.ended.wait()
        time.sleep(server.fault("list_delay_ms", keep=True) / 1000 if is_survey else 0)
        time.sleep(server.fault("delay_ms", keep=True) / 1000)
        try:
            if server.fault("slow_down"):
                raise Refused(503, "SlowDown")
            if server.fault("error"):
                raise Refused(500, "InternalError")
            if server.fault("bare"):
                return self.answer(server.fault("bare_status", keep=True), b"page not found\n")
            if server.fault("expired"):
                raise Refused(400, "ExpiredToken")
            self.check_signature(path, query, body)
            bucket, _, key = urllib.parse.unquote(path[1:]).partition("/")
            if server.fault("no_bucket", keep=True):
                raise Refused(404, "NoSuchBucket")
            if is_list:
                return self.list(bucket, dict(query))
            if is_delete:
                return self.delete_many(bucket, body)
            if raw in ("versioning=", "lifecycle="):
                return self.setting(raw)
            if query:
                raise Refused(501, "NotImplemented")
            getattr(self, "on_" + self.command.lower())(bucket, key, body)
        except Refused as e:
            self.refuse(e.status, e.code, e.message)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = work

    def control(self, path, body):
        if path == "/-/faults":
            self.server.faults = json.loads(body)
            return self.answer(200)
        if path == "/-/reads":
            with self.server.lock:
                reads, self.server.reads = self.server.reads, []
            return self.answer(200, "".join(reads).encode())
        return self.answer(200, json.dumps(self.server.counts).encode())

    # ---- requests ----

    def setting(self, name):
        if name == "versioning=":
            status = "<Status>Enabled</Status>" if self.server.fault("versioned", keep=True) else ""
            return self.answer(200, ("<VersioningConfiguration %s>%s</VersioningConfiguration>" % (NS, status)).encode())
        rules = self.server.fault("lifecycle", keep=True)
        if not rules:
            raise Refused(404, "NoSuchLifecycleConfiguration")
        return self.answer(200, ("<LifecycleConfiguration %s>%s</LifecycleConfiguration>" % (NS, rules)).encode())

    def on_put(self, bucket, key, body):
        only_new = self.headers.get("If-None-Match")
        if not key:
            os.makedirs(os.path.join(self.server.store.root, bucket), exist_ok=True)
            return self.answer(200)
        if self.server.fault("forbid_put", keep=True):
            raise Refused(403, "AccessDenied")
        full_for = self.server.fault("full_for", keep=True)
        if self.server.fault("full", keep=True) or (full_for and re.search(full_for, key)):
            raise Refused(403, "QuotaExceeded")
        md5 = self.headers.get("Content-MD5")
        if md5 is None and self.server.fault("object_lock", keep=True):
            raise Refused(400, "InvalidRequest", "Content-MD5 is required for a PUT with Object Lock")
        if md5 not in (None, base64.b64encode(hashlib.md5(body).digest()).decode()):
            raise Refused(400, "BadDigest")
        if self.server.fault("refuse_put", keep=True):
            raise Refused(*self.server.fault("refuse_put", keep=True))
        if 0 < self.server.fault("quota", keep=True) < len(body):
            raise Refused(400, "XMinioAdminBucketQuotaExceeded")
        if self.server.fault("ignore_conditions", keep=True):
            only_new = None
        if only_new is not None and (only_new != "*" or self.server.fault("no_conditions", keep=True)):
            raise Refused(501, "NotImplemented")
        meta = {k.lower(): v for k, v in self.headers.items() if k.lower().startswith("x-amz-meta-")}
        if sum(len(k) + len(v) for k, v in meta.items()) > 2048:
            raise Refused(400, "MetadataTooLarge")
        self.server.store.put(bucket, key, meta, body, only_new is not None)
        return self.answer(200, headers=[("ETag", '"%s"' % hashlib.md5(body).hexdigest())])

    def on_get(self, bucket, key, _):
        if "/chunk/" in key:
            with self.server.lock:
                self.server.reads.append("%s %s\n" % (self.server.store.path(bucket, key), self.headers.get("Range")))
        meta, body = self.server.store.get(bucket, key)
        if "/chunk/" in key and self.server.fault("archived", keep=True):
            raise Refused(403, "InvalidObjectState")
        headers, status, total = list(meta.items()), 200, len(body)
        wanted = self.headers.get("Range")
        if wanted:
            m = re.fullmatch(r"bytes=(\d+)-(\d+)", wanted)
            first, last = int(m[1]), min(int(m[2]), total - 1)
            if first >= total:
                raise Refused(416, "InvalidRange")
            body, status = body[first:last + 1], 206
            headers.append(("Content-Range", "bytes %d-%d/%d" % (first, last, total)))
        if body and self.server.fault("rot"):
            body = bytes([body[0] ^ 1]) + body[1:]
        self.answer(status, body, headers + [("Accept-Ranges", "bytes")])

    def on_head(self, bucket, key, _):
        meta, body = self.server.store.get(bucket, key)
        self.answer(200, b"", [*meta.items(), ("Content-Length", str(len(body)))])

    def on_delete(self, bucket, key, _):
        self.server.store.delete(bucket, key)
        self.answer(204)

    def delete_many(self, bucket, body):
        self.server.store.path(bucket)
        if self.headers.get("Content-MD5") != base64.b64encode(hashlib.md5(body).digest()).decode():
            raise Refused(400, "InvalidDigest")
        keys = re.findall(r"<Object><Key>([^<]+)</Key></Object>", body.decode())
        if not 1 <= len(keys) <= 1000 or not body.startswith(b"<Delete>"):
            raise Refused(400, "MalformedXML")
        code, errors = self.server.fault("keep", keep=True), ""
        for key in keys:
            if code:
                errors += "<Error><Key>%s</Key><Code>%s</Code></Error>" % (key, code)
            else:
                self.server.store.delete(bucket, key)
        self.answer(200, ("<DeleteResult %s>%s</DeleteResult>" % (NS, errors)).encode())

    def list(self, bucket, q):
        known = {"list-type", "max-keys", "prefix", "start-after", "continuation-token"}
        if set(q) - known or q["list-type"] != "2":
            raise Refused(501, "NotImplemented")
        if self.server.fault("forbid_list", keep=True):
            raise Refused(403, "AccessDenied")
        # A token has characters that need escapes in XML and in a query.
        skipped, _, after = q.get("continuation-token", "0 +/&=" + q.get("start-after", "")).partition(" +/&=")
        if int(skipped) < self.server.fault("empty_pages", keep=True):
            found, more, token = [], True, "%d +/&=%s" % (int(skipped) + 1, after)
        else:
            found, more = self.server.store.list(bucket, q.get("prefix", ""), after, min(int(q.get("max-keys", 1000)), 1000))
            token = "0 +/&=" + (found[-1][0] if found else after)
        storage_class = self.server.fault("storage_class", keep=True) or "STANDARD"
        contents = "".join("<Contents><Key>%s</Key><LastModified>2026-01-01T00:00:00.000Z</LastModified><Size>%d</Size>"
                           "<StorageClass>%s</StorageClass></Contents>" % (escape(k), n, storage_class) for k, n in found)
        if more:
            contents += "<NextContinuationToken>%s</NextContinuationToken>" % escape(token)
        self.answer(200, ('<?xml version="1.0" encoding="UTF-8"?><ListBucketResult %s><Name>%s</Name><IsTruncated>%s'
                          "</IsTruncated>%s</ListBucketResult>" % (NS, bucket, str(more).lower(), contents)).encode())


class Server(socketserver.ThreadingMixIn, http.server.HTTPServer):
    daemon_threads = True
    request_queue_size = 256

    def __init__(self, address, data):
        super().__init__(address, Handler)
        self.store, self.faults, self.counts, self.reads = Store(data), {}, {}, []
        self.lock, self.ended = threading.Lock(), threading.Event()

    def fault(self, name, keep=False):
        """The value of a fault, or 0. A number counts down, unless it is kept."""
        with self.lock:
            value = self.faults.get(name, 0)
            if value and value is not True and not keep:
                self.faults[name] = value - 1
            return value

    def count(self, name, n):
        with self.lock:
            self.counts[name] = self.counts.get(name, 0) + n

    def handle_error(self, request, client_address):
        pass  # a client that has gone


def main():
    p = argparse.ArgumentParser()
    for name in ("--id", "--listen", "--data"):
        p.add_argument(name, required=True)
    p.add_argument("--tls")
    a = p.parse_args()
    host, port = a.listen.split(":")
    assert host == "127.0.0.1", "for tests on this machine alone"
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    server = Server((host, int(port)), a.data)
    if a.tls:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(a.tls + "/fullchain.pem", a.tls + "/privkey.pem")
        # Each connection has a thread, which does the handshake when it reads.
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    print("s3_server %s ready on 127.0.0.1:%d" % (a.id, server.server_address[1]), flush=True)
    server.serve_forever()


if __name__ == "__main__":
    main()
