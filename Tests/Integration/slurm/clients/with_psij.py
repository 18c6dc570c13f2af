"""PSI/J sees a job complete, one fail and one be cancelled."""

from pathlib import Path

from psij import Job, JobAttributes, JobExecutor, JobSpec, JobState, ResourceSpecV1
from psij.executors.batch.slurm import SlurmExecutorConfig

config = SlurmExecutorConfig(queue_polling_interval=1, initial_queue_polling_delay=1)
executor = JobExecutor.get_instance("slurm", config=config)


def submit(script, **options):
    job = Job(JobSpec("/bin/sh", ["-c", script], attributes=JobAttributes(queue_name="main"), **options))
    executor.submit(job)
    return job


output = Path("ranks").resolve()
ranks = submit("echo $SLURM_PROCID", stdout_path=output, launcher="srun", resources=ResourceSpecV1(process_count=2))
failing = submit("exit 3")
endless = submit("sleep 600")

assert ranks.wait().state == JobState.COMPLETED, ranks.status
assert sorted(output.read_text().split()) == ["0", "1"]
assert failing.wait().state == JobState.FAILED, failing.status
assert failing.status.exit_code == 3
endless.wait(target_states=[JobState.ACTIVE])
endless.cancel()
assert endless.wait().state == JobState.CANCELED, endless.status
