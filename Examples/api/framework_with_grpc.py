"""A framework that runs five tasks. It needs only grpcio."""
import os, queue, uuid
from pathlib import Path

import grpc
from reeve.api.v1 import framework_service_pb2 as pb, framework_service_pb2_grpc, task_pb2

credentials = grpc.composite_channel_credentials(
    grpc.ssl_channel_credentials(Path(os.environ["API_CA_FILE"]).read_bytes()),
    grpc.access_token_call_credentials(os.environ["API_TOKEN"]))
channel = grpc.secure_channel(os.environ["API_ADDRESS"], credentials, [("grpc.ssl_target_name_override", "reeve")])
requests = queue.SimpleQueue()
session = framework_service_pb2_grpc.FrameworkServiceStub(channel).OpenSession(iter(requests.get, None))

def send(**request):
    requests.put(pb.OpenSessionRequest(**request))

frames, sent, ended = list(range(5)), {}, set()
send(subscribe={"framework_id": f"render-{uuid.uuid4()}"})
send(set_demand={"demands": [{"resources": {"cpus": 1, "memory_bytes": 64 << 20}, "count": len(frames)}]})
for event in session:
    if event.HasField("heartbeat"):
        send(heartbeat={})
    for offer in event.offers.offers:
        sent[offer.offer_id], frames = frames[: offer.count], frames[offer.count :]
        if tasks := [{"task_id": f"frame-{n}", "command": ["echo", str(n)]} for n in sent[offer.offer_id]]:
            send(serial=offer.offer_id, accept={"offer_ids": [offer.offer_id], "tasks": tasks})
    if event.reply.HasField("error"):
        if event.reply.error.code != "conflict":
            raise SystemExit(event.reply.error.message)
        frames += sent.pop(event.reply.serial)  # The offer has ended. Another one will come.
    for update in event.updates.updates:
        print(f"{update.task_id}: {task_pb2.TaskState.Name(update.state)}")
        send(acknowledge={"update_ids": [update.update_id]})
        if update.state not in (task_pb2.TASK_STATE_PENDING, task_pb2.TASK_STATE_RUNNING):
            ended.add(update.task_id)
    if len(ended) == 5:
        requests.put(None)  # The master ends the session and removes the framework.
