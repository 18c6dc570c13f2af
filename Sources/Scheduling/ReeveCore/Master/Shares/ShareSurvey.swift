package import ReeveModel

/// The files that one input selects on the nodes of its share, with all their versions.
package struct ShareSurvey: Sendable {
  package struct Version: Sendable {
    package var file: SharedFile
    /// Indices in `nodes`.
    package var holders: [Int32] = []
    /// A job knows a file by its stamp if it has read the only copy before that had a checksum.
    var stamps: [UInt64] = []
  }

  package let input: DataName
  /// The nodes that have some of the files.
  package private(set) var nodes: [SharingNode] = []
  package private(set) var files: [(key: UInt64, versions: [Version])] = []
  /// The nodes that gave no list.
  package var silent: [(node: SharingNode, problem: String)] = []
  /// Why the input can't be used on any node. Empty: it can.
  package var problem = ""
  private var indices: [UInt64: Int] = [:]
  private var pathBytes = 0

  /// These bound the memory for files that all nodes have, and the size of the answer.
  private static let (stampsMax, pathBytesMax) = (16, 1 << 20)

  package init(of input: DataName) { self.input = input }

  package mutating func add(_ listed: [SharedFile], of node: SharingNode) {
    guard !listed.isEmpty, problem.isEmpty else { return }
    for file in listed {
      let key = DataName.shareKey(input.set, file.path)
      let i = indices[key] ?? files.count
      if i == files.count {
        (indices[key], pathBytes) = (i, pathBytes + file.path.utf8.count)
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

  var isOneFile: Bool { files.count == 1 && files[0].versions[0].file.path == input.path }

  /// The silent nodes, except the lost ones that aren't known to have the share. Those have no rack.
  package var silentSharers: [(node: SharingNode, problem: String)] {
    silent.filter { $0.node.state != .lost || !$0.node.rack.isEmpty }
  }

  /// A silent node without which the list may be incomplete.
  ///
  /// It counts as a replica if several others each have all files, unless its size is known to differ.
  package var missedNode: (node: SharingNode, problem: String)? {
    guard !isOneFile else { return nil }
    let isDivided = files.contains { $0.versions.reduce(0) { $0 + $1.holders.count } < nodes.count }
    let areReplicas = nodes.count > 1 && !isDivided
    return (isDivided ? silent : silentSharers).first { node, _ in
      guard !files.isEmpty, let bytes = node.bytes else { return !areReplicas || node.state != .lost }
      return bytes > 0 && !(areReplicas && nodes.contains { $0.bytes == bytes })
    }
  }

  /// The readable version on most nodes. In a tie, that of `reader` wins.
  package func usualVersion(ofFile index: Int, reader: Int32? = nil) -> Int? {
    let versions = files[index].versions
    func weight(_ i: Int) -> Int {
      2 * versions[i].holders.count + (versions[i].holders.contains { $0 == reader } ? 1 : 0)
    }
    return versions.indices.filter { versions[$0].file.problem.isEmpty }.max { weight($0) < weight($1) }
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
