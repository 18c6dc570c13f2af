/// A signal that a user sends to a task.
package struct TaskSignal: Hashable, Sendable {
  /// The raw values are those of the public API and of the supervisor.
  package enum Target: UInt8, CaseIterable, Sendable {
    case command = 1
    /// The ranks of `srun`.
    case steps
    case all
  }

  package var number: UInt8
  package var target: Target

  /// The signals of Linux, from number 1 on. Real-time signals have only numbers.
  private static let names = """
    HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU \
    URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS
    """.split(separator: " ")
  package static let numbers: ClosedRange<UInt8> = 1...64

  package init(number: UInt8, to target: Target) {
    self.number = number
    self.target = target
  }

  /// `SIGUSR1`, `usr1` and `10` mean the same signal.
  package init(parsing text: String, to target: Target) throws(Refusal) {
    let name = text.uppercased().dropFirst(text.uppercased().hasPrefix("SIG") ? 3 : 0)
    guard let number = Self.names.firstIndex(of: name).map({ UInt8($0 + 1) }) ?? UInt8(text),
      Self.numbers.contains(number)
    else {
      throw Refusal(
        .invalid,
        field: "signal",
        "invalid signal \(text.quoted)",
        hint: "use a name such as USR1, or a number from 1 to \(Self.numbers.upperBound)"
      )
    }
    self.init(number: number, to: target)
  }
}
