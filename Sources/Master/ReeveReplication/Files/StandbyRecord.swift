import Glibc
import Synchronization

/// The record of a standby, in a file in `DIR/standbys`. The file is named by the process.
package final class StandbyRecord: Sendable {
  private let file: Descriptor
  private let record: Mutex<MasterRecord>

  /// An idle standby thus writes about twice a second.
  private static let beatsPerWrite: UInt64 = 25

  /// - Throws: `JournalError`.
  package init(in directory: String, at address: String, http: String = "") throws(JournalError) {
    try Directory.make(Self.folder(directory))
    file = try Descriptor(opening: "\(Self.folder(directory))/\(getpid())", flags: O_RDWR | O_CREAT)
    let ownRecord = MasterRecord(address: address, http: http)
    record = Mutex(ownRecord)
    try file.write(ownRecord.encoded[...], at: 0)
  }

  deinit { unlink(file.path) }

  /// Updates the last position of the journal that the standby has, and shows that it works.
  package func publishPosition(_ position: UInt64) {
    record.withLock { record in
      record.beats += 1
      guard record.count != position || record.beats.isMultiple(of: Self.beatsPerWrite) else { return }
      record.count = position
      try? file.write(record.encoded[...], at: 0)
    }
  }

  /// The records of all standbys, sorted by address. Files of dead processes are deleted.
  package static func all(in directory: String) -> [MasterRecord] {
    let folder = folder(directory)
    let records = ((try? Directory.names(in: folder)) ?? []).compactMap { name -> MasterRecord? in
      guard let pid = Int32(name) else { return nil }
      guard let process = ProcessIdentity(of: pid) else {
        unlink("\(folder)/\(name)")
        return nil
      }
      return MasterRecord.read("\(folder)/\(name)").flatMap { $0.process == process ? $0 : nil }
    }
    return records.sorted { $0.address < $1.address }
  }

  private static func folder(_ directory: String) -> String { directory + "/standbys" }
}
