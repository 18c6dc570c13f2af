import Glibc
package import ReeveModel
import Synchronization

// Gives files away before the machine stops, and takes those of other machines.
extension DataStore {
  /// The files that tasks have written here and users have sent here.
  package var originals: [DataItem] {
    rows.filter { !$0.held.isCopy }.map(\.held.item)
  }

  /// Runs `body` with a sandbox that has only these files of the store.
  package func withSandbox(of names: [DataName], _ body: (SandboxReader?) async throws -> Void) async throws {
    let sandbox = "\(temporarySandboxes)/\(UInt64.random(in: 0 ... .max))"
    try Files.makeDirectory(sandbox)
    defer { DirectoryRemoval.remove(sandbox, in: temporarySandboxes) }
    let links = try link(names, into: sandbox)
    defer { unlink(links, from: sandbox) }
    try await body(SandboxReader(sandbox))
  }

  private var temporarySandboxes: String { directory + "/sandboxes" }

  /// Opens the current version of a file.
  /// - Returns: `nil` if the store doesn't have it any more.
  /// - Throws: if it can't be opened now.
  package func openData(_ name: DataName) throws(DataError) -> OpenData? {
    guard let row = row(name), matchingRow(row.held.item) != nil else {
      return nil
    }
    return OpenData(item: row.held.item, reader: try read(name, row.held.item.checksum))
  }

  /// The published data that is the same file as one in a sandbox. `nil`: there is none.
  package func published(_ file: borrowing FileReader, as name: DataName, by attempt: AttemptID) -> DataItem?
  {
    guard let row = row(name.bound(to: attempt)), row.stamp == file.stamp else { return nil }
    return row.held.item
  }

  /// Keeps a file like an original, if the store has it.
  /// - Returns: the file that the store has. `nil`: it must be fetched.
  package func keepAsOriginal(_ item: DataItem) throws(DataError) -> HeldData? {
    try uploading.withLock { (_) throws(DataError) in
      guard let row = matchingRow(item) else { return nil }
      return row.held.isCopy ? try keepForGood(row) : row.held
    }
  }
}

/// A file of a store. It stays readable if the store drops it.
package struct OpenData: ~Copyable, Sendable {
  package let item: DataItem
  package let reader: FileReader
}
