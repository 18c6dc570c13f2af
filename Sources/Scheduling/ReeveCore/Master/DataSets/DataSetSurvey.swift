package import ReeveModel

/// The files that one input selects on the nodes of its data set, with all their versions.
package struct DataSetSurvey: Sendable {
  package struct Version: Sendable {
    package var file: SharedFile
    /// Indices in `nodes`.
    package var holders: [Int32] = []
    /// A job knows a file by its stamp if it has read the only copy before that had a checksum.
    var stamps: [UInt64] = []
  }

  /// A node that gave no list, or has lost a directory.
  package struct Fault: Sendable {
    package let node: SharingNode
    package let problem: String
    package let hasAnswered: Bool
    /// The files and summaries of the input that it had. `nil`: unknown.
    fileprivate let entries: [DataSetInventory.Entry]?
  }

  package let input: DataName
  /// The nodes that have some of the files.
  package private(set) var nodes: [SharingNode] = []
  package private(set) var files: [(key: UInt64, versions: [Version])] = []
  package private(set) var faults: [Fault] = []
  /// Why the input can't be used on any node. Empty: it can.
  package var problem = ""
  private var indices: [UInt64: Int] = [:]
  private var pathBytes = 0
  /// The digests of the intact directories on the nodes that have answered.
  private var digests: Set<UInt64> = []

  /// These bound the memory for files that all nodes have, and the size of the answer.
  private static let stampsMax = 16
  private static let pathBytesMax = 1 << 20

  package init(of input: DataName) { self.input = input }

  package mutating func add(silent node: SharingNode, problem: String) {
    faults.append(
      Fault(
        node: node,
        problem: problem,
        hasAnswered: false,
        entries: node.inventory.map { selected(in: $0) }
      )
    )
  }

  /// Adds the list of a node, except for the files in lost directories.
  ///
  /// `probes` are those of `DataSetInventory.directories(for:)`.
  package mutating func add(_ listed: [SharedFile], probes: [DirectoryProbe], of node: SharingNode) {
    let inventory = node.inventory ?? DataSetInventory()
    let directories = inventory.directories(for: input)
    let lost = directories.lost(by: probes)
    if let problem = lost.problem(in: input.set) {
      // Its present files may be new ones, which a job must not miss either.
      let present = listed.map { DataSetInventory.Entry(file: $0.path, size: $0.size) }
      let entries = (selected(in: inventory) + present).filter { lost.contain($0.path) }
      faults.append(Fault(node: node, problem: problem, hasAnswered: true, entries: entries))
    }
    for directory in directories
    where !lost.contains(where: { $0.contains(directory.path) || directory.contains($0.path) }) {
      digests.insert(directory.digest)
    }
    add(listed.filter { !lost.contain($0.path) }, of: node)
  }

  private func selected(in inventory: DataSetInventory) -> [DataSetInventory.Entry] {
    let selection = DataSetSelection(input)
    return inventory.entries.filter { $0.kind != .directory && $0.digest != 0 && selection.overlaps($0) }
  }

  private mutating func add(_ listed: [SharedFile], of node: SharingNode) {
    guard !listed.isEmpty, problem.isEmpty else { return }
    for file in listed {
      let key = DataName.dataSetKey(input.set, file.path)
      let i = indices[key] ?? files.count
      if i == files.count {
        indices[key] = i
        pathBytes = pathBytes + file.path.utf8.count
        files.append((key, []))
      }
      let j = files[i].versions.firstIndex { $0.file.version == file.version } ?? files[i].versions.count
      if j == files[i].versions.count { files[i].versions.append(Version(file: file)) }
      files[i].versions[j].holders.append(Int32(nodes.count))
      if files[i].versions[j].stamps.count < Self.stampsMax { files[i].versions[j].stamps.append(file.stamp) }
    }
    nodes.append(node)
    if files.count > Limits.dataNames || pathBytes > Self.pathBytesMax {
      problem = "it has more than \(Limits.dataNames) files, or 1 MiB of names"
    }
  }

  package var lacksChecksums: Bool {
    files.contains { $0.versions.contains { $0.file.checksum == nil && $0.file.problem.isEmpty } }
  }

  package var isOneFile: Bool { files.count == 1 && files[0].versions[0].file.path == input.path }

  /// A fault without which the survey may have further files, or better copies. A job must not begin to read the input then.
  package var gap: Fault? {
    faults.first { fault in fault.entries.map { !$0.allSatisfy(hasCopy) } ?? !isOneFile }
  }

  private func hasCopy(of entry: DataSetInventory.Entry) -> Bool {
    // A summary may have had a better copy of any file, unless two nodes agree on that file.
    guard entry.kind == .file else {
      return digests.contains(entry.digest)
        || isOneFile && files[0].versions.contains { $0.holders.count > 1 }
    }
    guard let index = indices[DataName.dataSetKey(input.set, entry.path)] else { return false }
    return files[index].versions.contains { version in
      guard version.file.size == entry.size else { return version.file.size > entry.size }
      guard let checksum = version.file.checksum, entry.identity != 0 else { return true }
      return checksum.firstWord == entry.identity || version.holders.count > 1
    }
  }

  /// Says why the files don't fit into one sandbox, as the rest of a sentence. `nil`: they do.
  var clash: String? {
    var paths: Set<String> = []
    for file in files where !paths.insert(file.versions[0].file.path).inserted {
      return "has two names that differ only in their Unicode form: \(file.versions[0].file.path.quoted)"
    }
    for file in files {
      let path = file.versions[0].file.path.utf8
      for slash in path.indices where path[slash] == UInt8(ascii: "/") {
        let parent = String(Substring(path[..<slash]))
        guard let index = indices[DataName.dataSetKey(input.set, parent)], usualVersion(ofFile: index) != nil
        else { continue }
        return "has \(parent.quoted) as a file on \(names(of: files[index].versions)), "
          + "but as a directory on \(names(of: file.versions))"
      }
    }
    return nil
  }

  /// The readable version on most nodes. `nil`: there is a tie, or it may be the beginning of a longer one.
  package func usualVersion(ofFile index: Int) -> Int? {
    let versions = files[index].versions
    let readable = versions.indices.filter { versions[$0].file.problem.isEmpty }
    guard let usual = readable.max(by: { versions[$0].holders.count < versions[$1].holders.count }) else {
      return nil
    }
    let isDisputed = readable.contains { i in
      i != usual && versions[i].holders.count == versions[usual].holders.count
        || versions[i].file.size > versions[usual].file.size
    }
    return isDisputed ? nil : usual
  }

  /// The input's part of `TaskEnd.Detail.inputDigest`. `nil`: a checksum is missing, or copies differ.
  package var digest: UInt64? {
    guard problem.isEmpty, !files.isEmpty else { return nil }
    var sum: UInt64 = 0
    for (_, versions) in files {
      guard versions.count == 1, let checksum = versions[0].file.checksum,
        let name = try? DataName(set: input.set, path: versions[0].file.path)
      else { return nil }
      sum &+= name.digest(checksum)
    }
    return sum
  }

  func names(of versions: [Version]) -> String {
    NodeFeasibility.list(versions.flatMap { $0.holders }.map { nodes[Int($0)].name })
  }
}
