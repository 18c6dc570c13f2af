"""Tests the files of Examples/monitoring with promtool and Prometheus."""

import json
import math
import re
import time
import urllib.parse
import urllib.request
from pathlib import Path

import pytest
import yaml

import support
from network.deployment import NEEDS, Deployment
from network.hosts import Host

pytestmark = [pytest.mark.network, pytest.mark.needs("promtool")]

FILES = support.REPOSITORY / "Examples/monitoring"
RULES = yaml.safe_load((FILES / "alerts.yml").read_text())["groups"][0]["rules"]

# One sample per minute. The leadership passes from a to b after half an hour.
HEALTHY = {
    'up{job="reeve",instance="a"}': "1x29 0 1x14",
    'reeve_master_leader{instance="a"}': "1x29 stale 0x14",
    'reeve_master_leader{instance="b"}': "0x30 1x14",
    "reeve_master_term": "7x30 8x14",
    "reeve_master_behind": "3x45",
    "reeve_store_full": "0x45",
    "reeve_master_impaired": "0x30 1 0x13",
    "reeve_backup_timestamp_seconds": "-80000x45",
    'reeve_store_bytes{store="etcd",state="used"}': "70x45",
    'reeve_store_bytes{store="etcd",state="free"}': "30x45",
    'reeve_journal_seconds_bucket{le="0.5"}': "0+10x45",
    'reeve_journal_seconds_bucket{le="1"}': "0+10x45",
    'reeve_journal_seconds_bucket{le="+Inf"}': "0+10x45",
    'reeve_task_wait_seconds_bucket{le="14400"}': "0+6x45",
    'reeve_task_wait_seconds_bucket{le="86400"}': "0+10x45",
    'reeve_task_wait_seconds_bucket{le="+Inf"}': "0+10x45",
    'reeve_jobs_rejected_total{reason="denied"}': "0+1x45",
    'reeve_racks{state="away"}': "0x30 1 0x13",
    'reeve_nodes{state="out",instance="a"}': "0x5 1x23 stale",
    'reeve_nodes{state="out",instance="b"}': "_x30 0x15",
    'reeve_attempts_retried_total{reason="node-lost"}': "5x45",
    "reeve_node_disk_free_bytes": "6e9x45",
}
# Each fault replaces one series, and must fire only its own alert.
FAULTS = [
    ("ReeveNoLeader", 'reeve_master_leader{instance="b"}', "0x30 1x9 stale"),
    ("ReeveMasterDown", 'up{job="reeve",instance="a"}', "1x29 0x15"),
    ("ReeveLeaderChanges", "reeve_master_term", "7x30 11x14"),
    ("ReeveStandbyBehind", "reeve_master_behind", "0+100x45"),
    ("ReeveStandbyBehind", "reeve_master_behind", "3x29 stale"),
    ("ReeveMasterImpaired", "reeve_master_impaired", "0x30 1x14"),
    ("ReeveBackupMissing", "reeve_backup_timestamp_seconds", "0x45"),
    ("ReeveBackupOld", "reeve_backup_timestamp_seconds", "-93000x45"),
    ("ReeveStoreFull", "reeve_store_full", "1x45"),
    ("ReeveStoreFilling", 'reeve_store_bytes{store="etcd",state="free"}', "15x45"),
    ("ReeveJournalSlow", 'reeve_journal_seconds_bucket{le="0.5"}', "0+9x45"),
    ("ReeveJobsRejected", 'reeve_jobs_rejected_total{reason="denied"}', "0+2x45"),
    ("ReeveTasksWaitLong", 'reeve_task_wait_seconds_bucket{le="14400"}', "0+4x45"),
    ("ReeveRackAway", 'reeve_racks{state="away"}', "0x30 1x14"),
    ("ReeveNodesOutOfService", 'reeve_nodes{state="out",instance="b"}', "_x30 1x15"),
    ("ReeveNodesLost", 'reeve_attempts_retried_total{reason="node-lost"}', "5x40 6x4"),
    ("ReeveNodeDiskLow", "reeve_node_disk_free_bytes", "5e9x45"),
]


