#!/usr/bin/env python3
"""Prints the fields of the report on standard input.

A report is JSON (a field: nodes[].id:string) or the Prometheus format (a field: vstack_x_total{kind,way})."""

import json
import re
import sys

TYPES = {dict: "object", list: "array", str: "string", bool: "boolean", int: "number", float: "number",
         type(None): "null"}


def json_fields(value, name):
    if name:
        yield "%s:%s" % (name, TYPES[type(value)])
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from json_fields(inner, "%s.%s" % (name, key) if name else key)
    elif isinstance(value, list):
        for inner in value:
            yield from json_fields(inner, name + "[]")


def metric_fields(text):
    for line in text.splitlines():
        metric = re.match(r"(\w+)(?:\{(.*)\})? \S+$", line)
        if metric:
            labels = re.findall(r'(\w+)="', metric.group(2) or "")
            yield metric.group(1) + ("{%s}" % ",".join(labels) if labels else "")


text = sys.stdin.read()
try:
    fields = dict.fromkeys(json_fields(json.loads(text), ""))
except ValueError:
    fields = dict.fromkeys(metric_fields(text))
print(*fields)
