#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""A real Prometheus watches real nodes, with the shipped rules and shorter waits. Each fault raises its alerts and no
others, and all are quiet again after the repair.
"""

import http.client
import json
import os
import re
import signal
import subprocess
import time
from contextlib import contextmanager
from typing import Callable, Iterator

import yaml  # type: ignore[import]

from script import BASE_PORT, PROGRAM, ROOT, SCRATCH, cluster, needs, start, verify
from servers import SLOWER, Server
import servers

needs("prometheus")
DEMO = start(Server([PROGRAM, "demo", "--no-psql", "-v", "--port", BASE_PORT + 10, "--data", "demo"],
                    SCRATCH / "demo.log", BASE_PORT + 10))
STATUS = [str(PROGRAM), "demo", f"--port={DEMO.port}", "status"]
servers.wait_until(lambda: subprocess.run(STATUS).returncode == 0, 60, "the demo takes no commands")
# A node of its own, in a job of its own, has the certificate that is about to expire.
for kind in ["ca"], ["node", "127.0.0.1"]:
    subprocess.run([PROGRAM, "cert", *kind, "--certs", SCRATCH / "certs"], check=True, stdout=subprocess.DEVNULL)
LONE = cluster.start_single("--certs", SCRATCH / "certs")
WAIT = 8  # Seconds, in place of each rule's own wait and window. Rates rely on a wait as long as their window.
PATIENCE = 60 * SLOWER
# These depend on the machine that runs the test, and the lone node has no backup.
IGNORED = {"DiskFilling", "DiskSlow", "MemoryHigh", "NodeStalling", "BackupMissing"}


def quorate(*words: object) -> str:
    return subprocess.check_output([PROGRAM, *map(str, words)], text=True)


def demo(command: str) -> str:
    return quorate("demo", "--port", DEMO.port, "--", *command.split())


def sql(text: str, check: bool = True, port: int = DEMO.port) -> str:
    command = ["psql", "-XAtq", "-h", "127.0.0.1", "-p", str(port), "-U", "postgres", "-c", text]
    return subprocess.run(command, check=check, capture_output=True, text=True).stdout.strip()


def start_prometheus() -> subprocess.Popen[bytes]:
    rules = yaml.safe_load((ROOT / "packaging/prometheus-alerts.yml").read_text())
    for rule in (rule for group in rules["groups"] for rule in group["rules"]):
        if "for" in rule:
            rule["for"] = f"{WAIT}s"
        window = "[30s]" if rule["alert"] == "QuorateNodeRestarting" else f"[{WAIT}s]"
        rule["expr"] = re.sub(r"(seconds.*) > (300|900)$", r"\1 > 20", re.sub(r"\[\d+[mh]]", window, rule["expr"]))
    (SCRATCH / "rules.yml").write_text(yaml.safe_dump(rules))
    jobs = {"demo": [node["http"] for node in json.loads(demo("state"))["nodes"]], "lone": [LONE.http]}
    (SCRATCH / "prometheus.yml").write_text(yaml.safe_dump({
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": ["rules.yml"],
        "scrape_configs": [{"job_name": job, "static_configs": [{"targets": nodes}]} for job, nodes in jobs.items()]}))
    return subprocess.Popen(["prometheus", f"--config.file={SCRATCH}/prometheus.yml", "--log.level=warn",
                             f"--storage.tsdb.path={SCRATCH}/tsdb",
                             f"--web.listen-address=127.0.0.1:{BASE_PORT + 190}"])


def alerts(state: str) -> set[str]:
    connection = http.client.HTTPConnection("127.0.0.1", BASE_PORT + 190)
    try:
        connection.request("GET", "/api/v1/alerts")
        active = json.load(connection.getresponse())["data"]["alerts"]
    except (OSError, ValueError):
        return {"Prometheus does not answer"}
    return {a["labels"]["alertname"].removeprefix("Quorate") for a in active if re.match(state, a["state"])} - IGNORED


def await_silence() -> None:
    end = time.time() + PATIENCE
    while raised := alerts("firing|pending"):
        assert time.time() < end, f"after the repair: {raised}"
        time.sleep(0.5)


@contextmanager
def raises(expected: str, may_follow: str = "") -> Iterator[None]:
    """The body causes a fault. Exactly the expected alerts must fire then, perhaps with some consequences.

    The fault lasts until every alert that was pending beside them has had the time to fire too.
    """
    await_silence()
    yield
    began, wanted, seen = time.time(), set(expected.split()), set[str]()
    end, has_fired = began + PATIENCE + 120, False
    while time.time() < end:
        seen |= alerts("firing")
        assert seen <= wanted | set(may_follow.split()), f"expected {wanted}, and got {seen}"
        if wanted <= seen and not has_fired:
            print(f"after {time.time() - began:.0f} s: {' '.join(sorted(seen))}", flush=True)
            end, has_fired = time.time() + WAIT + 2, True
        time.sleep(0.5)
    assert has_fired, f"expected {wanted}, and got only {seen}"


def wait_until(condition: Callable[[], bool]) -> None:
    end = time.time() + PATIENCE
    while not condition():
        assert time.time() < end
        time.sleep(0.5)


def renew_certificate(days: int) -> None:
    for name in ("node.crt", "node.key"):
        (SCRATCH / "certs" / name).unlink()
    quorate("cert", "node", "--certs", SCRATCH / "certs", "--days", days, "127.0.0.1")
    os.kill(LONE.pid, signal.SIGHUP)


def faults_of_nodes() -> None:
    absent = "NodeDown RangesUnderReplicated"
    for commands, expected, may_follow in [
            (["kill 3"], absent + " NodeNotScraped", ""),
            (["pause 3"], absent + " NodeNotScraped", ""),
            (["isolate 3"], absent + " NodeNotServing", ""),
            (["kill 2", "kill 3"], "ClusterUnavailable NodeNotScraped", "RangesUnderReplicated"),
            # A node stops serving if the leaseholder of its schema lease is at the other end.
            (["cut 1 2"], "LinkDown", "NodeNotServing"),
            (["cut 1 2 one-way"], "LinkDown", "NodeNotServing"),
            (["delay 2 3 300"], "LinkSlow", ""),
            (["clock 2 300"], "ClockDrifting", ""),
            (["clock 2 -2000"], "ClockWrong", absent + " NodeNotServing"),
            (["fill 2"], "DiskFull", ""),
            (["drain 2"], "NodeDrained", "")]:
        with raises(expected, may_follow):
            for command in commands:
                demo(command)
        demo("heal")


def crash_loop() -> None:
    with raises("NodeRestarting", "NodeDown NodeNotScraped RangesUnderReplicated"):
        for _ in range(3):
            time.sleep(4)  # Prometheus must see each life of the node.
            demo("kill 3")
            demo("start 3")


def lost_range() -> None:
    """The cluster serves, but the only replica of one table is down."""
    sql("CREATE TABLESPACE one LOCATION '' WITH (replicas = 1)")
    sql("CREATE TABLE cache (id int PRIMARY KEY) TABLESPACE one")
    place = "SELECT replicas FROM quorate.ranges WHERE range_id = quorate.range_of('cache', 1)"
    wait_until(lambda: "," not in sql(place))
    with raises("RangesUnavailable NodeDown NodeNotScraped RangesUnderReplicated"):
        demo("kill " + sql(place).strip("{}"))
    demo("heal")


def faults_of_slots() -> None:
    with raises("SlotBehind"):
        sql("SELECT pg_create_logical_replication_slot('unread', 'pgoutput')")
    sql("SELECT pg_drop_replication_slot('unread')")
    with raises("SlotLost", "SlotBehind"):
        sql("SELECT pg_create_logical_replication_slot('unread', 'pgoutput')")
        sql("ALTER SYSTEM SET max_slot_wal_keep_size = 0")
    sql("ALTER SYSTEM RESET max_slot_wal_keep_size")
    sql("SELECT pg_drop_replication_slot('unread')")


def faults_of_subscriptions() -> None:
    """The lone node is the publisher."""
    for port in DEMO.port, LONE.port:
        sql("CREATE TABLE item (id int PRIMARY KEY)", port=port)
    sql("CREATE PUBLICATION items FOR TABLE item", port=LONE.port)
    sql(f"CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port={LONE.port} dbname=postgres' PUBLICATION items")
    wait_until(lambda: sql("SELECT srsubstate FROM pg_subscription_rel") == "r")
    with raises("SubscriptionFailing JobPaused", "SlotBehind SubscriptionBehind"):
        for port in DEMO.port, LONE.port:
            sql("INSERT INTO item VALUES (1)", port=port)
    sql("DELETE FROM item")
    sql("ALTER SUBSCRIPTION s ENABLE")
    with raises("SubscriptionBehind NodeNotScraped", "SubscriptionFailing JobRetrying"):
        os.kill(LONE.pid, signal.SIGSTOP)
    os.kill(LONE.pid, signal.SIGCONT)
    await_silence()
    sql("DROP SUBSCRIPTION s")


def faults_of_backups() -> None:
    with raises("BackupFailed"):
        sql("BACKUP INTO 's3://no-endpoint/b'", check=False)
    job = sql("BACKUP INTO 'file://b' WITH (continuous, period = '1s')").split("|")[0]
    with raises("JobPaused"):
        sql(f"PAUSE JOB {job}")
    sql(f"RESUME JOB {job}")
    directory = SCRATCH / "demo/backups"
    with raises("JobRetrying ContinuousBackupBehind"):
        directory.rename(SCRATCH / "away")
    (SCRATCH / "away").rename(directory)


def main() -> None:
    prometheus = start_prometheus()
    try:
        # It finds its targets only after some seconds.
        with raises("CertificateExpiring"):
            renew_certificate(5)
        renew_certificate(365)
        faults_of_nodes()
        crash_loop()
        faults_of_slots()
        faults_of_subscriptions()
        faults_of_backups()
        lost_range()
        await_silence()
    finally:
        prometheus.kill()
        prometheus.wait()


main()
verify(DEMO.port, is_last=True)
DEMO.signal(signal.SIGTERM)
assert DEMO.wait() == 0
