"""Metrics, health, and what is shipped for Prometheus and Grafana, with Debian's Prometheus."""

import json
import os
import re
import shutil
import subprocess
import tempfile
import time
import unittest
import urllib.parse
from unittest import mock

from harness import runner
from harness.cluster import kill, wait_for
from harness.observed import ROOT, Observed, ours_only, promised, read
from harness.ports import free_port

SHIPPED = "packaging/monitoring/"
ALERTS, DASHBOARD = read(SHIPPED + "alerts.yml"), json.loads(read(SHIPPED + "dashboard.json"))
with_prometheus = unittest.skipUnless(shutil.which("prometheus"), "needs Prometheus")

# For each alert: series as they are when all is well, and when it has to fire. A value a minute.
TROUBLES = {
    "FlurmNotHealthy": {"flurm_health_problems": ("0+0", "1+0")},
    "FlurmNoLeader": {"flurm_consensus_is_leader": ("1+0", "0+0")},
    "FlurmNodeDown": {"flurm_nodes_down": ("0+0", "1+0")},
    "FlurmNodesNotResponding": {"flurm_nodes_not_responding": ("4+0", "5+0"), "flurm_nodes_total": ("100+0", "100+0")},
    "FlurmUsersWaiting": {'flurm_users_waiting{cause="prolog"}': ("0+0", "1+0")},
    "FlurmNodesDrained": {'flurm_nodes_in_state{state="drained"}': ("1+0", "1+0"),
                          'flurm_nodes_in_state{state="draining"}': ("0+0", "1+0"),
                          "flurm_nodes_total": ("10+0", "10+0")},
    "FlurmGpuQuarantined": {"flurm_gpus_quarantined": ("0+0", "1+0")},
    "FlurmGpuSuspect": {"flurm_gpus_suspect": ("0+0", "1+0")},
    "FlurmNodeQuarantined": {"flurm_nodes_quarantined": ("0+0", "1+0")},
    "FlurmNodeSuspect": {"flurm_nodes_suspect": ("0+0", "1+0")},
    "FlurmBackupOld": {"flurm_last_backup_time_seconds": ("60+0", "0+0"),
                       "flurm_controller_start_time_seconds": ("-200000+0", "-200000+0")},
    "FlurmGpusIdleInJobs": {'flurm_partition_idle_allocated_gpus{partition="a"}': ("2+0", "3+0"),
                            'flurm_gpus{state="allocated"}': ("8+0", "8+0")},
    "FlurmJobBacklog": {"flurm_jobs_pending": ("10000+0", "10001+0")},
    "FlurmUnreachable":
    {'up{job="flurm",instance="a"}': ("0+0", "0+0"), 'up{job="flurm",instance="b"}': ("1+0", "0+0")},
    "FlurmControllerDown": {'up{job="flurm"}': ("1+0", "0+0")},
    "FlurmLeaderFlapping": {"flurm_consensus_term": ("7+0", "7+1")},
    "FlurmDiskFilling": {"flurm_disk_free_bytes": ("4e9+0", "2e9+0"), "flurm_snapshot_bytes": ("1e9+0", "1e9+0")},
    "FlurmDiskSlow":
    {"flurm_disk_write_seconds_sum": ("0+1", "0+20"), "flurm_disk_write_seconds_count": ("0+100", "0+100")},
    "FlurmJobsFailing": {"flurm_jobs_failed": ("0+10", "0+10"), "flurm_jobs_completed": ("0+50", "0+1")},
    "FlurmAccountingDown": {"flurm_accounting_disconnected": ("0+0", "1+0")},
    "FlurmAccountingLoss": {
        "flurm_accounting_records_refused_total": ("3+0", "3+1"), "flurm_accounting_records_dropped_total":
        ("0+0", "0+0")},
    "FlurmJobCompletionLoss": {"flurm_job_completion_records_lost_total": ("3+0", "3+1")},
    "FlurmSiblingUnreachable": {'flurm_federation_sibling_reachable{sibling="b"}': ("1+0", "0+0")},
    "FlurmDraining": {"flurm_draining": ("0+0", "1+0")}, }


def scraped(alert, name):
    """All controllers report the cluster's metrics, and one problem of the cluster must still give one alert."""
    if alert in ("FlurmUnreachable", "FlurmControllerDown", "FlurmDiskFilling"):
        return [name]
    metric, _, labels = name.rstrip("}").partition("{")
    return [f'{metric}{{job="flurm",instance="ctl{number}",{labels}}}' for number in (1, 2, 3)]


