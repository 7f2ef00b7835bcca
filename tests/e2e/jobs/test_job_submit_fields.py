"""Every field that job_submit.lua can read has the same value as under Slurm's daemons."""

import unittest

from harness.cluster import main, wait_for
from harness.side_by_side import DAEMONS, SideBySide
from harness.slurm_site import RELEASE

FIELDS = """
account accounts acctg_freq admin_comment alloc_node allow_accounts allow_alloc_nodes allow_groups allow_qos alternate
argc argv array_inx array_job_id array_task_cnt array_task_id assoc_comment assoc_list assoc_qos batch_features
batch_host begin_time best_switch billing_weights_str bitflags boards_per_node burst_buffer clusters comment container
contiguous core_spec cores_per_socket cpu_freq_gov cpu_freq_max cpu_freq_min cpus_per_task cpus_per_tres cron_job
curr_dependency def_mem_per_cpu def_mem_per_node default_account default_qos default_time delay_boot deny_accounts
deny_qos dependency derived_ec direct_set_prio duration end_time environment exc_nodes exit_code extra features
flag_default flags flags_set_node full_nodes gres gres_req gres_used group_id het_job_id het_job_id_set het_job_offset
immediate job_id job_state licenses mail_type mail_user max_cpus max_cpus_per_node max_cpus_per_socket max_mem_per_cpu
max_mem_per_node max_nodes max_nodes_orig max_oversubscribe max_share max_time mcs_label mem_per_tres min_cpus
min_mem_per_cpu min_mem_per_node min_nodes min_nodes_orig name network nice node_cnt node_list nodes ntasks_per_board
ntasks_per_core ntasks_per_gpu ntasks_per_node ntasks_per_socket ntasks_per_tres num_tasks orig_dependency
origin_cluster original_sluid oversubscribe pack_job_id pack_job_id_set pack_job_offset partition pn_min_cpus
pn_min_memory pn_min_tmp_disk prefer priority priority_job_factor priority_tier qos reboot req_context req_nodes
req_switch requeue reservation resizing restart_cnt resv_name script segment_size selinux_context shared site_factor
sluid sockets_per_board sockets_per_node spank_job_env spank_job_env_size start_time state_up std_err std_in std_out
submit_time thread_spec threads_per_core time_limit time_min total_cpus total_nodes tres_alloc_str tres_bind
tres_fmt_alloc_str tres_fmt_req_str tres_freq tres_per_job tres_per_node tres_per_socket tres_per_task tres_req_str
user_id user_name users wait4switch wait4switch_start wckey work_dir
"""
SCRIPT = """
local function text(value)
  if type(value) == "number" then
    return math.abs(value - os.time()) < 86400 and "TIME" or string.format("%.0f", value)
  elseif type(value) ~= "table" then
    return (tostring(value):gsub("\\n", " "))
  end
  return "{" .. tostring(value[0]) .. "," .. table.concat(value, ",") .. "}"
end
local function dump(case, kind, record)
  local file = io.open("{work}/fields", "a")
  for name in ([[FIELDS]]):gmatch("%S+") do file:write(case, " ", kind, ".", name, "\\t", text(record[name]), "\\n") end
  file:close()
end
function slurm_job_submit(job, parts)
  dump(job.name, "desc", job)
  for name, each in pairs(parts) do dump(name, "partition", each) end
  for name, each in pairs(slurm.reservations) do dump(name, "reservation", each) end
end
function slurm_job_modify(job, record)
  dump(record.name, "update", job)
  dump(record.name, "record", record)
end
""".replace("FIELDS", FIELDS)
CONF = """JobSubmitPlugins=lua
PartitionName=other Nodes=n[1-2] MaxTime=60 DefaultTime=5 DefMemPerCPU=10 MaxMemPerNode=900 MaxNodes=2 OverSubscribe=YES
"""
JOBS = {
    "running": "-N2 -n3 -c2 --mem=100 -t30 --gres=gpu:1 -L a:1",
    "plain": "-H",
    "array": "-H -a1-5 -p other -d afterok:1 --nice=3 -o out -e err --mail-type=END --comment=c",
    "tasks": "-H -n2 --gpus-per-task=1 --cpus-per-gpu=2 --mem-per-gpu=10 --gpu-bind=closest --time-min=2 -t9",
    "shape": "-H -N1-2 -G2 --ntasks-per-node=2 --exclusive --mem-per-cpu=5 -w n1 -x n3 --no-requeue --extra=e",
}
# Random, or listed in docs/reference/differences.md.
NOT_COMPARED = {"record.sluid", "record.original_sluid", "record.user_name", "reservation.assoc_list",
                "tasks record.max_nodes"}
if RELEASE < "26.05":
    NOT_COMPARED |= {"desc.segment_size", "update.segment_size", "record.segment_size"}
NO_ENERGY = ",3=18446744073709551614"


def fields_under(daemons):
    site = SideBySide(RELEASE, *DAEMONS[daemons], extra=CONF, licenses="a:2", accounting=True)
    site.write("job_submit.lua", SCRIPT)
    site.write("job.sh", "#!/bin/sh\nsleep 100\n")
    with site:
        site.sacctmgr("add", "account", "lab")
        site.sacctmgr("add", "user", "daemon", "account=lab", "defaultqos=normal", "comment=note")
        wait_for(lambda: "daemon" in site.run("sshare", "-a"), what="the association")
        site.run("scontrol", "create", "reservation=r", "nodes=n3", "users=root", "start=now+3600", "duration=10")
        for name, options in JOBS.items():
            job = site.run("sbatch", "--parsable", "-J", name, *options.split(), site.dir + "/etc/job.sh", "argument",
                           user="daemon").strip()
            wait_for(lambda: "-H" in options or site.job(job)["JobState"] == "RUNNING", what="the job's start")
            site.run("scontrol", "update", f"job={job}", "comment=new")
        text = site.read("fields").replace(site.folder, "").replace(NO_ENERGY, "")
        return dict(line.split("\t") for line in text.splitlines())


class Fields(unittest.TestCase):
    def test_values_are_slurms(self):
        theirs, ours = fields_under("slurm"), fields_under("flurm")
        self.assertEqual(theirs["running record.tres_per_node"], "gres/gpu:1")
        differences = [f"{key}: {ours.get(key)} instead of {value}" for key, value in theirs.items()
                       if ours.get(key) != value and NOT_COMPARED.isdisjoint((key, key.split()[1]))]
        self.assertFalse(len(differences), "\n" + "\n".join(differences))


if __name__ == "__main__":
    main()
