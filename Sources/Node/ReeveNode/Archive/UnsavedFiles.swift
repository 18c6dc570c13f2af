import Glibc
package import ReeveModel
import Synchronization

/// The ended attempts and the data of a node that aren't in the object storage yet.
///
/// The file `unsaved` in the node's directory has a line for each, so that a restarted agent continues. It
/// isn't synced, because neither are the files that it lists.
package final class UnsavedFiles: Sendable {
  package enum Item: Hashable, Sendable {
    /// The output and the sandbox of an attempt, with the time of its end.
    case attempt(ArchivedAttempt, WallTime)
    case data(DataName)

    /// The job. For an upload, its data set.
    package var job: JobID {
      switch self {
      case .attempt(let attempt, _): attempt.job
      case .data(let name): JobID(name.set)
      }
    }
  }

  /// An item with a number that rises with each one. The same data may be added again with new content.
  package typealias Numbered = (serial: Int, item: Item)

  private struct State {
    var items: [Numbered]
    var lastSerial: Int
    var file: Int32 = -1
  }

  private let path: String
  private let state: Mutex<State>

  /// Reads the items that an earlier agent has left in the node's directory.
  /// - Throws: if the file can't be opened.
  package init(directory: String) throws(FileError) {
    path = "\(directory)/unsaved"
    let file = open(path, O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600)
    guard file >= 0, let text = Files.text(path) else {
      throw FileError(action: "open \(path)", errno: errno)
    }
    let items = text.split(separator: "\n").compactMap { Item(line: $0) }
    state = Mutex(
      State(items: zip(1..., items).map { ($0, $1) }, lastSerial: items.count, file: file)
    )
  }

  deinit { state.withLock { _ = close($0.file) } }

  /// The items, the oldest first.
  package var items: [Numbered] { state.withLock { $0.items } }

  /// The numbers of the oldest and the newest item. `nil`: everything is saved.
  package var serials: ClosedRange<Int>? {
    state.withLock { state in state.items.first.map { $0.serial...state.lastSerial } }
  }

  /// Adds an item. If the disk is full, only this process knows it.
  package func add(_ item: Item) {
    state.withLock { state in
      state.lastSerial += 1
      state.items.append((state.lastSerial, item))
      _ = Files.write(Array(item.line.utf8)[...], to: state.file)
    }
  }

  /// Removes items. If the file can't be replaced, a restarted agent saves them again.
  package func remove(where isDone: (Numbered) -> Bool) {
    state.withLock { state in
      let count = state.items.count
      state.items.removeAll(where: isDone)
      guard state.items.count < count else { return }
      let file = open("\(path).new", O_WRONLY | O_APPEND | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0o600)
      guard file >= 0 else { return }
      let isReplaced =
        Files.write(Array(state.items.map(\.item.line).joined().utf8)[...], to: file)
        && rename("\(path).new", path) == 0
      close(isReplaced ? exchange(&state.file, with: file) : file)
    }
  }
}

extension UnsavedFiles.Item {
  /// The line break comes first, so that an incomplete line doesn't damage the next one.
  fileprivate var line: String {
    switch self {
    case .attempt(let attempt, let endedAt):
      "\n\(attempt.hasFailed ? "failed" : "completed") \(attempt.id.rawValue) \(endedAt.microseconds) \(attempt.task)"
    case .data(let name): "\ndata \(name)"
    }
  }

  /// - Returns: `nil` if the line is incomplete.
  fileprivate init?(line: Substring) {
    if line.hasPrefix("data "), let name = try? DataName(parsing: String(line.dropFirst("data ".count))) {
      self = .data(name)
      return
    }
    let words = line.split(separator: " ", maxSplits: 3)
    guard words.count == 4, let id = UInt64(words[1]), let endedMicros = Int64(words[2]),
      words[3].contains("/")
    else { return nil }
    let attempt = ArchivedAttempt(AttemptID(id), of: String(words[3]), hasFailed: words[0] == "failed")
    self = .attempt(attempt, WallTime(microseconds: endedMicros))
  }
}
