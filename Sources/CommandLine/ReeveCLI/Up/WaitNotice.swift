/// Says what a command waits for: after 5 s, and then at growing intervals.
struct WaitNotice {
  private var pause = Duration.seconds(5)
  private var next = ContinuousClock.now + .seconds(5)

  /// - Parameter reason: what the command waits for, such as `the master`.
  mutating func announce(_ reason: @autoclosure () -> String) {
    guard ContinuousClock.now >= next else { return }
    pause *= 2
    next = .now + pause
    StandardError.write("reeve: waiting for \(reason())\n")
  }
}
