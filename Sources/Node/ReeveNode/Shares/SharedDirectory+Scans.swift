import Glibc
package import ReeveModel
import Synchronization

// Scans tell the rack scheduler where files are. They read no content.
extension SharedDirectory {
  /// Builds the index in linear time. Unchanged pages share their storage with `earlier`.
  package func scan(after earlier: [SharePage]) -> [SharePage] {
    var entries = [[SharePage.Entry]](repeating: [], count: SharePage.count)
    for (i, page) in earlier.enumerated() { entries[i].reserveCapacity(page.entries.count) }
    var files = 0
    walk { path, kind, bytes, stamp in
      let key = DataName.shareKey(set, path)
      let checksum = kind == .directory ? nil : checksums.withLock { $0[stamp] }
      let content = checksum.map { UInt32(truncatingIfNeeded: $0.firstWord) | 1 } ?? 0
      entries[Int(SharePage.number(of: key))].append(
        .init(key: key, bytes: bytes, content: content, kind: kind)
      )
      if kind == .file { files += 1 }
    }
    // An empty directory may be a disk that isn't mounted yet.
    if files > 0, checksums.withLock({ $0.count }) > files + files / 2 + 1_000 {
      var stamps: Set<UInt64> = []
      walk { _, _, _, stamp in stamps.insert(stamp) }
      checksums.withLock { $0.keep(stamps) }
    }
    return entries.indices.map { i in
      let page = SharePage(
        set: set,
        number: UInt8(i),
        entries: exchange(&entries[i], with: []).sorted { $0.key < $1.key }
      )
      return i < earlier.count && earlier[i] == page ? earlier[i] : page
    }
  }

  /// Computes the missing checksums of the files with these sizes. `pause` is called for each part of a file.
  package func hashFiles(sized sizes: Range<Int64>, pause: () -> Void) {
    walk { path, kind, bytes, stamp in
      guard kind == .file, sizes.contains(bytes), checksums.withLock({ $0[stamp] }) == nil else { return }
      _ = try? hash(path, onProgress: pause)
    }
  }

  /// Visits each file, and then its directory.
  ///
  /// Below a link to a directory, no further ones are followed. Otherwise a few links could make endless paths.
  @discardableResult private func walk(
    _ path: String = "",
    ancestors: [stat] = [],
    isLinked: Bool = false,
    _ body: (String, SharePage.Kind, _ bytes: Int64, _ stamp: UInt64) -> Void
  ) -> Int64 {
    guard case .directory(let own) = tree.entry(at: path), !ancestors.contains(where: own.isSameFile) else {
      return 0
    }
    var bytes: Int64 = 0
    tree.visit(path) { child, entry, isLink in
      if case .file(let status) = entry {
        body(child, isLink || isLinked ? .link : .file, Int64(status.st_size), status.shareStamp)
        bytes = bytes.saturatingAdd(Int64(status.st_size))
      } else if case .directory = entry, !(isLink && isLinked) {
        bytes = bytes.saturatingAdd(
          walk(child, ancestors: ancestors + [own], isLinked: isLink || isLinked, body)
        )
      }
    }
    body(path, .directory, bytes, 0)
    return bytes
  }
}
