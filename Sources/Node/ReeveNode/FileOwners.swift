import Glibc
package import ReeveModel
import Synchronization

/// The users against which the files of a node count. User IDs can't tell, because the agent owns most files.
///
/// The file `owners` in the node's directory has a line for each change, so that a restarted agent knows them.
package final class FileOwners: Sendable {
  package struct Key: Hashable, Sendable {
    package let text: String

    package static func job(_ job: JobID) -> Key { Key(text: job.text) }
    package static func checkpoints(of task: String) -> Key { Key(text: "task/\(task)") }
    package static func images(in cache: String) -> Key { Key(text: "images/\(cache)") }
    static func file(named name: some StringProtocol) -> Key { Key(text: "file/\(name)") }

    /// The job for the output of a task, and otherwise the single file.
    package static func data(_ item: DataItem) -> Key {
      !item.name.isWritten ? .file(named: DataStore.fileName(of: item.name)) : .job(JobID(item.name.set))
    }
  }

  private let path: String
  /// `isNew`: recorded since the last compaction, so its files may not exist yet.
  private let rows: Mutex<[Key: (user: String, isNew: Bool)]>

  package init(directory: String) {
    path = "\(directory)/owners"
    var rows: [Key: (user: String, isNew: Bool)] = [:]
    for line in (Files.text(path) ?? "").split(separator: "\n") where line.hasSuffix("\t") {
      let fields = line.split(separator: "\t")
      if fields.count == 2 { rows[Key(text: String(fields[0]))] = (String(fields[1]), false) }
    }
    self.rows = Mutex(rows)
  }

  /// The user that was last recorded. Empty: unknown.
  package subscript(key: Key) -> String { rows.withLock { $0[key]?.user ?? "" } }

  /// Records an owner. If the disk is full, only this process knows it until the next compaction.
  package func record(_ user: String, for key: Key) {
    guard !user.isEmpty else { return }
    rows.withLock { rows in
      guard rows.updateValue((user, true), forKey: key)?.user != user else { return }
      _ = write(Self.line(key, user), to: path, O_APPEND)
    }
  }

  /// Forgets the owners of files that no longer exist.
  package func compact(keeping keys: Set<Key>) {
    rows.withLock { rows in
      rows = rows.filter { $0.value.isNew || keys.contains($0.key) }.mapValues { ($0.user, false) }
      let text = rows.map { Self.line($0.key, $0.value.user) }.joined()
      if write(text, to: "\(path).new", O_TRUNC) { rename("\(path).new", path) }
    }
  }

  /// The last tab shows that the line is complete.
  private static func line(_ key: Key, _ user: String) -> String { "\n\(key.text)\t\(user)\t" }

  private func write(_ text: String, to path: String, _ flag: Int32) -> Bool {
    let file = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC | flag, 0o600)
    guard file >= 0 else { return false }
    defer { close(file) }
    return Files.write(Array(text.utf8)[...], to: file)
  }
}
