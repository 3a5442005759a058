#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Nodes that are configured only by the variables of the Kubernetes manifest, each in a network namespace, form a
cluster by themselves, and come back when all restart on new addresses. image.py runs the real image.
"""

import http.server
import json
import os
import shutil
import ssl
import subprocess
import threading
import time
from typing import Callable

import yaml  # type: ignore[import]

from hosts import Hosts
from script import PROGRAM, ROOT, SCRATCH, isolate, needs
from servers import SLOWER

needs("ip", "unshare", "nsenter", "curl")
isolate()
MANIFESTS = yaml.safe_load_all((ROOT / "packaging/container/kubernetes.yaml").read_text())
POD = next(m for m in MANIFESTS if m["kind"] == "StatefulSet")["spec"]["template"]["spec"]["containers"][0]
NAMES = [f"quorate-{i}.quorate-nodes" for i in range(3)]
SECRETS = SCRATCH / "secrets"
HOSTS = Hosts(SCRATCH)
NODES: dict[str, subprocess.Popen[bytes]] = {}


class ApiServer(http.server.BaseHTTPRequestHandler):
    """Kubernetes, as far as it tells the labels of the nodes a, b and c."""

    def do_GET(self) -> None:
        allowed = self.headers["Authorization"] == "Bearer the-token"
        labels = {"topology.kubernetes.io/region": "eu", "topology.kubernetes.io/zone": "eu-" + self.path[-1]}
        fields = {"f:" + label: {} for label in labels}  # type: ignore[var-annotated]
        self.send_response(200 if allowed and self.path.startswith("/api/v1/nodes/") else 403)
        body = json.dumps({"metadata": {"labels": labels, "managedFields": fields}}, indent=2).encode()
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *arguments: object) -> None:
        pass


def prepare() -> None:
    for words in (["ca"], ["node", "127.0.0.1", *NAMES]):
        subprocess.run([PROGRAM, "cert", *words, "--certs", SECRETS], check=True, stdout=subprocess.DEVNULL)
    (SECRETS / "password").write_text("sesame\n")
    (SECRETS / "token").write_text("the-token")
    (SCRATCH / "hba.conf").write_text("hostssl all all all scram-sha-256\n")
    server = http.server.HTTPServer(("127.0.0.1", 0), ApiServer)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(SECRETS / "node.crt", SECRETS / "node.key")
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    for name, machine in zip(NAMES, "abc"):
        variables = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(server.server_port),
                     "NODE_NAME": machine, "SERVICE_ACCOUNT_DIR": str(SECRETS)}
        line = subprocess.check_output(ROOT / "packaging/container/kubernetes_locality", env=os.environ | variables)
        (SCRATCH / f"{name}.toml").write_bytes(line)


def start(name: str, **more: str) -> None:
    # Those that the image sets.
    variables = {"QUORATE_DATA": str(SCRATCH / name), "QUORATE_SQL": "0.0.0.0:26257", "QUORATE_RPC": "0.0.0.0:26357",
                 "QUORATE_HTTP": "0.0.0.0:26287"}
    for variable in POD["env"]:
        value = variable.get("value", "").replace("$(POD_NAME)", name.split(".")[0])
        value = value.replace("/run/quorate/locality.toml", f"{SCRATCH}/{name}.toml")
        variables[variable["name"]] = value.replace("/etc/quorate", str(SCRATCH))
    with open(SCRATCH / f"{name}.log", "a") as log:
        NODES[name] = subprocess.Popen([*HOSTS.on(name), PROGRAM, "start"], env=os.environ | variables | more,
                                       stdout=log, stderr=log)


def kill_all() -> None:
    for node in NODES.values():
        node.kill()
        node.wait()


def passes(name: str, probe: str) -> bool:
    url = f"http://{HOSTS.addresses[name]}:26287{POD[probe]['httpGet']['path']}"
    return subprocess.run(["curl", "-fs", "--noproxy", "*", "-m", "2", url], stdout=subprocess.DEVNULL).returncode == 0


def sql(name: str, text: str) -> str:
    target = f"host={name} port=26257 user=postgres password=sesame sslmode=verify-full sslrootcert={SECRETS}/ca.crt"
    return subprocess.run(["psql", "-XAtq", target, "-c", text], capture_output=True, text=True).stdout.strip()


def soon(what: str, seconds: float, condition: Callable[[], bool]) -> None:
    began = time.time()
    while not condition():
        assert time.time() < began + seconds, f"not within {seconds} s: {what}"
        time.sleep(0.2)
    print(f"after {time.time() - began:.1f} s: {what}", flush=True)


def all_serve(what: str) -> None:
    # Nodes that could not find each other would wait 30 s, or for ever.
    soon(what, 25 * SLOWER, lambda: all(passes(name, "readinessProbe") for name in NAMES))
    query = "SELECT count(*) FILTER (WHERE is_live), count(*), (TABLE t) FROM quorate.nodes"
    soon("each node sees the others", 20 * SLOWER, lambda: all(sql(name, query) == "3|3|7" for name in NAMES))


def move(numbers: list[int], publish: bool = True) -> None:
    kill_all()
    for name, number in zip(NAMES, numbers):
        HOSTS.place(name, number)
    if publish:
        HOSTS.publish(HOSTS.addresses)


def wait_for_replicas() -> None:
    subprocess.run([PROGRAM, "node", "wait", "--rpc", NAMES[0] + ":26357", "--certs", SECRETS, "--timeout",
                    str(30 * SLOWER)], check=True, capture_output=True)


def forms_by_itself() -> None:
    move([1, 2, 3])
    for name in NAMES[:2]:
        start(name)
    log = SCRATCH / f"{NAMES[0]}.log"
    soon("two nodes wait for the third", 30 * SLOWER, lambda: f"no answer from {NAMES[2]}:26357, " in log.read_text())
    assert passes(NAMES[0], "livenessProbe") and not passes(NAMES[0], "readinessProbe")
    start(NAMES[2])
    soon("the cluster forms", 30 * SLOWER, lambda: all(passes(name, "readinessProbe") for name in NAMES))
    sql(NAMES[0], "CREATE TABLE t AS SELECT 7")
    wait_for_replicas()
    zones = sql(NAMES[1], "SELECT string_agg(locality, ' ' ORDER BY address) FROM quorate.nodes")
    assert zones == " ".join(f"region=eu,zone=eu-{zone}" for zone in "abc"), zones


def comes_back() -> None:
    move([11, 12, 13])
    for name in NAMES:
        start(name)
    all_serve("back on new addresses")

    # For a while each name leads to another node, so that every connection is made to the wrong one.
    move([12, 13, 11], publish=False)
    for name in NAMES:
        start(name)
    time.sleep(3)
    HOSTS.publish(HOSTS.addresses)
    all_serve("back on each other's addresses")

    # Now only --join has names. Each node knows the others by numbers that lead nowhere.
    for numbers in ([21, 22, 23], [31, 32, 33]):
        move(numbers)
        for name in NAMES:
            start(name, QUORATE_ADVERTISE=HOSTS.addresses[name])
        all_serve("back, advertising new numbers")
        wait_for_replicas()


def a_wiped_first_node_makes_no_second_cluster() -> None:
    move([31, 32, 33])
    shutil.rmtree(SCRATCH / NAMES[0])
    (SCRATCH / f"{NAMES[0]}.log").unlink()
    start(NAMES[0], QUORATE_SQL_MEMROY="1GB", QUORATE_PORT="tcp://10.0.0.1:26257", QUORATE_SERVICE_HOST="10.0.0.1")
    log = SCRATCH / f"{NAMES[0]}.log"
    soon("a wiped node waits", 30 * SLOWER, lambda: "may hold this cluster's data" in log.read_text())
    text = log.read_text()
    assert "QUORATE_SQL_MEMROY is ignored; did you mean QUORATE_SQL_MEMORY?" in text, text
    assert "QUORATE_PORT" not in text and "QUORATE_SERVICE" not in text, text
    health = subprocess.check_output(["curl", "-s", "--noproxy", "*", f"{HOSTS.addresses[NAMES[0]]}:26287/health"])
    assert b"has not joined a cluster" in health, health
    for name in NAMES[1:]:
        start(name)
    soon("it has joined", 30 * SLOWER, lambda: sql(NAMES[0], "TABLE t") == "7")


def wrong_variables_are_refused() -> None:
    for variable, value, error in [("QUORATE_SQL_MEMORY", "much", "--sql-memory"), ("QUORATE_JOIN", "a", "HOST:PORT"),
                                   ("QUORATE_SINGLE", "false", "either --single or --join")]:
        done = subprocess.run([PROGRAM, "start", "--data", SCRATCH / "unused"], env=os.environ | {variable: value},
                              capture_output=True, text=True, timeout=30 * SLOWER)
        assert done.returncode != 0 and error in done.stderr, done.stderr


prepare()
wrong_variables_are_refused()
forms_by_itself()
comes_back()
a_wiped_first_node_makes_no_second_cluster()
kill_all()
