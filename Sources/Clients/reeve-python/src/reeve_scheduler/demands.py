"""The demand of a framework, which each new session needs again."""

from collections import Counter
from collections.abc import Container, Iterator

from ._api import framework_service_pb2 as pb
from .model import Offer


class DemandLog:
    """The last accepted demand and all later ones, minus the slices used since. The keys are the serials of requests."""

    def __init__(self) -> None:
        self.demands: dict[int, pb.SetDemand] = {}
        self.accepts: dict[int, list[Offer]] = {}
        """The offers of unanswered accepts."""

    def requests(self, unanswered: Container[int]) -> Iterator[pb.OpenSessionRequest]:
        """Yields the requests that restore the demand."""
        for serial, message in self.demands.items():
            request = pb.OpenSessionRequest(serial=serial if serial in unanswered else 0, set_demand=message)
            for demand in request.set_demand.demands:
                # No caller would see a rejection.
                demand.allow_pending |= not request.serial
            yield request

    def apply(self, reply: pb.SessionReply) -> bool:
        """Follows the master's change of the demand. Returns whether the master needs `requests` again."""
        offers = self.accepts.pop(reply.serial, [])
        if reply.HasField("error"):
            self.demands.pop(reply.serial, None)
        elif reply.serial in self.demands:
            self.demands = {serial: message for serial, message in self.demands.items() if serial >= reply.serial}
        elif offers:
            used = _used_slices(offers, reply)
            for serial, message in self.demands.items():
                for demand in message.demands if serial < reply.serial else ():
                    demand.count = max(0, demand.count - used[demand.key])
            return not reply.used_slices
        return False


def _used_slices(offers: list[Offer], reply: pb.SessionReply) -> Counter[int]:
    """Counts by demand key. The reply to a repeated accept lacks the numbers, so each task then counts as one slice."""
    used: Counter[int] = Counter()
    reported = iter(reply.used_slices)
    for offer in offers:
        used[offer.key] += next(reported, min(offer.count, reply.count - used.total()))
    return used