def test_each_fault_fires_its_alert_and_a_fail_over_fires_none():
    def case(changes, *alerts):
        check = {"expr": 'group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))', "eval_time": "45m"}
        check["exp_samples"] = [{"labels": f'{{alertname="{alert}"}}', "value": 1} for alert in alerts]
        series = [{"series": name, "values": values} for name, values in (HEALTHY | changes).items()]
        return {"interval": "1m", "input_series": series, "promql_expr_test": [check]}

    assert {alert for alert, _, _ in FAULTS} == {rule["alert"] for rule in RULES}
    cases = [case({})] + [case({series: values}, alert) for alert, series, values in FAULTS]
    Path("cases.yml").write_text(json.dumps({"rule_files": [str(FILES / "alerts.yml")], "tests": cases}))
    support.output_of("promtool", "test", "rules", "cases.yml")
    support.output_of("promtool", "check", "config", FILES / "prometheus.yml")


def start_prometheus(cluster):
    settings = yaml.safe_load((FILES / "prometheus.yml").read_text())
    settings["global"]["scrape_interval"] = "2s"
    settings["rule_files"] = [str(FILES / name) for name in settings["rule_files"]]
    for job, hosts in zip(settings["scrape_configs"], [cluster.servers, cluster.nodes]):
        job["static_configs"] = [{"targets": [f"{host.ip}:7090" for host in hosts]}]
    Path("prometheus.yml").write_text(json.dumps(settings))
    support.start_daemon("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=samples")
    support.wait_for("Prometheus", lambda: support.run("curl", "-f", "127.0.0.1:9090/-/ready").returncode == 0)


def values(query):
    with urllib.request.urlopen("http://127.0.0.1:9090/api/v1/query?" + urllib.parse.urlencode({"query": query})) as answer:
        numbers = [float(series["value"][1]) for series in json.load(answer)["data"]["result"]]
    return sorted(filter(math.isfinite, numbers))


def expect(query, numbers):
    support.wait_for(lambda: f"{query} to be {numbers}, not {values(query)}", lambda: values(query) == numbers)


@pytest.mark.isolated
@pytest.mark.own_process
@pytest.mark.needs(*NEEDS)
def test_each_query_has_data_from_a_new_leader():
    cluster = Deployment("--metrics=0.0.0.0:7090", servers=3, etcd_members=1)
    cluster.add_nodes([Host("node")])
    start_prometheus(cluster)
    expect("reeve_master_leader", [0, 0, 1])
    expect('count by (store) (reeve_store_bytes{state="used"} > 0)', [3, 3])
    [term] = support.wait_for("the term", lambda: values("max(reeve_master_term)"))
    cluster.leader().power_off()
    expect(f"count(reeve_master_term > {term})", [2])
    expect("reeve_master_leader", [0, 1])
    expect('reeve_nodes{state="up"}', [1])

    panels = json.loads((FILES / "dashboard.json").read_text())["panels"]
    empty = {target["expr"].replace("$__rate_interval", "1m") for panel in panels for target in panel["targets"]}
    empty |= {series for rule in RULES for series in re.findall(r"\b(?:reeve_\w+|up)(?:{.*?})?", rule["expr"])}
    # The task below waits for at least two seconds.
    empty.add("2 <= reeve_task_wait_seconds_sum / reeve_task_wait_seconds_count < 600")

    def have_data():
        cluster.user.try_reeve("submit", "--cpus=999", "--", "true")
        cluster.user.reeve("submit", "--hold", "--sandbox", "--allow-pending", "--retries=1", "--", "false")
        time.sleep(2)
        cluster.user.reeve("release", "last")
        empty.difference_update([query for query in empty if values(query)])
        return not empty

    support.wait_for(lambda: f"data for {empty}", have_data)
    text = support.output_of("curl", "-sSf", "--retry", 20, "--retry-all-errors", f"{cluster.leader().ip}:7090/metrics")
    support.output_of("promtool", "check", "metrics", input=text)

    ended = cluster.nodes[0].try_reeve("master", "--metrics=0.0.0.0:7090")
    assert ended.returncode == 3 and "--metrics" in ended.stderr, ended.stderr
