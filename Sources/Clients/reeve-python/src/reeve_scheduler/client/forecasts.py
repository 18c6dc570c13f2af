"""The expected times of jobs and tasks."""

from dataclasses import dataclass
from datetime import UTC, datetime

from .._api import analysis_pb2 as pb


@dataclass(frozen=True, slots=True)
class ForecastTime:
    """A start or an end. `likely` follows from known run times, and `late` from the time limits.

    Without `likely`, `obstacle` is "unknown-run-time" of `blocking_task`, "horizon" at `not_before`, or "needs-change".
    """

    likely: datetime | None
    late: datetime | None
    not_before: datetime | None
    obstacle: str
    blocking_task: str


@dataclass(frozen=True, slots=True)
class Forecast:
    """The next start and the last end, if still to come. `advice` maps commands to earlier starts, the best first."""

    start: ForecastTime | None
    end: ForecastTime | None
    nodes: tuple[str, ...]
    advice: dict[str, ForecastTime]


def decode_forecast(forecast: pb.Forecast) -> Forecast:
    """Converts a message of the API."""
    start, end = (_decode_time(time) if time.ByteSize() else None for time in (forecast.start, forecast.end))
    advice = {item.command: _decode_time(item.start) for item in forecast.advice}
    return Forecast(start, end, tuple(forecast.nodes), advice)


def _decode_time(time: pb.ForecastTime) -> ForecastTime:
    stamps = time.likely_time, time.late_time, time.not_before_time
    likely, late, not_before = (stamp.ToDatetime(UTC) if stamp.seconds else None for stamp in stamps)
    names = {number: name.removeprefix("FORECAST_OBSTACLE_") for name, number in pb.ForecastObstacle.items()}
    obstacle = "" if likely else names.get(time.obstacle, "unknown").lower().replace("_", "-")
    return ForecastTime(likely, late, not_before, obstacle, time.blocking_task)
