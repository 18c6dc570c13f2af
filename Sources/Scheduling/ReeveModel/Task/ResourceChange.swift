/// New resources for a running task.
package struct ResourceChange: Hashable, Sendable {
  package enum Amount: Hashable, Sendable {
    case to(Int64)
    /// Adds the amount to the current one. Negative: subtracts.
    case by(Int64)

    /// Parses `4GiB`, `+2GiB` or `-500m`. `amount` parses the text after the sign.
    package init(
      parsing text: String,
      _ amount: (String) throws(Refusal) -> Int64
    ) throws(Refusal) {
      switch text.first {
      case "+": self = .by(try amount(String(text.dropFirst())))
      case "-": self = .by(-(try amount(String(text.dropFirst()))))
      default: self = .to(try amount(text))
      }
    }

    fileprivate func applied(to oldAmount: Int64) -> Int64 {
      switch self {
      case .to(let newAmount): newAmount
      case .by(let increase): oldAmount + increase
      }
    }
  }

  /// Thousandths of a core. `nil`: unchanged.
  package var cpuMillis: Amount?
  /// Bytes. `nil`: unchanged.
  package var memory: Amount?
  /// Bytes. `nil`: unchanged.
  package var disk: Amount?

  package init(cpuMillis: Amount? = nil, memory: Amount? = nil, disk: Amount? = nil) {
    self.cpuMillis = cpuMillis
    self.memory = memory
    self.disk = disk
  }

  /// Whether applying the change twice has another result than applying it once.
  package var isRelative: Bool {
    [cpuMillis, memory, disk].contains { if case .by = $0 { true } else { false } }
  }

  package func applied(to oldResources: Resources) -> Resources {
    Resources(
      cpuMillis: cpuMillis?.applied(to: oldResources.cpuMillis) ?? oldResources.cpuMillis,
      memory: memory?.applied(to: oldResources.memory) ?? oldResources.memory,
      disk: disk?.applied(to: oldResources.disk) ?? oldResources.disk
    )
  }
}
