"""jobcomp/kafka, against librdkafka's mock of a cluster; Debian's Slurm has no such plugin."""

import ctypes
import json
import re
import shutil
import subprocess
import unittest
from pathlib import Path

from harness.cluster import Cluster, main, wait_for

UNKNOWN_TOPIC, TOPIC_AUTHORIZATION_FAILED = 3, 29


def logged(c, text):
    wait_for(lambda: text in c.log("flurmctld"), 30, f"{text} in the log")


class Brokers:
    """One broker of librdkafka's mock, on 127.0.0.1, in this process."""

    def __enter__(self):
        self.library = library = ctypes.CDLL("librdkafka.so.1")
        library.rd_kafka_new.restype = library.rd_kafka_mock_cluster_new.restype = ctypes.c_void_p
        library.rd_kafka_mock_cluster_bootstraps.restype = ctypes.c_char_p
        self.handle = ctypes.c_void_p(library.rd_kafka_new(0, None, None, 0))
        self.cluster = ctypes.c_void_p(library.rd_kafka_mock_cluster_new(self.handle, 1))
        self.address = library.rd_kafka_mock_cluster_bootstraps(self.cluster).decode()
        return self

    def __exit__(self, *_):
        self.library.rd_kafka_mock_cluster_destroy(self.cluster)
        self.library.rd_kafka_destroy(self.handle)

    def set(self, state):
        getattr(self.library, "rd_kafka_mock_broker_set_" + state)(self.cluster, 1)

    def refuse(self, topic, error):
        self.library.rd_kafka_mock_topic_set_error(self.cluster, topic.encode(), error)

    def messages(self, topic):
        said = subprocess.run(["kcat", "-C", "-q", "-e", "-b", self.address, "-t", topic, "-o", "beginning"],
                              capture_output=True, text=True, timeout=60)
        return [json.loads(line) for line in said.stdout.splitlines()]

    def documents(self, topic, count):
        """By name, when there are so many; on a busy machine one may have come twice."""

        def read():
            found = {document["job_name"]: document for document in self.messages(topic)}
            return len(found) >= count and found

        return wait_for(read, 60, f"{count} messages")


@unittest.skipUnless(shutil.which("kcat"), "needs kcat")
class Kafka(unittest.TestCase):
    def producing(self, properties, params):
        cluster = Cluster(1, f"JobCompType=jobcomp/kafka\nJobCompParams={params}\nDebugFlags=Elasticsearch\n")
        self.properties = Path(cluster.folder, "rdkafka.conf")
        self.properties.write_text(properties)
        with open(cluster.extra, "a") as file:
            file.write(f"JobCompLoc={self.properties}\n")
        return cluster

    def test_records_wait_for_the_brokers(self):
        with Brokers() as brokers, self.producing(
                f"# ours\n bootstrap.servers = {brokers.address} # the mock\nmessage.timeout.ms=3000\n",
                "topic=ended,send_comment") as c:
            c.submit("-Jfirst", "--comment=why")
            logged(c, "jobcomp.written")
            brokers.set("down")
            for name in ("second", "third"):
                c.wait_state(c.submit("--exclusive", "-J", name), "COMPLETED")
            wait_for(lambda: "topic ended: Local: Message timed out" in c.log("flurmctld").split("jobcomp.written")[-1],
                     30, "a try that fails")
            c.down()
            brokers.set("up")
            c.up()
            documents = brokers.documents("ended", 3)
            self.assertCountEqual(documents, ["first", "second", "third"])
            self.assertEqual([documents["first"][key] for key in ("state", "comment")], ["COMPLETED", "why"])

    def test_starts_have_a_topic_of_their_own(self):
        with Brokers() as brokers, self.producing(f"bootstrap.servers={brokers.address}\n",
                                                  "topic=ended,enable_job_start,topic_job_start=begun") as c:
            c.run("scancel", c.submit("-Jnever", "--hold"))
            c.wait_end(c.submit("-Jshort"))
            c.submit("-Jlong", "--wrap", "sleep 300")
            begun = brokers.documents("begun", 2)
            self.assertCountEqual(begun, ["short", "long"])
            self.assertEqual(begun["long"]["nodes"], "n1")
            ended = brokers.documents("ended", 2)
            self.assertCountEqual(ended, ["never", "short"])
            self.assertEqual(begun["short"]["@start"], ended["short"]["@start"])
            self.assertCountEqual(ended["short"].keys() - begun["short"].keys(), [
                "@end", "elapsed", "derived_ec", "exit_code", "failed_node", "cpu_hours", "pack_job_id",
                "pack_job_offset"])

    def test_a_refused_topic_neither_delays_nor_repeats_the_other(self):
        if ctypes.CDLL("librdkafka.so.1").rd_kafka_version() >> 8 == 0x020800:
            self.skipTest("librdkafka 2.8.0 crashes when its mock gives this error")
        self.check_refusal(TOPIC_AUTHORIZATION_FAILED, "Topic authorization failed")

    def test_an_unknown_topic_neither_delays_nor_repeats_the_other(self):
        self.check_refusal(UNKNOWN_TOPIC, "Unknown topic or partition")

    def check_refusal(self, error, message):
        with Brokers() as brokers, self.producing(f"bootstrap.servers={brokers.address}\nmessage.timeout.ms=5000\n",
                                                  "topic=ended,enable_job_start,topic_job_start=begun") as c:
            brokers.refuse("begun", error)
            for name in "first", "second":
                c.wait_end(c.submit("-J", name))
            brokers.documents("ended", 2)
            logged(c, "topic begun: Broker: " + message)
            brokers.refuse("begun", 0)
            logged(c, "jobcomp.works_again")
            self.assertCountEqual(brokers.documents("begun", 2), ["first", "second"])
            self.assertCountEqual([each["job_name"] for each in brokers.messages("ended")], ["first", "second"])

    def test_wrong_properties_are_told_and_a_record_that_is_too_large_holds_up_none(self):
        with Brokers() as brokers, self.producing("no.such=1\n", "send_script") as c:
            c.wait_end(c.submit("-Jlarge", script="#" * 10000))
            c.wait_end(c.submit("-Jsmall", script="true"))
            logged(c, "No such configuration property")
            self.properties.write_text("acks=all\n")
            logged(c, "missing property bootstrap.servers")
            Path(c.folder, "new").write_text(f"bootstrap.servers={brokers.address}\nmessage.max.bytes=5000\n")
            Path(c.folder, "new").rename(self.properties)
            logged(c, "jobcomp.works_again")
            name = re.search(r"ClusterName=(\S+)", Path(c.conf).read_text())[1]
            self.assertEqual(brokers.documents(name, 1)["small"]["script"], "#!/bin/sh\ntrue\n")
            self.assertRegex(c.log("flurmctld"), r"jobcomp.refused job_id=1 .*too large.* Name=large ")


if __name__ == "__main__":
    main()
