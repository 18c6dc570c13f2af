"""Tests NodeService and ClusterService. It needs an idle cluster with three nodes of two CPUs in two racks."""
import getpass
import shutil
import unittest

import pytest
from reflected import Client, methods
from support import Cluster, free_address, output_of, wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "3", "--racks", "2"]

INVALID = ("INVALID_ARGUMENT", "invalid")
NOT_FOUND = ("NOT_FOUND", "not-found")
FCFS, RANKED = {"order": "QUEUE_ORDER_FCFS"}, {"order": "QUEUE_ORDER_PRIORITY"}
AGE = {"factor": "PRIORITY_FACTOR_AGE"}
POOL = {"name": "spot", "provider": "/bin/true", "resources": {"cpus": 1, "memory_bytes": "1073741824"}}

# A method, a wrong request, the codes, and the field.
WRONG = [
    ("GetNode", {}, INVALID, "node"),
    ("GetNode", {"node": "none"}, NOT_FOUND, "node"),
    ("ListNodes", {"page_size": -1}, INVALID, "page_size"),
    ("ListNodes", {"page_token": "stale"}, INVALID, "page_token"),
    ("ListNodes", {"order_by": "size"}, INVALID, "order_by"),
    ("ListNodes", {"states": [1, 0]}, INVALID, "states[1]"),
    ("ListNodes", {"states": [99]}, INVALID, "states"),
    ("ListNodes", {"rack": "a b"}, INVALID, "rack"),
    ("ListImages", {"node": "none"}, NOT_FOUND, "node"),
    ("ListImages", {"page_token": "stale"}, INVALID, "page_token"),
    ("DrainNodes", {}, INVALID, "nodes"),
    ("DrainNodes", {"nodes": ["node-0", "none"]}, NOT_FOUND, "nodes[1]"),
    ("DrainNodes", {"nodes": ["node-0"], "deadline": "-1s"}, INVALID, "deadline"),
    ("DrainNodes", {"racks": ["none"]}, NOT_FOUND, "racks[0]"),
    ("DrainNodes", {"all": True, "nodes": ["node-0"]}, INVALID, "all"),
    ("DrainNodes", {"all": True, "reason": "a\nb"}, INVALID, "reason"),
    ("DrainNodes", {"all": True, "duration": "60s"}, INVALID, "start_time"),
    ("DrainNodes", {"all": True, "start_time": "0001-01-01T00:00:00Z", "duration": "60s"}, INVALID, "start_time"),
    ("DrainNodes", {"all": True, "start_time": "9999-01-01T00:00:00Z", "duration": "60s"}, INVALID, "start_time"),
    ("DrainNodes", {"all": True, "start_time": "9999-01-01T00:00:00Z", "duration": "-1s"}, INVALID, "duration"),
    ("ResumeNodes", {"all": True, "cancel_windows": True, "window_time": "2001-01-01T00:00:00Z"}, NOT_FOUND, "window_time"),
    ("ResumeNodes", {"nodes": [""]}, INVALID, "nodes[0]"),
    ("MoveNodes", {"nodes": ["node-0"]}, INVALID, "rack"),
    ("MoveNodes", {"nodes": ["node-0"], "rack": "a", "as_labelled": True}, INVALID, "as_labelled"),
    ("MoveNodes", {"nodes": ["node-0"] * 101, "rack": "a"}, INVALID, "nodes"),
    ("RemoveNode", {}, INVALID, "node"),
    ("MoveRack", {"rack": "rack-0"}, INVALID, "address"),
    ("SetPools", {}, INVALID, "pools"),
    ("SetPools", {"pools": [POOL, {**POOL, "name": "A"}]}, INVALID, "pools[1].name"),
    ("SetPools", {"pools": [{**POOL, "provider": "aws"}]}, INVALID, "pools[0].options_json.types"),
    ("SetPools", {"pools": [{**POOL, "provider": "gcp"}]}, INVALID, "pools[0].provider"),
    ("SetPools", {"pools": [{**POOL, "provider": "/no/script"}]}, INVALID, "pools[0].provider"),
    ("SetPools", {"pools": [{**POOL, "resources": {"cpus": 1}}]}, INVALID, "pools[0].resources.memory_bytes"),
    ("SetPools", {"pools": [{**POOL, "join_within": "0s"}]}, INVALID, "pools[0].join_within"),
    ("SetPools", {"pools": [{**POOL, "options_json": "[]"}]}, INVALID, "pools[0].options_json"),
    ("SetPools", {"pools": [{**POOL, "package_url": "https://a"}]}, INVALID, "pools[0].package_sha256"),
    ("RemovePool", {"pool": "none"}, NOT_FOUND, "pool"),
    ("UpdatePoolLimit", {}, INVALID, "max_machines"),
    ("UpdatePoolLimit", {"max_machine_duration": "-1s"}, INVALID, "max_machine_duration"),
    ("GetQueue", {"limit": 10_001}, INVALID, "limit"),
    ("UpdatePolicy", {"policy": {**FCFS, "preempt": True}}, INVALID, "policy.preempt"),
    ("UpdatePolicy", {"policy": {**FCFS, "terms": [AGE]}}, INVALID, "policy.terms"),
    ("UpdatePolicy", {"policy": {**RANKED, "terms": [AGE, {}]}}, INVALID, "policy.terms[1].factor"),
    ("UpdatePolicy", {"policy": {**RANKED, "terms": [{**AGE, "unit": 0}]}}, INVALID, "policy.terms[0].unit"),
    ("UpdatePolicy", {"policy": {**RANKED, "terms": [{**AGE, "weight": "NaN"}]}}, INVALID, "policy.terms[0].weight"),
    ("UpdatePolicy", {"policy": {**RANKED, "terms": [{**AGE, "label": "a"}]}}, INVALID, "policy.terms[0].label"),
    ("UpdatePolicy", {"policy": {**RANKED, "terms": [{"factor": 6}]}}, INVALID, "policy.terms[0].label"),
    ("UpdatePolicy", {"policy": {**RANKED, "user_shares": {"per": -1}}}, INVALID, "policy.user_shares.per"),
    ("UpdatePolicy", {"policy": {**RANKED, "user_shares": {"": 1}}}, INVALID, "policy.user_shares"),
    ("UpdatePolicy", {"policy": {**RANKED, "terms": [{"factor": 6, "label": "a\0"}]}}, INVALID, "policy.terms[0].label"),
    ("UpdatePolicy", {}, INVALID, "policy"),
    ("UpdatePolicy", {"policy": {"order": 99, "backfill": True}}, INVALID, "policy.order"),
    ("UpdatePolicy", {"policy": {"backfill": True}, "reset_fields": ["backfill"]}, INVALID, "reset_fields"),
    ("UpdateRole", {"role": "a"}, INVALID, "role"),
    ("UpdateRole", {"role": "a", "weight": 0}, INVALID, "weight"),
    ("UpdateRole", {"role": "a", "weight": "NaN"}, INVALID, "weight"),
    ("UpdateRole", {"role": "a", "limit": {"cpus": "Infinity"}}, INVALID, "limit.cpus"),
    ("UpdateRole", {"role": "a", "limit": {"cpus": -2}}, INVALID, "limit.cpus"),
    ("UpdateRole", {"role": "a", "limit": {"memory_bytes": 2**63 - 1}}, INVALID, "limit.memory_bytes"),
    ("UpdateRole", {"role": "a", "guarantee": {"cpus": 1000}}, INVALID, "guarantee"),
    ("ResetRole", {}, INVALID, "role"),
    ("UpdateUser", {"user": "a"}, INVALID, "limits"),
    ("UpdateUser", {"user": "*", "disabled": True}, INVALID, "disabled"),
    ("UpdateUser", {"user": "a", "limits": {"max_pending_tasks": -2}}, INVALID, "limits.max_pending_tasks"),
    ("UpdateUser", {"user": "a", "limits": {"max_time_limit": "-1s"}}, INVALID, "limits.max_time_limit"),
    ("UpdateUser", {"user": "a", "limits": {"default_time_limit": "9s", "max_time_limit": "5s"}}, INVALID, "limits.default_time_limit"),
    ("RemoveFramework", {}, INVALID, "framework_id"),
    ("RemoveFramework", {"framework_id": "none"}, NOT_FOUND, "framework_id"),
    ("ConfirmUpgrade", {"version": "next"}, INVALID, "version"),
    ("PromoteMaster", {}, NOT_FOUND, "address"),
    ("CreateToken", {}, INVALID, "user"),
    ("CreateToken", {"user": "a", "access_level": 9}, INVALID, "access_level"),
    ("CreateToken", {"user": "a", "lifetime": "0s"}, INVALID, "lifetime"),
    ("CreateInvitation", {"machine_count": -1}, INVALID, "machine_count"),
    ("CreateInvitation", {"lifetime": "315576000000s"}, INVALID, "lifetime"),
    ("RevokeToken", {"token_id": "xyz"}, INVALID, "token_id"),
    ("RevokeToken", {"token_id": "1"}, NOT_FOUND, "token_id"),
]


