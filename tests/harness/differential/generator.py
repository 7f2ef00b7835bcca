"""Makes a configuration and its cases from a seed. A change here outdates the recordings."""

import random

from harness.differential.scenario import Changes, Config, Job

JOBS_PER_SEED = 25

# Each row is a probability and alternatives that exclude each other. "|" separates values; repetition adds weight.
SETTINGS = (
    (.5, "SelectTypeParameters=CR_CPU_Memory|CR_CPU_Memory|CR_Core|CR_CPU|CR_Socket_Memory|CR_Core_Memory,CR_LLN|"
         "CR_Core_Memory,CR_ONE_TASK_PER_CORE|CR_Core_Memory,CR_CORE_DEFAULT_DIST_BLOCK|CR_Core_Memory,CR_Pack_Nodes"),
    (.5, "DefMemPerCPU=0|500|500 DefMemPerNode=2000"),
    (.25, "MaxMemPerCPU=1000|2000 MaxMemPerNode=8000"),
    (.3, "EnforcePartLimits=ALL|ANY"),
    (.2, "PrologFlags=Alloc"),
)
PARTITION = ((.4, "MaxTime=60"), (.3, "DefaultTime=20"), (.1, "MaxNodes=2"), (.1, "DefMemPerCPU=300"),
             (.15, "OverSubscribe=EXCLUSIVE|YES:2|FORCE:2"), (.07, "MaxCPUsPerNode=6"),
             (.15, "TRESBillingWeights=CPU=2,Mem=1G"))
GPU_PARTITION = ((.12, "DefCpuPerGPU=2"), (.12, "DefMemPerGPU=700"))
QOS = ((.4, "MaxTRESPerJob=cpu=8|node=2|mem=4G MaxTRESPerUser=cpu=12"), (.3, "MaxWall=45"), (.4, "Flags=DenyOnLimit"))

DISTRIBUTION = "--distribution=block|cyclic|cyclic|block:block|block:cyclic|cyclic:block|plane=2"
JOB = (
    (.5, "--nodes=1|1|1|2|2|2|3|1-2|2-3"),
    (.42, "--ntasks=1|1|2|2|3|4|4|5|6|8|12"),
    (.25, "--ntasks-per-node=1|1|2|2|3|4"),
    (.4, "--cpus-per-task=1|2|2|2|3|4|4"),
    (.5, "--mem=500|1G|1G|4G|10G|0 --mem-per-cpu=200|500|1G|3G"),
    (.1, "--exclusive --exclusive --exclusive --exclusive=user --oversubscribe"),
    (.09, "--hint=nomultithread|nomultithread|multithread|compute_bound --threads-per-core=1 --ntasks-per-core=1|2"),
    (.04, "--ntasks-per-socket=1|2 --sockets-per-node=1|2 --cores-per-socket=2"),
    (.07, DISTRIBUTION),
    (.08, "--nodelist=n2|n[2-3] --exclude=n1|n2 --constraint=fast"),
    (.05, "--overcommit --mincpus=2|4 --spread-job --contiguous --use-min-nodes"),
    (.35, "--time=10|10|30|30|40:30|2:00:00"),
    (.2, "--job-name=test"),
    (.1, "--partition=main|small|small,main"),
    (.08, "--comment=note --nice=10 --licenses=solver:2 --time-min=5 --signal=USR1@30 --no-kill"),
)
BATCH = ((.3, "--output=%x-%j.out|%u.%N.log|%A_%a.out|%J-%n-%t.out"), (.1, "--error=%j.err"),
         (.06, "--no-requeue --requeue --array=3 --open-mode=append"))
GPUS = "--gres=gpu:1|gpu:1|gpu:2|gpu:4 --gres=gpu:1|gpu:2 --gpus=1|2|3|4|6 --gpus-per-node=1|2|4 --gpus-per-task=1|1|2"
OTHER_GRES = {"typed": " --gres=gpu:big:1|gpu:small:2 --gpus=big:2", "shards": " --gres=shard:1|shard:2|shard:4" * 3}
WITH_GPUS = ((.15, "--cpus-per-gpu=1|2|2 --ntasks-per-gpu=1|2"), (.07, "--mem-per-gpu=1G"),
             (.08, "--gres-flags=enforce-binding|disable-binding"), (.06, "--gpu-bind=closest|single:1|none"))
STEP = ((.5, "--ntasks=1|1|1|2|2|4"), (.3, "--nodes=1|1|1|2"), (.25, "--cpus-per-task=1|1|2"),
        (.1, "--ntasks-per-node=1|1|2"), (.3, "--exact --exclusive --overlap"), (.15, "--mem=100|0 --mem-per-cpu=50"),
        (.08, DISTRIBUTION), (.04, "--overcommit --relative=1 --threads-per-core=1"), (.05, "--output=%j.%s-%t.out"))
GPU_STEP = ((.35, "--gres=gpu:1|none --gpus=1|2 --gpus-per-task=1 --gpus-per-node=1"),)
BINDING = ((.5, "--cpu-bind=cores|threads|sockets|none"),)
UPDATE = ("TimeLimit=15|50 TimeLimit+=5 TimeLimit-=2 Comment=|new JobName=new Partition=small NumNodes=1|2-2 "
          "MinMemoryNode=600 MinMemoryCPU=250 Features=|fast ExcNodeList=|n1 ReqNodeList=|n2 Licenses=|solver:1 Nice=5")

