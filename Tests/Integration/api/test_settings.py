"""Commands change only the settings that they name, and their lists and hints lead to the next step."""
from concurrent.futures import ThreadPoolExecutor

import pytest
from reflected import Client

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "1", "--resource", "gpu=2"]


@pytest.fixture
def reeve(api_cluster):
    def reeve(line, status=0):
        ended = api_cluster.try_reeve(*line.split())
        assert ended.returncode == status, ended
        return ended.stdout + ended.stderr

    return reeve


def at_once(reeve, command, *options):
    with ThreadPoolExecutor(len(options)) as threads:
        list(threads.map(reeve, [f"{command} {option}" for option in options]))


def test_the_policy_keeps_its_other_parts(api_cluster, reeve):
    initial = Client().GetPolicy()
    (api_cluster.directory / "terms").write_text("terms: [{term: priority, weight: -1}]")
    (api_cluster.directory / "shares").write_text("shares: {ada: 2}")
    at_once(reeve, "policy set", "--preempt", "--half-life 2d", "--reservations 3", "--criteria terms", "--criteria shares")
    changes = {"preempt": True, "half_life": "172800s", "max_reservations": 3, "user_shares": {"ada": 2}}
    assert Client().GetPolicy() == initial | changes | {"terms": [initial["terms"][0] | {"weight": -1}]}
    assert "--no-preempt" in reeve("policy set fair", 3)
    assert "--reservations none" in reeve("policy set --no-backfill", 3)
    reeve("policy set --no-preempt --half-life none --reservations none")
    assert "no effect" not in reeve("submit --hold --priority 1 -- true")
    assert "--criteria none" in reeve("policy set fcfs", 3)
    reeve("policy set fair")
    assert "hint: use the policy priority" in reeve("policy set --preempt", 3)
    reeve("policy set priority --criteria none")
    assert Client().GetPolicy() == initial


def test_a_quota_keeps_its_other_amounts(reeve):
    def quotas():
        (role,) = (role for role in Client().ListRoles()["roles"] if role["name"] == "lab")
        return [role["limit"], Client().GetUser(user="ada")["limits"]["resources"]]

    at_once(reeve, "", "roles set lab --limit cpu=8", "users set --default --limit cpu=8")
    at_once(reeve, "", "roles set lab --limit gpu=1", "users set ada --limit gpu=1")
    assert quotas() == [{"cpus": 8, "custom_resources": {"gpu": 1}}] * 2
    at_once(reeve, "", *(f"{command} --limit cpus=none,gpu=none,disk=1KiB" for command in ["roles set lab", "users set ada"]))
    assert quotas() == [{"disk_bytes": "1024"}] * 2


def test_simultaneous_changes_of_a_pool_all_count(reeve):
    reeve("pools set spot --provider /bin/true --cpus 1 --memory 1GiB --max 0 --resource old=1 --price 0.1")
    at_once(reeve, "pools set spot", "--resource old=", *(f"--resource {name}=1 --attribute {name}=x" for name in "abcd"))
    spec = Client().ListPools()["pools"][0]["spec"]
    assert sorted(spec["custom_resources"]) == sorted(spec["attributes"]) == list("abcd")


def test_an_unknown_resource_gets_a_suggestion(reeve):
    for line in ["roles set r --limit {}=1", "users set u --limit {}=1", "submit --hold --allow-pending --resource {}=1 -- true"]:
        assert 'did you mean "gpu"?' in reeve(line.format("gup"))
        assert "no node has" not in reeve(line.format("gpu"))
    assert 'did you mean "gpu"?' in reeve("roles set r --guarantee gup=1", 3)
    assert 'did you mean "gpu"?' in reeve("pools set typo --provider /bin/true --cpus 1 --memory 1GiB --max 0 --resource gpus=1")


def test_lists_name_scripts_and_other_users(api_cluster, reeve):
    reeve("submit --id mine --hold --array 7-7 -- python3 -u code/train.py")
    assert "USER" not in reeve("ps")
    ben = Client(Client().CreateToken(user="ben")["secret"])
    other = ben.CreateJob(spec={"hold": True, "tasks": [{"command": ["true"]}]})["job_id"]
    assert " ben\n" in reeve("ps") and "ben" not in reeve("ps --me")
    _, first, second, *_ = (line.split() for line in reeve(f"ps mine mine.7 {other}").splitlines())
    assert (first[0], second[-1]) == ("mine/train.py.7", "ben")
    assert "gpu=2" in reeve("nodes show node-0") and "not found" in reeve("nodes show missing", 4)


def test_hints_can_be_followed(api_cluster, reeve):
    (api_cluster.directory / "train.py").write_text("print(1)")
    assert "`reeve submit -- python3 train.py`" in reeve("submit train.py", 2)
    assert "Not a directory" in reeve("up --data train.py/data", 2)
    assert " simulate " in reeve("help all") and " simulate " not in reeve("help")
