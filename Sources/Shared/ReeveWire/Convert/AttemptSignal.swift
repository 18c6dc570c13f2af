import ReeveModel

extension Reeve_V1_AttemptSignal {
  init(_ sent: AttemptSignal) {
    self.init()
    attempt = sent.attempt.rawValue
    signal = UInt32(sent.signal.number)
    target = UInt32(sent.signal.target.rawValue)
  }
}

extension AttemptSignal {
  init(wire: Reeve_V1_AttemptSignal) throws(WireError) {
    let number = UInt8(clamping: wire.signal)
    guard TaskSignal.numbers.contains(number),
      let target = TaskSignal.Target(rawValue: UInt8(clamping: wire.target))
    else { throw WireError("signal", "invalid signal \(wire.signal) or target \(wire.target)") }
    self.init(TaskSignal(number: number, to: target), for: AttemptID(wire.attempt))
  }
}
