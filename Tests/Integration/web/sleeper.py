"""A framework for the pages that show offers and shares."""

import contextlib
import threading
import time

import grpc
from api.reflected import Client, Session


class Sleeper:
    """Runs `count` sleeping tasks. It declines its first offers, and reconnects until this process ends."""

    def __init__(self, name, role, count, cpus=1, declines=0, address=None):
        self.subscription = {"framework_id": name, "role": role, "failover_timeout": "3000s"}
        self.resources = {"cpus": cpus, "memory_bytes": 64 << 20}
        self.count, self.declines, self.client = count, declines, Client(address=address)
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        while True:
            with contextlib.suppress(grpc.RpcError), contextlib.closing(Session(self.client, **self.subscription)) as session:
                session.send(set_demand={"demands": [{"key": 1, "resources": self.resources, "count": self.count}]})
                while True:
                    for offer in session.next("offers")["offers"]:
                        self.answer(session, offer)
            time.sleep(0.2)

    def answer(self, session, offer):
        offer_ids = [offer["offer_id"]]
        if self.declines:
            self.declines -= 1
            session.send(decline={"offer_ids": offer_ids})
            return
        tasks = [{"task_id": f"worker-{offer['offer_id']}-{i}", "command": ["sleep", "3000"]} for i in range(offer["count"])]
        self.count -= int(session.ask(accept={"offer_ids": offer_ids, "tasks": tasks}).get("count", 0))
