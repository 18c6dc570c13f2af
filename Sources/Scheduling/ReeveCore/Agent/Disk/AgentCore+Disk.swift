import ReeveModel

// Follows the free disk space, and stops attempts that use too much of it.
extension AgentCore {
  /// The longest grace period while space is low, because the attempt may continue to write.
  private static let graceOnFullDisk = TimeSpan.seconds(1)

  mutating func measured(_ sample: DiskSample, at now: Now) {
    let beyondRequest = sample.usageByAttempt.filter { attempt, usage in
      attempts[attempt].map { $0.resources.disk > 0 && usage.bytes > $0.resources.disk } ?? false
    }.keys
    for attempt in sample.victims { attempts.shortenGrace(of: attempt, to: Self.graceOnFullDisk) }
    for attempt in Set(beyondRequest).union(sample.victims).sorted()
    where attempts[attempt]?.kill == FailureReason.none {
      turn.kills.append(KillCommand(attempt: attempt, reason: .outOfDisk))
    }
    // Samples are more frequent than health checks, so the node returns soon after it has made room.
    if isDiskFull, !sample.isLow { checked(.disk, nil) }
    files.disk.recordSample(sample, attempts)
    updateUsableDisk()
    startWaiting(at: now)
  }

  mutating func updateUsableDisk() {
    let usable = files.disk.usableBytes(for: attempts)
    guard usable != attempts.usableDisk else { return }
    attempts.limitDisk(to: usable)
    outbox.enqueue(usableDisk: usable)
  }
}