class Shipped(unittest.TestCase):
    def test_what_is_promised(self):
        self.assertEqual(DASHBOARD["title"], "FLURM Cluster")
        panels = {panel["title"]: str(panel["targets"]) for panel in DASHBOARD["panels"]}
        for title, names in promised("panel"):
            self.assertEqual(set(re.findall(r"flurm_\w+", panels[title])), set(names.split()))
        for row in promised("alert"):
            self.assertIn("alert: {} expr: {} for: {} labels: severity: {}".format(*row), " ".join(ALERTS.split()))

    @with_prometheus
    def test_each_alert_fires_when_it_should(self):
        self.assertCountEqual(re.findall(r"alert: (\w+)", ALERTS), TROUBLES)
        rules = os.path.join(ROOT, SHIPPED, "alerts.yml")
        tests = [{
            "interval":
            "1m", "input_series": [{"series": each, "values": values[fires] + "x70"}
                                   for name, values in series.items()
                                   for each in scraped(alert, name)], "promql_expr_test": [{
                                       "expr":
                                       f'count(ALERTS{{alertname="{alert}",alertstate="firing"}})', "eval_time":
                                       "70m", "exp_samples": [{"labels": "{}", "value": 1}] * fires}]}
                 for alert, series in TROUBLES.items() for fires in (0, 1)]
        with tempfile.NamedTemporaryFile("w") as file:
            json.dump({"rule_files": [rules], "tests": tests}, file)
            file.flush()
            for words in (("check", "rules", rules), ("check", "config", os.path.join(ROOT, SHIPPED, "prometheus.yml")),
                          ("test", "rules", file.name)):
                subprocess.run(["promtool", *words], check=True)


