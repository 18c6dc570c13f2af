/// The resources that an attempt holds, if they aren't those of its request.
package struct AttemptSize: Hashable, Sendable {
  /// The total on all its nodes.
  package var resources: Resources
  /// `.none`: since the start of the attempt.
  package var since: WallTime
  /// The resource time before `since`, minus that of the request. It is negative if the attempt was smaller.
  package var earlierExcess = UsageSum.ResourceTime()

  package init(_ resources: Resources, since: WallTime = .none) {
    self.resources = resources
    self.since = since
  }

  /// The size that follows this one.
  package func replaced(by resources: Resources, at now: WallTime, request: Resources) -> AttemptSize {
    var next = AttemptSize(resources, since: max(now, since))
    next.earlierExcess = excess(
      over: request,
      after: TimeSpan(microseconds: next.since.microseconds - since.microseconds)
    )
    return next
  }

  /// The mean amounts that an ended attempt has held beyond its request.
  package func meanExcess(over request: Resources, until end: TaskEnd) -> UsageSum.ResourceTime {
    var mean = UsageSum.ResourceTime()
    guard end.runTime > .zero else { return mean }
    // The master's clock gives `since`, and the node's clock the other times.
    let micros = (end.ended.microseconds - since.microseconds).clamped(to: 0...end.runTime.microseconds)
    mean.add(excess(over: request, after: .microseconds(micros)), times: 1 / end.runTime.seconds)
    return mean
  }

  private func excess(over request: Resources, after time: TimeSpan) -> UsageSum.ResourceTime {
    var excess = earlierExcess
    excess.add(UsageSum.ResourceTime(ResourceSet(resources - request)), times: time.seconds)
    return excess
  }
}
