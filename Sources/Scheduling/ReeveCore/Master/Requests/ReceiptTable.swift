import DequeModule
import ReeveModel

/// The receipts of each user's recent commands.
struct ReceiptTable: Equatable, Sendable {
  /// The limit is per user, so that one user can't displace the receipts of another.
  private static let receiptsMax = 10_000
  /// Longer than a client waits for a master.
  private static let hoursKept: Int64 = 24

  private struct Receipts: Equatable, Sendable {
    var byKey: [UInt64: CommandReceipt] = [:]
    /// Oldest first.
    var keys: Deque<UInt64> = []

    mutating func add(_ receipt: CommandReceipt) {
      guard byKey[receipt.id.key] == nil else { return }
      // Jobs are archived in any order, but receipts expire from the front.
      var receipt = receipt
      if let last = keys.last.flatMap({ byKey[$0] }) { receipt.issued = max(receipt.issued, last.issued) }
      byKey[receipt.id.key] = receipt
      keys.append(receipt.id.key)
      if keys.count > receiptsMax { byKey[keys.removeFirst()] = nil }
    }

    mutating func remove(before hour: Int64) {
      while let key = keys.first, byKey[key]?.hour ?? 0 < hour { byKey[keys.removeFirst()] = nil }
    }
  }

  private var byUser: [String: Receipts] = [:]
  private var latestHour: Int64 = 0

  /// `nil`: the command is new.
  func receipt(for id: CommandID) -> Result<CommandReceipt, Refusal>? {
    byUser[id.user]?.byKey[id.key].map { $0.id == id ? .success($0) : .failure(.reusedRequestID) }
  }

  /// The first receipt of each hour removes the expired ones, so that a replay needs no clock.
  mutating func add(_ receipt: CommandReceipt) {
    guard receipt.hour >= latestHour - Self.hoursKept else { return }
    if receipt.hour > latestHour {
      latestHour = receipt.hour
      for user in Array(byUser.keys) { byUser[user]?.remove(before: receipt.hour - Self.hoursKept) }
      byUser = byUser.filter { !$0.value.keys.isEmpty }
    }
    byUser[receipt.id.user, default: Receipts()].add(receipt)
  }

  func forEachPart(_ body: (SnapshotPart) throws -> Void) rethrows {
    for (_, receipts) in byUser.sorted(by: { $0.key < $1.key }) {
      try body(.receipts(receipts.keys.compactMap { receipts.byKey[$0] }))
    }
  }
}

extension CommandReceipt {
  fileprivate var hour: Int64 { issued.microseconds / TimeSpan.seconds(3_600).microseconds }
}
