"""The plugin for `snakemake --executor reeve`. Snakemake finds it by the name of this package.

Every start of Snakemake imports it, also on the nodes. It therefore loads gRPC only when it submits a task.
"""

import os
import shlex
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Optional

from snakemake_interface_common.exceptions import WorkflowError
from snakemake_interface_executor_plugins.executors.base import SubmittedJobInfo
from snakemake_interface_executor_plugins.executors.remote import RemoteExecutor
from snakemake_interface_executor_plugins.jobs import JobExecutorInterface
from snakemake_interface_executor_plugins.settings import CommonSettings, ExecutorSettingsBase

import reeve_scheduler as reeve
from reeve_scheduler.workers import launcher

if TYPE_CHECKING:
    from .workflow_job import WorkflowJob

# A check reads only this process's memory, because the master sends all changes.
_CHECK_SECONDS = 0.1
# By default, a client of NFS can miss a new file for one minute.
_FILE_SECONDS_MIN = 70

common_settings = CommonSettings(
    non_local_exec=True,
    implies_no_shared_fs=False,
    job_deploy_sources=False,
    auto_deploy_default_storage_provider=False,
    # The variables may be secrets, and all users of a node can read command lines.
    pass_envvar_declarations_to_cmd=False,
)


@dataclass
class ExecutorSettings(ExecutorSettingsBase):
    """The options `--reeve-…` of Snakemake."""

    allow_pending: bool = field(default=False, metadata={"help": "Queue a job even if no current node can run it."})
    overhead_mb: Optional[int] = field(  # noqa: UP045 (Snakemake can't parse the other form)
        default=None, metadata={"help": "The memory to add to each rule for Snakemake itself (default: measured)."}
    )
    role: Optional[str] = field(  # noqa: UP045
        default=None, metadata={"help": "The role whose share the workflow uses (default: your default role)."}
    )


class Executor(RemoteExecutor):
    """Runs each job of Snakemake as a task. All tasks of a workflow belong to one job of Reeve."""

    # It opens with the first task, because Snakemake doesn't shut down an executor that had nothing to do.
    _job: "WorkflowJob | None" = None

    def __post_init__(self) -> None:
        if self.workflow.remote_execution_settings.immediate_submit:
            raise WorkflowError("the executor reeve doesn't support --immediate-submit\nhint: remove this option")
        # The jobs of Snakemake without a completed task. A retry has the same ID.
        self._unsuccessful_ids: set[int | str] = set()
        # A caller of Snakemake's API may pass no settings.
        self._settings = self.executor_settings or ExecutorSettings()
        if (overhead := self._settings.overhead_mb or 0) < 0:
            raise WorkflowError(f"invalid amount {overhead} for --reeve-overhead-mb\nhint: use 0 or more")

    def run_job(self, job: JobExecutorInterface) -> None:
        """Queues a task. Waiting here would keep Snakemake from recording the jobs that end meanwhile."""
        from .resources import task_name, task_settings

        self._job = self._job or self._open_job()
        self._unsuccessful_ids.add(job.jobid)
        try:
            settings = task_settings(job, self.workflow.rules, self._overhead_mb)
            task = self._job.queue_task(task_name(job), self._command(job), settings, f"Job {job.jobid}")
        except reeve.ReeveError as error:
            self._report_rejection(SubmittedJobInfo(job), error)
        else:
            self.report_job_submission(SubmittedJobInfo(job, external_jobid=task))

    async def check_active_jobs(self, active_jobs: list[SubmittedJobInfo]) -> AsyncIterator[SubmittedJobInfo]:
        """Submits the queued tasks, reports the jobs that have ended, and yields the others."""
        self.next_seconds_between_status_checks = _CHECK_SECONDS
        if not self._job:
            return
        self._job.submit_queued()
        for active in active_jobs:
            if not (task := self._job.take_result(active.external_jobid)):
                yield active
            elif isinstance(task, reeve.ReeveError):
                self._report_rejection(active, task)
            elif task.state == "completed":
                self._unsuccessful_ids.discard(active.job.jobid)
                self.report_job_success(active)
            else:
                self._report_failure(active, self._job.describe_failure(task))
        self._job.log_wait()

    def cancel_jobs(self, active_jobs: list[SubmittedJobInfo]) -> None:
        """Cancels all tasks. `active_jobs` lacks those that are being submitted or checked."""
        self._end_job(is_cancelled=True)

    def shutdown(self) -> None:
        """Ends the job of Reeve."""
        self._end_job(is_cancelled=False)
        super().shutdown()

    def _open_job(self) -> "WorkflowJob":
        from reeve_scheduler.pool import inheritance

        from .resources import measured_overhead_mb
        from .workflow_job import WorkflowJob

        given = self._settings.overhead_mb
        self._overhead_mb = measured_overhead_mb() if given is None else given
        # Only the user can enter this directory, and Snakemake deletes it at its end.
        self._variables_path = os.path.join(self.tmpdir, "variables")
        with open(self._variables_path, "w", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
            try:
                job = WorkflowJob(self.logger, self._settings.allow_pending, self._settings.role, self._variables_path)
            except reeve.ReeveError as error:
                raise WorkflowError(f"cannot submit to Reeve: {error}") from None
            print(*launcher.encode(inheritance.variables({}), self.envvars()), sep="\n", file=file)
        return job

    def _end_job(self, is_cancelled: bool) -> None:
        if self._job:
            self._job.end(is_cancelled, is_completed=not self._unsuccessful_ids)

    def _command(self, job: JobExecutorInterface) -> list[str]:
        seconds = max(self.workflow.execution_settings.latency_wait, _FILE_SECONDS_MIN)
        launch = [self.get_python_executable(), "-P", "-m", launcher.__name__, self._variables_path, str(seconds)]
        # Other shells drop exported functions, such as `module`.
        return [*launch, "bash", "--norc", "-c", self._shell_command(job)]

    def _shell_command(self, job: JobExecutorInterface) -> str:
        if self.is_default_jobscript:
            return str(self.format_job_exec(job))
        script = self.get_jobscript(job)
        self.write_jobscript(job, script)
        return shlex.quote(script)

    def _report_rejection(self, rejected: SubmittedJobInfo, error: "reeve.ReeveError") -> None:
        cause = str(error).removeprefix("tasks[0].").replace("`allow_pending=True`", "--reeve-allow-pending")
        if "memory" in cause and "--max-stored" not in cause and rejected.job.resources.get("mem_mb"):
            cause += f"\nThe request includes {self._overhead_mb} MB for Snakemake itself (--reeve-overhead-mb)."
        self._report_failure(rejected, f"Reeve rejected the task: {cause}")

    def _report_failure(self, failed: SubmittedJobInfo, message: str) -> None:
        if failed.job.is_group():
            # Snakemake drops the message of a group.
            self.logger.error(message)
        self.report_job_error(failed, msg=f"{message}\n")