@pytest.fixture(scope="module", autouse=True)
def connect_client(api_cluster):
    global api
    api = Client()


def names(items: list, key: str = "name") -> list:
    return [item[key] for item in items]


def state(node: str) -> str:
    return api.GetNode(node=node)["state"].removeprefix("NODE_STATE_")


class ClusterTests(unittest.TestCase):
    def submit(self, job_id: str, **task):
        api.CreateJob(job_id=job_id, spec={"tasks": [{"task_id": "task", "command": ["sleep", "3000"], **task}]})
        self.addCleanup(wait_for, "an idle cluster", lambda: "users" not in api.ListUsers())
        self.addCleanup(api.CancelJob, job_id=job_id)

    def test_a_wrong_request_names_its_field_and_changes_nothing(self):
        def settings():
            nodes = [(node["rack"], "drained" in node) for node in api.ListNodes()["nodes"]]
            return nodes, api.GetPolicy(), names(api.ListRoles()["roles"]), api.ListTokens()

        before = settings()
        for name, fields, codes, field in WRONG:
            with self.subTest(method=name, request=fields):
                self.assertEqual(api.failure(name, **fields), (*codes, field))
        self.assertEqual(api.failure("ForgetNode", node="node-0")[1:], ("conflict", "node"))
        self.assertEqual(settings(), before)

    def test_each_list_has_pages(self):
        for number in [10, 9]:
            api.UpdateRole(role=f"paged-{number}", weight=2)
            self.addCleanup(api.ResetRole, role=f"paged-{number}")
            api.CreateInvitation()
        for method, field, key, more in [
            ("ListNodes", "nodes", "name", {}),
            ("ListNodes", "nodes", "name", {"order_by": "name desc"}),
            ("ListRacks", "racks", "name", {}),
            ("ListRoles", "roles", "name", {}),
            ("ListTokens", "tokens", "token_id", {}),
        ]:
            pages = [api.call(method, page_size=1, **more)]
            while token := pages[-1].get("next_page_token"):
                pages.append(api.call(method, page_size=1, page_token=token, **more))
            whole = names(api.call(method, **more)[field], key)
            self.assertGreater(len(whole), 1)
            self.assertEqual([names(page[field], key) for page in pages], [[name] for name in whole])
        self.assertEqual(names(api.ListRoles()["roles"])[-2:], ["paged-9", "paged-10"])
        self.assertEqual(names(api.ListNodes(order_by="name desc")["nodes"])[-2:], ["node-1", "node-0"])
        token = api.ListNodes(page_size=1)["next_page_token"]
        for method, more in [("ListNodes", {"order_by": "name desc"}), ("ListNodes", {"rack": "a"}), ("ListRacks", {})]:
            self.assertEqual(api.failure(method, page_token=token, **more), (*INVALID, "page_token"))
        for damaged in [token[:-4], token + "AAAA"]:
            self.assertEqual(api.failure("ListNodes", page_token=damaged), (*INVALID, "page_token"))

    def test_a_drained_node_loses_its_tasks_at_the_deadline(self):
        self.submit("drained", constraints=[{"attribute": "node", "values": ["node-0"]}])
        wait_for("the start", lambda: api.GetJob(job_id="drained")["state"] == "JOB_STATE_RUNNING")
        wait_for("the usage", lambda: (node := api.GetNode(node="node-0")).get("running_task_count") == node["free"].get("cpus") == 1)
        self.assertEqual(names(api.ListUsers()["users"]), [getpass.getuser()])
        self.assertEqual(api.DrainNodes(nodes=["node-0"]), {"running_task_count": "1", "nodes": ["node-0"]})
        self.assertEqual(names(api.ListNodes(states=["NODE_STATE_DRAINING"])["nodes"]), ["node-0"])
        api.DrainNodes(nodes=["node-0"], deadline="0s")
        wait_for("the drained node", lambda: state("node-0") == "DRAINED")
        self.assertIn("drain_deadline_time", api.GetNode(node="node-0"))
        self.assertEqual(names(wait_for("the queue", lambda: api.GetQueue().get("tasks")), "job_id"), ["drained"])
        self.assertEqual(api.ResumeNodes(nodes=["node-0", "node-1"])["resumed_count"], 1)
        self.assertEqual(state("node-0"), "UP")

    def test_a_node_and_its_rack_are_moved_and_the_node_is_removed(self):
        self.assertEqual(api.MoveNodes(nodes=["node-2"], rack="extra"), {"moved_count": 1})
        self.assertEqual(names(api.ListNodes(rack="extra")["nodes"]), ["node-2"])
        wait_for("the moved node", lambda: state("node-2") == "UP")
        extra, *others = api.ListRacks()["racks"]
        self.assertEqual(api.MoveRack(rack="extra", address=extra["address"]), {})
        address = next(rack["address"] for rack in others if rack["address"] != extra["address"])
        self.assertEqual(api.MoveRack(rack="extra", address=address), {"moved": True})
        wait_for("the moved rack", lambda: api.ListRacks()["racks"][0].get("address") == address)
        self.assertEqual(api.RemoveNode(node="node-2"), {})
        self.assertEqual(api.failure("GetNode", node="node-2"), (*NOT_FOUND, "node"))

    def test_the_overview_follows_the_cluster(self):
        first = api.GetOverview()
        self.assertEqual((first["rack_count"], first["queue_order"]), (len(api.ListRacks()["racks"]), "QUEUE_ORDER_PRIORITY"))
        watch = api.stream("WatchTopics", [{"overview": True}])
        self.addCleanup(watch.cancel)
        self.assertGreater(next(watch)["overview"]["sample_time"], "2020")
        self.submit("counted", command=["false"])

        def failures(overview):
            counts = overview["counters"].get("unsuccessful", [])
            return sum(int(each["count"]) for each in counts if each["reason"] == "FAILURE_REASON_EXIT_CODE")

        last = next(each["overview"] for each in watch if failures(each["overview"]) > failures(first))
        self.assertEqual(int(last["job_count"]), int(first.get("job_count", 0)) + 1)
        self.assertEqual(last["task_counts"]["failed"], first["task_counts"].get("failed", 0) + 1)

    def test_a_policy_is_returned_as_it_was_set(self):
        initial = api.GetPolicy()
        self.addCleanup(api.UpdatePolicy, policy=initial, reset_fields=["preempt", "user_shares"])
        plain = [{"factor": "PRIORITY_FACTOR_PRIORITY", "weight": 1, "unit": 1}]
        self.assertEqual(initial, {**RANKED, "backfill": True, "placement": "PLACEMENT_RULE_PACK", "terms": plain})
        label = {"factor": "PRIORITY_FACTOR_LABEL", "label": "team", "label_values": {"b": 2, "a": 1}, "label_default": -1}
        policy = {**RANKED, "preempt": True, "terms": [AGE, {**label, "weight": 0}], "user_shares": {"b": 3, "a": 2}}
        terms = [{**AGE, "weight": 1, "unit": 3600}, {**label, "weight": 0, "unit": 1}]
        changed = api.UpdatePolicy(policy=policy, reset_fields=["backfill"])
        self.assertEqual(changed, {**policy, "terms": terms, "placement": "PLACEMENT_RULE_PACK"})
        spread = {"placement": "PLACEMENT_RULE_SPREAD"}
        self.assertEqual(api.UpdatePolicy(policy=spread), {**policy, "terms": terms, **spread})
        changed = api.UpdatePolicy(policy=FCFS, reset_fields=["preempt", "terms", "user_shares"])
        self.assertEqual(changed, {**FCFS, "terms": plain, **spread})

    def test_a_pool_and_the_limits_are_returned_as_they_were_set(self):
        spec = {
            **POOL,
            **{"custom_resources": {"gpu": "2"}, "attributes": {"zone": "a"}, "max_machines": 0, "hourly_price": 0.5},
            **{"idle": "1s", "finish_within": "2s", "join_within": "3s", "keep_outputs": "4s", "options_json": "{}"},
            **{"package_url": "https://a", "package_sha256": "0" * 64, "agent_arguments": ["--private-tmp"]},
        }
        self.assertEqual([pool["spec"] for pool in api.SetPools(pools=[spec])["pools"]], [spec])
        # /bin/true prints no list.
        wait_for("the error", lambda: api.ListPools()["pools"][0].get("error_code") == "failed")
        self.assertEqual(api.RemovePool(pool="spot"), {})
        self.assertEqual(api.UpdatePoolLimit(max_machine_duration="7200s")["max_machines"], 10)
        self.assertEqual(api.UpdatePoolLimit(max_machines=3)["max_machine_duration"], "7200s")
        self.assertEqual(api.GetPoolLimit()["max_machines"], 3)
        self.assertNotIn("max_machine_duration", api.UpdatePoolLimit(max_machine_duration="0s"))

    def test_a_role_keeps_the_settings_that_a_request_leaves_out(self):
        def update(**fields):
            role = api.UpdateRole(role="research", **fields)
            return role["weight"], role.get("guarantee"), role.get("limit")

        limit = {"cpus": 2.5, "disk_bytes": "0"}
        self.assertEqual(update(guarantee={"cpus": 1}, limit=limit), (1, {"cpus": 1}, limit))
        self.assertEqual(update(weight=2), (2, {"cpus": 1}, limit))
        self.assertEqual(update(guarantee={}, limit={}), (2, None, None))
        api.ResetRole(role="research")
        self.assertNotIn("research", names(api.ListRoles()["roles"]))

    def test_a_token_works_until_it_is_revoked(self):
        made = api.CreateToken(user="ada")
        self.assertIn(f"token={made['secret']}\n", made["login"])
        self.assertEqual(Client(made["secret"]).GetCaller(), {"user": "ada", "access_level": "ACCESS_LEVEL_USER"})
        invited = api.CreateInvitation(machine_count=3, lifetime="3000s")
        self.assertEqual((invited["token"]["kind"], invited["token"]["remaining_uses"]), ("TOKEN_KIND_INVITATION", "3"))
        self.assertLess(invited["token"]["expire_time"], made["token"]["expire_time"])
        for token in [made["token"], invited["token"]]:
            self.assertIn(token, api.ListTokens()["tokens"])
            self.assertEqual(api.RevokeToken(token_id=token["token_id"]), token)
            self.assertNotIn(token, api.ListTokens().get("tokens", []))
        self.assertEqual(Client(made["secret"]).failure("GetCaller")[1], "denied")

    def test_the_version_is_that_of_the_command(self):
        version = output_of("reeve", "--version").strip()
        package = methods()["GetVersion"].containing_service.file.package
        self.assertEqual(api.GetVersion(), {"version": version, "api_packages": [package]})


def test_up_gives_up_at_once_if_the_master_rejects_its_files():
    cluster = Cluster()
    data = cluster.directory / "data"
    cluster.up("--data", data, "--address", free_address(), "--stop-tasks")
    cluster.close()
    for name in "journal", "snapshots":
        shutil.rmtree(data / "master" / name)
    ended = cluster.try_reeve("up", "--data", data)
    assert (ended.returncode, ended.stderr.count("master exited"), ended.stderr.count("hint: ")) == (6, 1, 1), ended.stderr
