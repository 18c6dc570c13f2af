"""A submission must not name a file that its job can never write."""
import pytest

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "1"]


@pytest.fixture(scope="module")
def cluster(api_cluster):
    write = "mkdir dir; touch part-1 dir/a live; reeve task publish ./live"
    api_cluster.reeve("run", "--id=done", "--output=part-*", "--output=dir/*", "--", "sh", "-c", write)
    api_cluster.try_reeve("run", "--id=failed", "--output=part-*", "--", "false")
    api_cluster.reeve("submit", "--id=held", "--hold", "--array=1-2", "--output=part-%{index}", "--", "true")
    api_cluster.reeve("submit", "--id=open", "--open", "--", "true")
    return api_cluster


def submit(cluster, name):
    return cluster.try_reeve("submit", "--hold", "--array=1-2", f"--input={name}", "--", "true")


@pytest.mark.parametrize("name", ["done:part-1", "done:part-%{index}", "done:dir/a", "done:live", "failed:part-2", "held:part-2"])
def test_written_and_declared_files_are_accepted(cluster, name):
    ended = submit(cluster, name)
    assert ended.returncode == 0 and "output" not in ended.stderr, ended.stderr


@pytest.mark.parametrize("name", ["done:other", "done:part-2", "done:other-%{index}", "done:dir", "failed:other"])
def test_other_files_of_a_finished_job_are_rejected(cluster, name):
    job, path = name.split(":")
    ended = submit(cluster, name)
    assert ended.returncode and f'job "{job}" has ended without the output "{path}"' in ended.stderr


@pytest.mark.parametrize("job", ["held", "open"])
def test_other_files_of_an_unfinished_job_cause_a_warning(cluster, job):
    ended = submit(cluster, f"{job}:other")
    assert ended.returncode == 0 and f'job "{job}" has no output "other"' in ended.stderr


@pytest.mark.parametrize(("options", "is_warned"), [
    (["--input=held:part-1"], True),
    (["--input=held:part-1", "--after=held"], False),
    (["--input=done:part-1"], False),
])
def test_a_file_that_is_yet_to_be_written_needs_a_dependency(cluster, options, is_warned):
    ended = cluster.try_reeve("submit", "--hold", *options, "--", "true")
    assert ended.returncode == 0 and ("submit with --after" in ended.stderr) == is_warned, ended.stderr


def test_paths_can_start_with_a_dot_and_a_checkpoint_can_end_with_a_slash(cluster):
    cluster.reeve("run", "--id=dotted", "--output=./a", "--checkpoint=./state/", "--", "sh", "-c", "echo 1 >a")
    assert cluster.reeve("run", "--input=dotted:./a", "--", "cat", "a").strip() == "1"
    job = """tasks:
      - {id: a, command: touch a, outputs: [./a], checkpoint: state/}
      - {id: b, command: cat a, inputs: [./a], after: [a], checkpoint: {directory: ./state}}"""
    cluster.reeve("submit", "--wait", "-f", "-", input=job)
    assert "use a pattern" in cluster.try_reeve("submit", "--output=d/", "--", "true").stderr


def test_values_in_paths_can_start_with_a_dot(cluster):
    each_line = ["submit", "--wait", "--sandbox", "--each-line=-"]
    write = ["--output=out/%{value}", "--output=%{value}", "--", "sh", "-c", "mkdir out; touch a out/a"]
    cluster.reeve(*each_line, "--id=found", *write, input="./a\n")
    cluster.reeve(*each_line, "--input=found:%{value}", "--input=found:out/%{value}", "--", "cat", "a", "out/a", input="./a\n")
