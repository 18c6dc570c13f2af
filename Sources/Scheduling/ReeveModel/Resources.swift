/// Amounts of CPU, memory and disk.
@usableFromInline package struct Resources: Hashable, Sendable, CustomStringConvertible {
  /// Thousandths of a core.
  @usableFromInline package var cpuMillis: Int64
  /// Bytes.
  @usableFromInline package var memory: Int64
  /// Bytes.
  @usableFromInline package var disk: Int64

  @inlinable package init(cpuMillis: Int64 = 0, memory: Int64 = 0, disk: Int64 = 0) {
    self.cpuMillis = cpuMillis
    self.memory = memory
    self.disk = disk
  }

  @inlinable package static var zero: Resources { Resources() }

  // Addition saturates because a million tasks may request 1 EiB each.
  @inlinable package static func + (a: Resources, b: Resources) -> Resources {
    Resources(
      cpuMillis: a.cpuMillis.saturatingAdd(b.cpuMillis),
      memory: a.memory.saturatingAdd(b.memory),
      disk: a.disk.saturatingAdd(b.disk)
    )
  }

  @inlinable package static func - (a: Resources, b: Resources) -> Resources {
    Resources(
      cpuMillis: a.cpuMillis.saturatingSubtract(b.cpuMillis),
      memory: a.memory.saturatingSubtract(b.memory),
      disk: a.disk.saturatingSubtract(b.disk)
    )
  }

  @inlinable package static func * (a: Resources, n: Int) -> Resources {
    let factor = Int64(n)
    return Resources(
      cpuMillis: a.cpuMillis.saturatingMultiply(factor),
      memory: a.memory.saturatingMultiply(factor),
      disk: a.disk.saturatingMultiply(factor)
    )
  }

  @inlinable package static func += (a: inout Resources, b: Resources) { a = a + b }
  @inlinable package static func -= (a: inout Resources, b: Resources) { a = a - b }

  /// Whether each amount is at most the one in `room`.
  @inlinable package func fits(in room: Resources) -> Bool {
    cpuMillis <= room.cpuMillis && memory <= room.memory && disk <= room.disk
  }

  /// Whether all amounts are at least zero.
  @inlinable package var isNonNegative: Bool { cpuMillis >= 0 && memory >= 0 && disk >= 0 }

  /// The amounts, with negative ones replaced by zero.
  @inlinable package var orZero: Resources {
    Resources(cpuMillis: max(0, cpuMillis), memory: max(0, memory), disk: max(0, disk))
  }

  /// The amounts, clamped to the range that other processes accept.
  package var clamped: Resources {
    Resources(
      cpuMillis: cpuMillis.clamped(to: Limits.freeAmounts),
      memory: memory.clamped(to: Limits.freeAmounts),
      disk: disk.clamped(to: Limits.freeAmounts)
    )
  }

  /// The smaller of both values for each amount.
  @inlinable package func minimum(_ other: Resources) -> Resources {
    Resources(
      cpuMillis: min(cpuMillis, other.cpuMillis),
      memory: min(memory, other.memory),
      disk: min(disk, other.disk)
    )
  }

  /// The larger of both values for each amount.
  @inlinable package func maximum(_ other: Resources) -> Resources {
    Resources(
      cpuMillis: max(cpuMillis, other.cpuMillis),
      memory: max(memory, other.memory),
      disk: max(disk, other.disk)
    )
  }

  /// The amounts times `factor`, rounded towards zero.
  package func scaled(by factor: Double) -> Resources {
    // Converting `Int64.max` to `Double` rounds it up, out of range.
    func scaled(_ amount: Int64) -> Int64 {
      Int64(exactly: (Double(amount) * factor).rounded(.towardZero)) ?? amount
    }
    return Resources(cpuMillis: scaled(cpuMillis), memory: scaled(memory), disk: scaled(disk))
  }

  /// How many times `self` fits in `room`. `Int.max`: all amounts are zero.
  @inlinable package func count(in room: Resources) -> Int {
    guard room.isNonNegative else { return 0 }
    var fittingCount = Int64.max
    if cpuMillis > 0 { fittingCount = min(fittingCount, room.cpuMillis / cpuMillis) }
    if memory > 0 { fittingCount = min(fittingCount, room.memory / memory) }
    if disk > 0 { fittingCount = min(fittingCount, room.disk / disk) }
    return Int(fittingCount)
  }

  /// How many times `self` must be added to `room` to make all amounts nonnegative.
  ///
  /// `Int.max`: no number is enough.
  @inlinable package func count(lackingIn room: Resources) -> Int {
    var fittingCount = 0
    for (amount, free) in [(cpuMillis, room.cpuMillis), (memory, room.memory), (disk, room.disk)]
    where free < 0 {
      guard amount > 0 else { return .max }
      fittingCount = max(fittingCount, Int(amount.saturatingSubtract(free).saturatingSubtract(1) / amount))
    }
    return fittingCount
  }

  @usableFromInline package var description: String {
    "\(cpuMillis)m cpu, \(memory) B memory, \(disk) B disk"
  }
}
