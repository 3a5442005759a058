#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""The alert rules are valid, name only metrics that a node serves, and each has its entry in the manual. On made-up
series each fires for its own fault and no other does. alerts.py sees them fire on real nodes.
"""

import http.client
import re
import subprocess
from typing import Any

import yaml  # type: ignore[import]

from script import ROOT, SCRATCH, cluster, needs

RULES = ROOT / "packaging/prometheus-alerts.yml"

# A series is a constant, or a start and a step for each minute. These are those of a sound node.
SOUND = {"up": "1", "healthy": "1", "nodes": "3", "nodes_live": "3", 'build_info{release="1"}': "1",
         "uptime_seconds": "0+60", "clock_trusted": "1", "clock_offset_limit_microseconds": "500000",
         "peer_probes_total": "0+120", "log_syncs_total": "0+600", "disk_size_bytes": "100", "disk_free_bytes": "50",
         "memory_bytes": "50", "memory_limit_bytes": "100", "backup_recovery_point_age_seconds": "5",
         'certificate_expiry_timestamp_seconds{certificate="node"}': "9000000",
         'backup_destination_age_seconds{folder="a",continuous="true"}': "5", "backup_failures_total": "0",
         "backup_check_failures_total": "0"}
# What differs on the first node, and on the others.
FAULTS: dict[str, tuple[dict[str, str], dict[str, str]]] = {
    "ClusterUnavailable": ({"healthy": "0"}, {"healthy": "0", "nodes_live": "1", "ranges_without_quorum": "3"}),
    "RangesUnavailable": ({"ranges_without_quorum": "1"}, {}),
    "NodeDown": ({}, {"nodes_live": "2"}),
    "NodeNotScraped": ({"up": "0"}, {}),
    "NodeNotServing": ({"healthy": "0", "nodes_live": "1", "ranges_without_quorum": "3"}, {}),
    "RangesUnderReplicated": ({"ranges_under_replicated": "1"}, {}),
    "NodeRestarting": ({"uptime_seconds": "99999-1"}, {}),
    "NodeDrained": ({"draining": "1"}, {}),
    "MixedReleases": ({'build_info{release="2"}': "1"}, {}),
    "InternalError": ({"defects_total": "0+1"}, {}),
    "CommitLost": ({"txn_commit_lost_total": "0+1"}, {}),
    "LinkDown": ({"peers_silent": "1", "peer_probes_lost_total": "0+60"}, {}),
    "LinkLossy": ({"peers_silent": "0", "peer_probes_lost_total": "0+20"}, {}),
    "LinkSlow": ({"peer_round_trip_microseconds": "600000"}, {}),
    "ClockDrifting": ({"clock_offset_microseconds": "300000"}, {}),
    "ClockWrong": ({"clock_offset_microseconds": "900000", "clock_trusted": "0", "draining": "1"}, {}),
    "DiskFilling": ({"disk_free_bytes": "10"}, {}),
    "DiskFull": ({"store_space": "1"}, {}),
    "DiskSlow": ({"log_slow_syncs_total": "0+60"}, {}),
    "ReplicaDamaged": ({"replicas_damaged": "1"}, {}),
    "NodeStalling": ({"pause_milliseconds_total": "0+20000"}, {}),
    "MemoryHigh": ({"memory_bytes": "95"}, {}),
    "CertificateExpiring": ({'certificate_expiry_timestamp_seconds{certificate="ca"}': "1000000"}, {}),
    "BackupMissing": ({"backup_recovery_point_age_seconds": "0"}, {"backup_recovery_point_age_seconds": "0"}),
    "BackupLate": ({'backup_destination_age_seconds{folder="b",continuous="false"}': "100000"}, {}),
    "ContinuousBackupBehind": ({'backup_destination_age_seconds{folder="b",continuous="true"}': "200"}, {}),
    "BackupFailed": ({"backup_check_failures_total": "0+1"}, {}),
    "JobRetrying": ({'jobs{state="retrying"}': "1"}, {}),
    "JobPaused": ({'jobs{state="paused"}': "1"}, {}),
    "SlotBehind": ({"replication_slot_lag_seconds": "1000"}, {}),
    "SlotLost": ({"replication_slots_lost": "1"}, {}),
    "SubscriptionBehind": ({"subscription_lag_seconds": "400"}, {}),
    "SubscriptionFailing": ({"subscription_errors_total": "0+1"}, {}),
}


def series(job: str, node: str, values: dict[str, str]) -> list[dict[str, str]]:
    out = []
    for name, value in values.items():
        metric, _, labels = name.partition("{")
        full = metric if metric == "up" else "quorate_" + metric
        out.append({"series": f'{full}{{job="{job}",instance="{node}",{labels or "}"}',
                    "values": f"{value if re.search('[+-]', value) else value + '+0'}x4"})
    return out


def test_case(alerts: list[str]) -> dict[str, Any]:
    """Each fault has a cluster of its own, which is a job, and one more cluster is sound."""
    given = series("sound", "1", SOUND)
    for alert in alerts:
        first, others = FAULTS[alert.removeprefix("Quorate")]
        given += series(alert, "1", SOUND | first) + series(alert, "2", SOUND | others)
    expected = [{"labels": f'{{alertname="{alert}",job="{alert}"}}', "value": 1} for alert in alerts]
    return {"interval": "1m", "input_series": given, "promql_expr_test": [
        {"expr": 'group by (alertname, job) (ALERTS{alertstate="firing"})', "eval_time": "4m",
         "exp_samples": expected}]}


def served_metrics(port: str) -> set[str]:
    connection = http.client.HTTPConnection("127.0.0.1", int(port))
    connection.request("GET", "/metrics")
    return set(re.findall(r"^# TYPE (\w+)", connection.getresponse().read().decode(), re.M))


def main() -> None:
    needs("promtool")
    port = str(cluster.start_single().http_port)
    subprocess.run(["promtool", "check", "rules", "--lint-fatal", RULES], check=True)
    groups = yaml.safe_load(RULES.read_text())["groups"]
    rules = [rule for group in groups for rule in group["rules"]]
    named = set(re.findall(r"quorate_\w+", " ".join(rule["expr"] for rule in rules)))
    assert named <= served_metrics(port), named - served_metrics(port)
    entries = re.findall(r"^\| `(Quorate\w+)` \((.*?)\) \| \S", (ROOT / "docs/alerts.md").read_text(), re.M)
    assert entries == [(r["alert"], r["labels"]["severity"] + (", " + r["for"] if "for" in r else "")) for r in rules]

    for rule in rules:
        rule.pop("for", None)
    (SCRATCH / "rules.yml").write_text(yaml.safe_dump({"groups": groups}))
    cases = [test_case([rule["alert"] for rule in rules])]
    (SCRATCH / "cases.yml").write_text(yaml.safe_dump({"rule_files": ["rules.yml"], "tests": cases}))
    subprocess.run(["promtool", "test", "rules", SCRATCH / "cases.yml"], check=True)


main()
