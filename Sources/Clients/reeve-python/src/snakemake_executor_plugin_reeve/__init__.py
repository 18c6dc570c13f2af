"""The plugin for `snakemake --executor reeve`. Snakemake finds it by the name of this package.

Every start of Snakemake imports it, also on the nodes. It therefore loads gRPC only when it submits a task.
"""

import shlex
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from snakemake_interface_common.exceptions import WorkflowError
from snakemake_interface_executor_plugins.executors.base import SubmittedJobInfo
from snakemake_interface_executor_plugins.executors.remote import RemoteExecutor
from snakemake_interface_executor_plugins.jobs import JobExecutorInterface
from snakemake_interface_executor_plugins.settings import CommonSettings, ExecutorSettingsBase

import reeve_scheduler as reeve

if TYPE_CHECKING:
    from .workflow_job import WorkflowJob

# A check reads only this process's memory, because the master sends all changes.
_CHECK_SECONDS = 0.1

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


class Executor(RemoteExecutor):
    """Runs each job of Snakemake as a task. All tasks of a workflow belong to one job of Reeve."""

    # It opens with the first task, because Snakemake doesn't shut down an executor that had nothing to do.
    _job: "WorkflowJob | None" = None

    def __post_init__(self) -> None:
        if self.workflow.remote_execution_settings.immediate_submit:
            raise WorkflowError("the executor reeve doesn't support --immediate-submit\nhint: remove this option")

    def run_job(self, job: JobExecutorInterface) -> None:
        """Submits a task. If the cluster rejects it, only this job fails."""
        from .resources import task_name, task_settings
        from .workflow_job import WorkflowJob

        try:
            self._job = self._job or WorkflowJob(self.logger, self.executor_settings.allow_pending)
            settings = task_settings(job, self.workflow.rules)
            settings["env"] = self.envvars()
            task = self._job.add_task(task_name(job), self._command(job), settings)
        except reeve.ReeveError as error:
            # Without an answer, the task may exist. A retry could then run next to it.
            if not self._job or error.code == "unavailable":
                raise WorkflowError(f"cannot submit to Reeve: {error}") from None
            cause = str(error).removeprefix("tasks[0].").replace("--allow-pending", "--reeve-allow-pending")
            self._report_failure(SubmittedJobInfo(job), f"Reeve rejected the task: {cause}")
        else:
            self.report_job_submission(SubmittedJobInfo(job, external_jobid=task))
            self.logger.info(f"Job {job.jobid} is the Reeve task {task}.")

    async def check_active_jobs(self, active_jobs: list[SubmittedJobInfo]) -> AsyncIterator[SubmittedJobInfo]:
        """Reports the jobs that have ended, and yields the others."""
        self.next_seconds_between_status_checks = _CHECK_SECONDS
        if not self._job:
            return
        for active in active_jobs:
            if not (task := self._job.take_result(active.external_jobid)):
                yield active
            elif task.state == "completed":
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

    def _end_job(self, is_cancelled: bool) -> None:
        if self._job:
            self._job.end(is_cancelled)

    def _command(self, job: JobExecutorInterface) -> str:
        if self.is_default_jobscript:
            return str(self.format_job_exec(job))
        script = self.get_jobscript(job)
        self.write_jobscript(job, script)
        return shlex.quote(script)

    def _report_failure(self, failed: SubmittedJobInfo, message: str) -> None:
        if failed.job.is_group():
            # Snakemake drops the message of a group.
            self.logger.error(message)
        self.report_job_error(failed, msg=f"{message}\n")
