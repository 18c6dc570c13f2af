"""An emulated region within an isolated sandbox, and clusters that get their machines from it."""

import hashlib
import itertools
import json
import logging
import os
import shutil
import subprocess
import threading
from pathlib import Path

# Loading moto's thousand images would take seconds.
os.environ["MOTO_EC2_LOAD_DEFAULT_AMIS"] = "false"

import access
import ec2
from instances import HOST, METADATA, Instances
from moto.ec2.models.amis import Ami
from support import BASE, Cluster, wait_for
from werkzeug.serving import make_server
from werkzeug.wrappers import Response


def serve(host, port, application):
    threading.Thread(target=make_server(host, port, application, threaded=True).serve_forever, daemon=True).start()


class Cloud:
    own_image = "ami-0000000000000b456"

    def __init__(self):
        logging.getLogger("werkzeug").setLevel(logging.ERROR)
        shutil.copy(Path(__file__).with_name("boot"), BASE)
        self.instances = Instances(ec2.REGION, access.make_role("reeve-master"))
        self.ec2 = ec2.EC2(self.instances.boot, self.instances.halt)
        self.make_resources()
        self.make_profiles()
        package = self.make_package()
        self.package = {"package": f"http://{HOST}/reeve.tar.gz", "packageSHA256": hashlib.sha256(package).hexdigest()}
        serve(HOST, 80, Response(package))
        serve(HOST, 4566, self.ec2)
        serve(METADATA, 80, self.instances)

    def make_resources(self):
        backend = self.ec2.backend
        backend.amis[self.own_image] = Ami(backend, self.own_image, architecture="x86_64", root_device_name="/dev/sda1")
        self.subnets = [subnet.id for subnet in backend.describe_subnets()][:2]
        self.group = backend.create_security_group("reeve", "Reeve").id
        access.make_role("reeve-node")

    def make_profiles(self):
        """Without a profile, a master has the role of its instance."""
        profiles = {
            "wrong": {**access.make_role("wrong"), "SecretAccessKey": "wrong"},
            "expired": access.make_role("expired"),
            "no-run": access.make_role("no-run", without="ec2:RunInstances"),
        }
        access.expired_keys.add(profiles["expired"]["AccessKeyId"])
        form = "[{}]\naws_access_key_id={AccessKeyId}\naws_secret_access_key={SecretAccessKey}\naws_session_token={Token}\n"
        (BASE / ".aws").mkdir()
        (BASE / ".aws/credentials").write_text("".join(form.format(name, **keys) for name, keys in profiles.items()))

    def make_package(self):
        """Its program notes the start of an agent, and runs the real one. Unpacking that would take seconds."""
        program = BASE / "reeve-0.1.0/bin/reeve"
        program.parent.mkdir(parents=True)
        program.write_text(
            f'#!/bin/sh\necho $(date +%s.%N) $$ >>{BASE}/$REEVE_NODE_NAME/starts\nexec {BASE}/bin/reeve "$@"\n'
        )
        program.chmod(0o755)
        return subprocess.run(["tar", "-cz", "-C", BASE, "reeve-0.1.0"], check=True, capture_output=True).stdout

    def machines(self, pool):
        return [self.instances[launch.id] for launch in self.ec2.launches_of(pool) if launch.id in self.instances]

    def living(self, pool):
        return [machine for machine in self.machines(pool) if not machine.halted]


class Server(Cluster):
    """A server without nodes."""

    ports = itertools.count(7000, 100)

    def __init__(self, cloud):
        self.cloud, self.pools, port = cloud, set(), next(self.ports)
        super().__init__(BASE / f"cluster-{port}", HOME=BASE, AWS_ENDPOINT_URL_EC2=f"http://{HOST}:4566")
        (self.directory / "shared").mkdir(parents=True)
        (self.directory / "shared").chmod(0o777)
        self.defaults["cwd"] = self.directory / "shared"
        self.environment.update(REEVE_DATA=self.directory / "data", REEVE_ADDRESS=f"{HOST}:{port}", REEVE_CONNECT_TIMEOUT="2m")
        self.server = self.start("server", "reeve", "server", "--address", f"{HOST}:{port}")
        wait_for("the server", lambda: self.try_reeve("pools").returncode == 0)

    def pool(self, name, options, **settings):
        """The description of a pool. The agents offer little memory, because they all share this machine."""
        defaults = {"provider": "aws", "cpus": 2, "memory": "512MiB", "idle": "1h", **self.cloud.package}
        defaults["agentArguments"] = ["--run-as", "nobody", "--min-free-disk", "0B"]
        return {"name": name, **defaults, "options": options, **settings}

    def set_pools(self, *pools):
        self.pools.update(pool["name"] for pool in pools)
        self.reeve("pools", "set", "-f", "-", input=json.dumps({"pools": pools}))

    def status(self, name):
        return next(pool for pool in self.json("pools") if pool["name"] == name)

    def submit(self, job, *options, script="true"):
        self.reeve("submit", "--id", job, "--sandbox", *options, "--", "sh", "-c", script)

    def wait_until_empty(self, pool):
        wait_for(f"the end of all instances of {pool}", lambda: not self.cloud.living(pool))
        phases = ["ordered", "starting", "running", "stopping"]
        wait_for(f"an empty pool {pool}", lambda: not any(map(self.status(pool).get, phases)))

    @property
    def machines(self):
        return [machine for pool in self.pools for machine in self.cloud.living(pool)]

    def close(self):
        super().close()
        for machine in self.machines:
            self.cloud.ec2.end(machine.id)