# How to create, change, show and delete an object, and its possible changes.
CONTROLLER_OBJECTS = (
    ("scontrol create PartitionName=extra Nodes=n[1-2]", "scontrol update PartitionName=extra",
     "scontrol show partition extra", "scontrol delete PartitionName=extra",
     "Nodes=|n3|ALL Nodes+=n3|n1 Nodes-=n1|n3 MaxTime=30|UNLIMITED DefaultTime=10 MaxNodes=1|UNLIMITED MinNodes=2 "
     "AllowGroups=|root|ALL AllowAccounts=|root DenyAccounts=|root State=DOWN|DRAIN Hidden=YES PriorityTier=3 "
     "OverSubscribe=FORCE:3|EXCLUSIVE|NO DefMemPerCPU=0|50 MaxMemPerNode=0|900 Alternate=|main GraceTime=9"),
    ("scontrol create ReservationName=extra StartTime=2037-01-01 Duration=60 Users=root Nodes=n1",
     "scontrol update ReservationName=extra", "scontrol show reservation extra",
     "scontrol delete ReservationName=extra",
     "Users=|daemon Users+=daemon Users-=root|daemon Duration=30 Duration+=10 Duration-=10 Nodes=n[2-3] "
     "Flags+=MAINT|DAILY Flags-=MAINT Licenses=|solver:1"),
)
LIMITS = ("MaxJobs=3|-1 MaxWall=30|-1 GrpTRES=cpu=8|cpu=-1|mem=1G,node=2|cpu+=2|cpu-=2 MaxTRES=cpu=4|cpu=-1 "
          "GrpJobs=0|5|-1 Priority=7|-1")
ACCOUNTING_OBJECTS = (
    ("sacctmgr -i add qos {name} GrpTRES=cpu=6", "sacctmgr modify qos {name} set", "sacctmgr -P show qos {name}",
     "sacctmgr -i delete qos {name}",
     LIMITS + " Flags=DenyOnLimit|-1 Flags+=NoDecay Flags-=NoDecay Preempt=|normal Preempt+=normal UsageFactor=2|-1"),
    ("sacctmgr -i add account {name} GrpTRES=cpu=6", "sacctmgr modify account {name} set",
     "sacctmgr -P show account {name} withassoc", "sacctmgr -i delete account {name}",
     LIMITS + " QOS=|normal QOS+=normal QOS-=normal Description=|text Fairshare=5|parent|-1"),
)


class Draw(random.Random):
    """Uses only random(), whose sequence is the same in every Python release."""

    def chance(self, probability):
        return self.random() < probability

    def one(self, items):
        return items[int(self.random() * len(items))]

    def word(self, alternatives):
        key, equals, values = self.one(alternatives.split()).partition("=")
        return key + equals + self.one(values.split("|"))

    def words(self, rows):
        return tuple(self.word(alternatives) for probability, alternatives in rows if self.chance(probability))


def make_config(draw, seed):
    gres = draw.one(("", "", "gpus", "gpus", "sockets", "typed", "shards"))
    shape = () if seed % 20 == 0 else draw.one(((2, 4, 1), (2, 4, 1), (1, 8, 1), (2, 2, 2), (2, 4, 2), (1, 6, 2)))
    accounting = seed % 5 == 1
    if gres == "sockets" and shape[:1] != (2,):
        gres = "gpus"
    return Config(shape, gres, draw.words(SETTINGS), draw.words(PARTITION + GPU_PARTITION * bool(gres)), accounting,
                  draw.words(QOS * accounting))


def rejected_by_client(options):
    keys = {option.partition("=")[0] for option in options}
    return any({first, second} <= keys for first, second in (
        ("--mem-per-gpu", "--mem"), ("--mem-per-gpu", "--mem-per-cpu"), ("--cpus-per-gpu", "--cpus-per-task"),
        ("--ntasks-per-gpu", "--gpus-per-task"), ("--ntasks-per-gpu", "--ntasks-per-node")))


def make_job(draw, config):
    client = draw.one(("sbatch", "sbatch", "sbatch", "salloc", "srun"))
    gres = (draw.word(GPUS + OTHER_GRES.get(config.gres, "")),) if config.gres and draw.chance(.55) else ()
    has_gpus = any("gpu" in each for each in gres)
    options = draw.words(JOB + BATCH * (client == "sbatch")) + gres + draw.words(WITH_GPUS * has_gpus)
    if rejected_by_client(options):
        return make_job(draw, config)
    rows = STEP + GPU_STEP * has_gpus + BINDING * (not config.shape)
    steps = draw.one([((),)] * 5 + [(draw.words(rows),)] * 4 + [(("--ntasks=1", "--nodes=1", "--exact", "--mem=50"),
                                                                 draw.words(rows))])
    neighbour = ("--mem=1000", draw.word("--nodelist=n1|n2"), draw.word("--ntasks=1|2|3"), "--nodes=1")
    return Job(client, options, steps * (client != "srun"), neighbour * (bool(config.shape) and draw.chance(.12)),
               draw.words(((.08, UPDATE),) * (client == "sbatch")))


def make_changes(draw, objects):
    name = f"x{int(draw.random() * 1e6)}"
    create, change, show, delete, settings = (text.format(name=name) for text in draw.one(objects))
    commands = [f"{change} {draw.word(settings)}" for _ in range(3)]
    if change.startswith("sacctmgr"):
        commands = [f"echo {draw.one('yyyN')} | {command}" for command in commands]
    return Changes(create, tuple(commands), show, delete)


def generate(seed):
    draw = Draw(seed)
    config = make_config(draw, seed)
    jobs = {}
    while len(jobs) < JOBS_PER_SEED:
        jobs[make_job(draw, config)] = None
    kinds = [CONTROLLER_OBJECTS] * 2 + [ACCOUNTING_OBJECTS] * 4 * config.accounting
    return config, [*jobs, *(make_changes(draw, objects) for objects in kinds)]
