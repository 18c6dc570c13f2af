import ReeveModel

// Follows the free disk space, and stops attempts that use too much of it.
extension AgentCore {
  /// The longest grace period while space is low, because the attempt may continue to write.
  private static let graceOnFullDisk = TimeSpan.seconds(1)

  mutating func measured(_ sample: DiskSample, at now: Now) {
    var victims = sample.usageByAttempt.filter { attempt, usage in
      attempts[attempt].map { $0.resources.disk > 0 && usage.bytes > $0.resources.disk } ?? false
    }.keys.sorted()
    // An attempt stays the largest consumer until it has ended, so that only one at a time is stopped.
    if let largest = sample.largestConsumer(request: { attempts[$0]?.resources.disk }) {
      attempts.shortenGrace(of: largest, to: Self.graceOnFullDisk)
      victims.append(largest)
    }
    for attempt in victims where attempts[attempt]?.kill == FailureReason.none {
      turn.kills.append(KillCommand(attempt: attempt, reason: .outOfDisk))
    }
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
