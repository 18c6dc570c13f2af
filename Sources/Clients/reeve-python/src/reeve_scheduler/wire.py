"""Converts between the values of `model` and the messages of `FrameworkService`."""

import time
from collections.abc import Iterable

from ._api import common_pb2, task_pb2
from ._api import framework_service_pb2 as pb
from .client.spec import duration, encode_constraints, encode_image, texts
from .client.status import FailureReason, TaskState, decode_word
from .model import Demand, FileLocation, InverseOffer, InverseOfferReason, Offer, Resources, Update


def demand(demands: Iterable[Demand]) -> pb.SetDemand:
    """Encodes demands. Raises `ReeveError` for an invalid amount."""
    return pb.SetDemand(
        demands=[
            pb.Demand(
                key=demand.key,
                resources=common_pb2.Resources(
                    cpus=demand.shape.cpu_millis / 1_000, memory_bytes=demand.shape.memory, disk_bytes=demand.shape.disk
                ),
                count=demand.count,
                constraints=encode_constraints(demand.constraints),
                prefer=encode_constraints(demand.prefer, "prefer"),
                preferred_racks=texts(demand.racks),
                preference_timeout=duration(demand.wait, f"demands[{index}].wait"),
                pinned=demand.pinned,
                gpus=demand.shape.gpus,
                custom_resources=demand.shape.resources,
                inputs=texts(demand.inputs),
                image=encode_image(demand.image, "image"),
                driver=demand.driver,
                allow_pending=demand.allow_pending,
                nodes=demand.nodes,
                same_rack=demand.same_rack,
            )
            for index, demand in enumerate(demands)
        ]
    )


def offer(message: pb.Offer) -> Offer:
    """Decodes an offer. Its lifetime starts now. Raises `ReeveError` for an invalid amount."""
    size = message.resources
    return Offer(
        id=message.offer_id,
        key=message.demand_key,
        shape=Resources(size.cpus, size.memory_bytes, size.disk_bytes, message.gpus, message.custom_resources),
        count=message.count,
        rack=message.rack,
        pinned=message.node != "",
        node=message.node,
        expires=time.monotonic() + message.ttl.ToNanoseconds() / 1e9,
        host=message.host,
        nodes=tuple(message.nodes),
        attributes=dict(message.attributes),
    )


def decline(offers: Iterable[Offer], span: float | str) -> pb.DeclineOffers:
    """Encodes a decline. Raises `ReeveError` for an invalid duration."""
    return pb.DeclineOffers(offer_ids=[offer.id for offer in offers], duration=duration(span, "duration"))


def inverse_offer(message: pb.InverseOffer) -> InverseOffer:
    """Decodes an inverse offer. Its remaining time starts now."""
    reason = decode_word(pb.InverseOfferReason, InverseOfferReason, message.reason)
    deadline = time.monotonic() + message.time_left.ToNanoseconds() / 1e9 if message.HasField("time_left") else None
    return InverseOffer(message.node, tuple(message.task_ids), reason, deadline, message.rescinded)


def location(message: pb.FileLocation) -> FileLocation:
    """Decodes the location of a file."""
    return FileLocation(message.input, message.size_bytes, tuple(message.nodes), tuple(message.racks))


def update(message: pb.TaskUpdate) -> Update:
    """Decodes an update."""
    return Update(
        task=message.task_id,
        state=decode_word(task_pb2.TaskState, TaskState, message.state) if message.state else None,
        reason=decode_word(common_pb2.FailureReason, FailureReason, message.reason) if message.reason else None,
        exit_code=message.exit_code if message.HasField("exit_code") else None,
        signal=message.signal if message.HasField("signal") else None,
        node=message.node,
        attempt=message.attempt_id,
        id=message.update_id,
        message=message.message,
        resource_ids={name: tuple(ids.split(",")) for name, ids in message.resource_ids.items()},
    )
