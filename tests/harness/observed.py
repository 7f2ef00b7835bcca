"""A cluster that is asked over HTTP. Every JSON answer is held against the OpenAPI description."""

import http.client
import json
import os
import re
import shutil
import unittest

from harness.accounted import Accounted
from harness.administered import Administered
from harness.cluster import REAL, REAL_CONTROLLER, wait_for
from harness.frames import setting

ROOT = os.path.join(os.path.dirname(os.path.realpath(__file__)), "../..")
TYPES = {"string": (str,), "integer": (int,), "number": (int, float), "boolean": (bool,), "null": (type(None),),
         "array": (list,), "object": (dict,)}
SAME_SITE = {"X-Flurm-Request": "1"}
ours_only = unittest.skipIf(REAL or REAL_CONTROLLER, "slurmctld has no such port")


def read(path):
    with open(os.path.join(ROOT, path)) as file:
        return file.read()


OPENAPI = json.loads(read("src/controller/http_api/page/openapi.json"))


def resolved(part):
    if "$ref" not in part:
        return part
    kind, name = part["$ref"].split("/")[-2:]
    return OPENAPI["components"][kind][name]


def check(value, schema, where):
    """Stricter than JSON Schema: a field that is not described is an error."""
    schema = resolved(schema)
    names = schema["type"] if isinstance(schema["type"], list) else [schema["type"]]
    assert any(type(value) in TYPES[name] for name in names), f"{where}: {value!r} is no {names}"
    assert value in schema.get("enum", [value]), f"{where}: {value!r}"
    if isinstance(value, list):
        for each in value:
            check(each, schema["items"], where + "[]")
    elif isinstance(value, dict):
        assert set(schema.get("required", [])) <= set(value), f"{where}: has only {list(value)}"
        for name, each in value.items():
            described = schema.get("properties", {}).get(name) or schema.get("additionalProperties")
            assert described, f"{where}.{name} is not described"
            check(each, described, f"{where}.{name}")


class Observed(Administered):
    def up(self):
        key = self.folder + "/jwt.key"
        if not os.path.exists(key):
            with open(os.open(key, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as file:
                file.write(os.urandom(32))
            if os.geteuid() == 0:
                shutil.chown(key, getattr(self, "slurm_user", "slurm"))
            with open(self.extra, "a") as file:
                file.write(f"AuthAltTypes=auth/jwt\nAuthAltParameters=jwt_key={key}\n")
        super().up()
        self.port = int(setting(self, "HttpPort", "flurm.conf"))
        wait_for(lambda: "off until" not in self.flurm("versions"), 30, "the newest format")
        return self

    def token(self, user=None):
        return {"Authorization": "Bearer " + self.run("scontrol", "token", user=user).strip().split("=", 1)[1]}

    def open(self, path, headers=None, method="GET", controller=1, port=None, body=None):
        connection = http.client.HTTPConnection(f"127.0.0.{controller}", port or self.port, timeout=60)
        connection.request(method, path, body and json.dumps(body), {"Connection": "close", **(headers or {})})
        return connection.getresponse()

    def ask(self, path, headers=None, method="GET", status=200, **where):
        with self.open(path, headers, method, **where) as answer:
            body = answer.read().decode()
        assert answer.status == status, f"{path}: {answer.status} {body}"
        if not answer.headers["Content-Type"].startswith("application/json"):
            return body
        route = re.sub(r"((?<=/api/jobs/)|(?<=/api/history/))[^/]+", "{job}", path.split("?")[0])
        route = re.sub(r"(?<=/api/nodes/)[^/]+", "{node}", route)
        if responses := OPENAPI["paths"].get(route, {}).get(method.lower(), {}).get("responses"):
            described = resolved(responses.get(str(status), responses["default"]))
            check(json.loads(body), described["content"]["application/json"]["schema"], route)
        return json.loads(body)

    def metrics(self, **where):
        lines = (line.rsplit(" ", 1) for line in self.ask("/metrics", **where).splitlines() if not line.startswith("#"))
        return {name: float(value) for name, value in lines}

    def tool(self, *words, **options):
        """`flurm` as a user runs it, who has only SLURM_CONF."""
        return self.try_run(self.bin + "/flurm", *words, **options)

    def link(self, *options, user=None):
        done = self.tool("web", *options, user=user)
        assert done.returncode == 0, done.stderr
        return re.search(r"link=(\S+)", done.stdout)[1]

    def session(self, user=None, link=None, **where):
        """The headers of a browser that has signed in."""
        with self.open("/api/sign-in", SAME_SITE, "POST", body={"link": link or self.link(user=user)}, **where) as done:
            assert done.status == 200, done.read()
            return {"Cookie": "other=1; " + done.headers["Set-Cookie"].split(";")[0], **SAME_SITE}


class ObservedWithAccounting(Observed, Accounted):
    pass


def events(stream):
    """(name, data) of each event."""
    for line in stream:
        if line.startswith(b"event: "):
            yield line[7:].decode().strip(), json.loads(stream.readline()[6:].decode())


def promised(kind):
    rows = [line.split("\t") for line in read("tests/harness/promised.tsv").splitlines()]
    found = [row[1:] for row in rows if row[0] == kind]
    assert found, kind
    return found