@ours_only
class Running(unittest.TestCase):
    def setUp(self):
        self.port = free_port()
        self.enterContext(mock.patch.dict(os.environ, FLURM_METRICS_PORT=str(self.port)))
        # A node that was set down has to stay so when it registers with a new leader.
        extra = "MaxArraySize=20000\nMaxJobCount=30000\nReturnToService=1\n"
        self.c = self.enterContext(Observed(2, extra, controllers=3))

    def comes_to(self, look, wanted):
        try:
            wait_for(lambda: look() == wanted, 40)
        except AssertionError:
            self.assertEqual(look(), wanted)

    def expect(self, numbers, controllers=(1, 2, 3)):
        for each in controllers:
            def shown():
                all = self.c.metrics(controller=each, port=self.port)
                return {name: all.get("flurm_" + name) for name in numbers}
            self.comes_to(shown, numbers)

    def test_numbers_are_the_clusters_and_outlive_its_controllers(self):
        c = self.c
        c.submit("--array=1-3")
        c.submit("--wrap", "false")
        c.run("scancel", c.submit("-H", "--array=1-10") + "_[1-4]")
        counters = {"jobs_total": 14, "jobs_completed": 3, "jobs_failed": 1, 'jobs_ended_total{state="cancelled"}': 4,
                    'job_wait_seconds_count{partition="debug"}': 4, 'job_run_seconds_count{partition="debug"}': 4}
        self.expect({**counters, "jobs_pending": 6, 'jobs_waiting{reason="JobHeldUser"}': 6, "nodes_idle": 2})
        c.run("sdiag", "--reset")
        self.assertEqual(
            sum(
                c.metrics(controller=each).get('flurm_protocol_requests{type="REQUEST_SUBMIT_BATCH_JOB"}', 0)
                for each in (1, 2, 3)), 3)
        types = dict(re.findall(r"# TYPE (\w+) (\w+)", c.ask("/metrics")))
        self.assertLessEqual(dict(promised("metric")).items(), types.items())
        self.assertEqual(set(re.findall(r"`(flurm_\w+)", read("docs/reference/metrics.md"))), set(types))
        self.assertLessEqual({re.sub("_(sum|count)$", "", name) for name in re.findall(r"flurm_\w+", ALERTS)},
                             set(types))
        c.ask("/api/jobs", port=self.port, status=404)

        c.down()
        self.assertEqual(c.tool("health").returncode, 2)
        c.up()
        self.expect(counters)
        c.run("scontrol", "update", "node=n2", "state=drain", "reason=fan")
        c.submit("-n3", "--wrap", "sleep 600")
        self.expect({
            "jobs_running": 1, "nodes_allocated": 1, "nodes_idle": 0, 'cpus{state="allocated"}': 3,
            'cpus{state="idle"}': 1, 'cpus{state="unavailable"}': 4, 'memory_bytes{state="allocated"}': 768 << 20})
        wait_for(lambda: c.tool("health").returncode == 0, 30, "health")
        for name, status in (("ctl1", 1), ("ctl2", 2)):
            kill(c.pid(name))
            wait_for(lambda: c.tool("health").returncode == status, 30, f"status {status}")
        wait_for(lambda: "no leader is elected" in c.tool("health").stdout, 30, "the reason")
        self.assertEqual(c.ask("/health", controller=3, port=self.port, status=503)["status"], "unhealthy")

    def test_runs_that_are_requeued_and_backups_count(self):
        c = self.c
        c.submit(script='#FLURM --retry=1 --stall-timeout=0:02\n[ -n "$SLURM_RESTART_COUNT" ] || sleep 600')
        self.expect({'job_runs_ended_total{outcome="stall"}': 1, 'job_runs_ended_total{outcome="success"}': 1,
                     "job_retries_total": 1, "jobs_stalled": 0, "last_backup_time_seconds": 0})
        c.wait_state(c.submit("-wn2", "--requeue", "--wrap", "sleep 600"), "RUNNING")
        c.run("scontrol", "update", "node=n2", "state=down", "reason=fan")
        self.expect({'job_runs_ended_total{outcome="node"}': 1, 'jobs_ended_total{state="node_fail"}': 0})

        c.flurm_refused("backup", "create", "missing/backup")
        self.assertEqual(c.metrics()["flurm_last_backup_time_seconds"], 0)
        before = int(time.time())
        c.flurm("backup", "create", "backup")
        written = wait_for(lambda: c.metrics()["flurm_last_backup_time_seconds"], 30, "the time of the backup")
        self.assertTrue(before <= written <= time.time())
        c.down()
        c.up()
        self.expect({"last_backup_time_seconds": written, "job_retries_total": 1})

    def start_prometheus(self):
        """With the shipped files; only addresses and times are others. Returns what asks it."""
        c, port = self.c, free_port()
        c.run("tee", "alerts.yml", stdin=re.sub(r"for: \w+", "for: 2s", ALERTS))
        config = re.sub(r"controller(\d):9090", rf"127.0.0.\1:{self.port}", read(SHIPPED + "prometheus.yml"))
        c.run("tee", "prometheus.yml", stdin="global: {evaluation_interval: 1s}\n" + config.replace("15s", "1s"))
        server = subprocess.Popen([
            "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", "--log.level=error",
            f"--web.listen-address=127.0.0.1:{port}"], cwd=c.work)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

        def query(text):
            try:
                return c.ask("/api/v1/query?" + urllib.parse.urlencode({"query": text}), port=port)["data"]["result"]
            except (OSError, AssertionError):
                return []
        return query

    @with_prometheus
    def test_prometheus_sees_trouble(self):
        c, query = self.c, self.start_prometheus()
        watched = {"FlurmNodeDown", "FlurmJobBacklog", "FlurmNoLeader", "FlurmControllerDown"}

        def firing():
            return {each["metric"]["alertname"] for each in query('ALERTS{alertstate="firing"}')} & watched

        c.wait_state(c.submit(), "COMPLETED")
        c.submit("-H", "--array=1-10000")
        for target in (target for panel in DASHBOARD["panels"] for target in panel["targets"]):
            wait_for(lambda: query(target["expr"].replace("$job", "flurm").replace("$__rate_interval", "1m")), 60,
                     target["expr"])
        self.comes_to(firing, set())
        c.submit("-H")
        c.run("scontrol", "update", "node=n2", "state=down", "reason=fan")
        self.comes_to(firing, {"FlurmNodeDown", "FlurmJobBacklog"})
        self.assertEqual(len(query('ALERTS{alertname="FlurmNodeDown",job="flurm"}')), 1)
        kill(c.pid("ctl1"))
        kill(c.pid("ctl2"))
        self.comes_to(firing, watched)


if __name__ == "__main__":
    runner.main()
