"""acct_gather_energy/ipmi, with a mock of the calls of FreeIPMI that reach the BMC."""

import os
import signal
import unittest

from harness.cluster import wait_for
from harness.devices import Driver, GpuSite
from harness.slurm_site import main


class Ipmi(unittest.TestCase):
    def setUp(self):
        self.bmc = self.enterContext(Driver("ipmi"))
        for sensor, watts in ((1, 35), (2, 200), (3, 40), (101, 500), (102, 600)):
            self.bmc.set("watts", sensor, watts)
        self.site = self.enterContext(GpuSite("", gpus=0, extra=(
            "JobAcctGatherType=jobacct_gather/linux\nAcctGatherEnergyType=acct_gather_energy/ipmi\n"
            "AcctGatherNodeFreq=1")))

    def configure(self, *lines):
        self.site.write("acct_gather.conf", "\n".join(lines) + "\n")
        os.kill(self.site.pid("n1"), signal.SIGHUP)

    def wait_watts(self, watts):
        wait_for(lambda: self.site.node("n1")["CurrentWatts"] == watts, 25, watts + " W")

    def test_sensors(self):
        self.wait_watts("200")
        for sensors, watts in (("Socket0=2;Node=2,3", "240"), ("Node=DCMI", "500"), ("Node=DCMI_ENHANCED,3", "640")):
            self.configure("EnergyIPMIPowerSensors=" + sensors)
            self.wait_watts(watts)
        self.configure("EnergyIPMIPowerSensors=Node=1")
        wait_for(lambda: "sensor 1 has no reading in watts" in self.site.log("n1"), 60, "the warning")
        self.site.write("acct_gather.conf", "EnergyIPMIPowerSensors=Socket0=2\n")
        checked = self.site.try_run("flurm", "config", "check", self.site.conf)
        self.assertIn("the label Node is required", checked.stdout + checked.stderr)

    def test_energy_of_a_step(self):
        self.configure("EnergyIPMIFrequency=1", "EnergyIPMIPowerSensors=Node=3")
        self.wait_watts("40")
        step = self.site.start_step()[0] + ".0"
        wait_for(lambda: int(self.site.usage(step)["energy"]) >= 40, 25, "the next reading")
        self.assertEqual(self.site.usage(step, "TRESUsageOutTot")["energy"], "40")

    def test_energy_between_readings(self):
        self.configure("EnergyIPMIFrequency=3600", "EnergyIPMIPowerSensors=Node=3")
        self.wait_watts("40")
        self.assertEqual(self.site.usage(self.site.start_step()[0] + ".0")["energy"], "0")
        self.configure("EnergyIPMIFrequency=3600", "EnergyIPMICalcAdjustment=yes")
        self.wait_watts("200")
        step = self.site.start_step()[0] + ".0"
        wait_for(lambda: int(self.site.usage(step)["energy"]) >= 100, 60, "the estimate")

    def test_a_slow_list_of_sensors(self):
        self.wait_watts("200")
        self.bmc.set("slow", 0, 8)  # longer than the first attempt may take
        self.bmc.set("cached", 0, 0)
        self.configure("EnergyIPMITimeout=1", "EnergyIPMIPowerSensors=Node=3")
        wait_for(lambda: self.site.node("n1")["CurrentWatts"] == "40", 60, "a reading")
        self.assertRegex(self.site.log("n1"), "noded.device_not_read .*EnergyIPMITimeout")

    def test_hung_bmc(self):
        self.configure("EnergyIPMIFrequency=1", "EnergyIPMITimeout=1", "EnergyIPMIPowerSensors=Node=3")
        self.wait_watts("40")
        self.bmc.set("hang", 0, 1)
        self.wait_watts("n/a")
        self.assertEqual(self.site.run("srun", "echo", "ran"), "ran\n")
        self.bmc.set("hang", 0, 0)
        self.wait_watts("40")


if __name__ == "__main__":
    main()
