package import ReeveModel

/// One measurement of a node's disk.
package struct DiskSample: Hashable, Sendable {
  package enum Pressure: Comparable, Sendable {
    case normal
    /// Less than twice the reserve is free.
    case nearlyFull
    /// Less than the reserve is free.
    case low
  }

  package var free: DiskUse
  /// The bytes and inodes that should stay free.
  package var reserve: DiskUse
  /// The attempts with a request, if they were measured.
  package var usageByAttempt: [AttemptID: DiskUse]
  /// The attempts that `DiskEviction` has chosen.
  package var victims: [AttemptID] = []

  /// Without a reserve, the disk is low when it is full.
  private static let significantMin = DiskUse(bytes: 1 << 20, files: 16)
  /// A use below this part of the reserve is never blamed for a lack of space.
  private static let reserveDivisor: Int64 = 8

  package init(free: DiskUse, reserve: DiskUse = DiskUse(), usageByAttempt: [AttemptID: DiskUse] = [:]) {
    self.free = free
    self.reserve = reserve
    self.usageByAttempt = usageByAttempt
  }

  package var pressure: Pressure { max(pressure(on: \.bytes), pressure(on: \.files)) }

  package var isLow: Bool { pressure == .low }

  /// Whether inodes are scarcer than bytes.
  package var lacksInodes: Bool { pressure(on: \.files) > pressure(on: \.bytes) }

  /// The smallest amount that can be blamed.
  package var significantAmount: Int64 {
    max(amount(of: reserve) / Self.reserveDivisor, amount(of: Self.significantMin))
  }

  /// The bytes of a use, or its files if those are scarcer.
  package func amount(of use: DiskUse) -> Int64 { lacksInodes ? use.files : use.bytes }

  /// The pressure on the scarcer of both, if an amount of it became free.
  func pressure(afterFreeing freed: Int64) -> Pressure { pressure(on: amount, freed: freed) }

  private func pressure(on part: (DiskUse) -> Int64, freed: Int64 = 0) -> Pressure {
    let left = part(free).saturatingAdd(freed)
    if left < max(part(reserve), part(Self.significantMin)) { return .low }
    return left / 2 < part(reserve) ? .nearlyFull : .normal
  }
}
