import Glibc
import ReeveModel
import Synchronization

/// Which items of a node have their second copy on which other disk, the item's partner.
///
/// `partners/DISK` in the node's directory lists the items of one partner. The lists aren't synced, and errors
/// are ignored, because a missing entry only makes the node offer its item again.
package final class PartnerLedger: Sendable {
  private let directory: String
  /// The disks that have a list. It is locked while a list changes.
  private let disks: Mutex<Set<UInt64>>

  /// Finds the lists that an earlier agent has left in the node's directory.
  package init(directory: String) {
    self.directory = "\(directory)/partners"
    disks = Mutex(Set(((try? Files.list(self.directory)) ?? []).compactMap { UInt64($0, radix: 16) }))
  }

  package var partners: Set<UInt64> { disks.withLock { $0 } }

  /// Notes that a disk has these items, too. Sandboxes are left out, because they need no second copy.
  package func record(_ items: [KeptItem], on disk: UInt64) {
    disks.withLock { disks in
      disks.insert(disk)
      _ = write(items, to: path(of: disk), O_APPEND)
    }
  }

  package func items(on disk: UInt64) -> [KeptItem] {
    (Files.text(path(of: disk)) ?? "").utf8.split(separator: 0).compactMap { KeptItem(entry: Substring($0)) }
  }

  /// Forgets a partner whose disk is gone.
  /// - Returns: The items that have lost their second copy.
  package func remove(_ disk: UInt64) -> [KeptItem] {
    disks.withLock { disks in
      defer { unlink(path(of: disk)) }
      disks.remove(disk)
      return items(on: disk)
    }
  }

  /// Drops repeated entries, and those of items that this node no longer has.
  package func compact(without goneItems: Set<KeptItem>) {
    disks.withLock { disks in
      for disk in disks {
        let list = path(of: disk)
        let remainingItems = Set(items(on: disk)).subtracting(goneItems)
        if remainingItems.isEmpty {
          unlink(list)
          disks.remove(disk)
        } else if write(Array(remainingItems), to: "\(list).new", O_TRUNC) {
          rename("\(list).new", list)
        }
      }
    }
  }

  private func path(of disk: UInt64) -> String { "\(directory)/\(String(disk, radix: 16))" }

  private func write(_ items: [KeptItem], to path: String, _ flag: Int32) -> Bool {
    try? Files.makeDirectory(directory)
    let file = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC | flag, 0o600)
    guard file >= 0 else { return false }
    defer { close(file) }
    // Each entry begins with a zero byte, so that an incomplete one doesn't damage the next.
    let text = items.compactMap(\.entry).map { "\0\($0)" }.joined()
    return Files.write(Array(text.utf8)[...], to: file)
  }
}

extension KeptItem {
  fileprivate var entry: String? {
    switch self {
    case .output(let attempt): "output \(attempt.entry)"
    case .silence(let attempt): "silence \(attempt.entry)"
    case .data(let name): "data \(name)"
    case .sandbox: nil
    }
  }

  fileprivate init?(entry: Substring) {
    let words = entry.utf8.split(separator: UInt8(ascii: " "), maxSplits: 1).map { Substring($0) }
    guard words.count == 2 else { return nil }
    let item: KeptItem? =
      switch words[0] {
      case "output": ArchivedAttempt(entry: words[1]).map { .output($0) }
      case "silence": ArchivedAttempt(entry: words[1]).map { .silence($0) }
      case "data": (try? DataName(parsing: String(words[1]))).map { .data($0) }
      default: nil
      }
    guard let item else { return nil }
    self = item
  }
}

extension ArchivedAttempt {
  fileprivate var entry: String { "\(id.rawValue) \(hasFailed ? "failed" : "completed") \(job)" }

  fileprivate init?(entry: Substring) {
    let words = entry.split(separator: " ", maxSplits: 2)
    guard words.count == 3, let id = UInt64(words[0]) else { return nil }
    self.init(AttemptID(id), of: String(words[2]), hasFailed: words[1] == "failed")
  }
}
