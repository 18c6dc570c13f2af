import ReeveAPI
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

// The methods behind `reeve data`. The master keeps no complete list of files, so they ask the nodes.
extension UserCall {
  private typealias IndexReply = Reeve_V1_ReadDataSetIndexReply

  /// The master holds about this many entries of indexes at a time.
  private static let comparedEntries: Int64 = 65_536

  func listDataSets(_ request: Reeve_Api_V1_ListDataSetsRequest) async throws
    -> Reeve_Api_V1_ListDataSetsResponse
  {
    let pager = try NamePager("data sets", size: request.pageSize, token: request.pageToken, for: self)
    let sharers = await runtime.sharingNodes()
    let page = pager.page(of: Array(sharers.keys)) { $0 }
    var response = Reeve_Api_V1_ListDataSetsResponse()
    response.nextPageToken = page.next
    for set in page.items {
      let nodes = sharers[set] ?? []
      let results = await readIndex(of: set, on: nodes)
      var dataSet = try await compare(
        set,
        zip(nodes, results).compactMap { node, result in result.reply.map { (node, $0) } }
      )
      dataSet.name = set
      dataSet.nodeCount = Int32(nodes.count)
      dataSet.state =
        zip(nodes, results).map { Reeve_Api_V1_DataCopy($0, $1, of: set).state }.max {
          $0.rawValue < $1.rawValue
        }
        ?? .ready
      response.dataSets.append(dataSet)
    }
    return response
  }

  func locateData(_ request: Reeve_Api_V1_LocateDataRequest) async throws -> Reeve_Api_V1_LocateDataResponse {
    let set = request.dataSet
    try DataName.validate(set: set, field: "data_set")
    guard let nodes = await runtime.sharingNodes()[set] else {
      throw Refusal(
        .notFound,
        field: "data_set",
        "shared directory \(set.quoted) not found",
        hint: "list them with `reeve data`"
      )
    }
    guard !request.path.isEmpty else {
      let results = await readIndex(of: set, on: nodes)
      return .with { $0.copies = zip(nodes, results).map { Reeve_Api_V1_DataCopy($0, $1, of: set) } }
    }
    let input = try DataName(parsing: "\(set):\(request.path)", of: JobID(set), field: "path")
    let pass = try await runtime.dataSetCalls.browsing.passUnlessCancelled()
    defer { pass.release() }
    let survey = await runtime.survey(input, on: nodes, hashing: false)
    guard survey.problem.isEmpty else {
      throw Refusal(
        .tooLarge,
        field: "path",
        "\(input) is too large: \(survey.problem)",
        hint: "name a part of it"
      )
    }
    var copies = survey.nodes.map { Reeve_Api_V1_DataCopy($0, .ready) }
    for (i, found) in survey.files.enumerated() {
      let usual = found.versions[survey.usualVersion(ofFile: i) ?? 0].file
      for version in found.versions {
        for node in version.holders { copies[Int(node)].add(version.file, usual: usual) }
      }
    }
    for fault in survey.faults {
      var copy = Reeve_Api_V1_DataCopy(fault.node, fault.hasAnswered ? .damaged : .unavailable)
      copy.problem = fault.problem
      copies = copies.filter { $0.node != copy.node } + [copy]
    }
    guard !copies.isEmpty else {
      throw Refusal(
        .notFound,
        field: "path",
        "no node has \(input)",
        hint: "use a path below the shared directory"
      )
    }
    return .with { $0.copies = copies.sorted { $0.node < $1.node } }
  }

  func acceptData(_ request: Reeve_Api_V1_AcceptDataRequest) async throws -> Reeve_Api_V1_AcceptDataResponse {
    _ = try await perform(.acceptDataSet(request.dataSet, node: request.node))
    let nodes = await runtime.sharingNodes()[request.dataSet]?.filter { $0.name == request.node } ?? []
    var rescan = Reeve_V1_ReadDataSetIndexRequest()
    rescan.set = request.dataSet
    rescan.rescan = true
    // If this fails, the node repeats its report by itself, only later.
    _ = await runtime.callDataSets(on: nodes) { [rescan] in try await $0.readIndex(rescan, options: $2) }
    return Reeve_Api_V1_AcceptDataResponse()
  }

  private func readIndex(of set: String, on nodes: [SharingNode], pages: Range<Int> = 0..<0) async
    -> [(reply: IndexReply?, problem: String)]
  {
    await runtime.callDataSets(on: nodes) { client, node, options in
      var request = Reeve_V1_ReadDataSetIndexRequest()
      request.set = set
      request.firstPage = UInt32(pages.lowerBound)
      request.pageCount = UInt32(pages.count)
      if pages.isEmpty { request.directories = node.inventory?.directories.map(\.path) ?? [] }
      return try await client.readIndex(request, options: options)
    }
  }

  /// Counts the distinct files and the conflicts. Only one of the nodes with equal indexes sends its pages.
  private func compare(_ set: String, _ indexes: [(node: SharingNode, index: IndexReply)]) async throws
    -> Reeve_Api_V1_DataSet
  {
    let distinct = Dictionary(indexes.filter { $0.index.files > 0 }.map { ($0.index.digest, $0) }) {
      first,
      _ in first
    }
    let digests = distinct.keys.sorted()
    let allFiles = indexes.reduce(Int64(0)) { $0.saturatingAdd($1.index.files) }
    let pass = try await runtime.dataSetCalls.comparing.passUnlessCancelled()
    defer { pass.release() }
    var totals = Reeve_Api_V1_DataSet()
    if distinct.count == 1, let only = distinct.first?.value.index {
      totals.fileCount = only.files
      totals.sizeBytes = only.bytes
    } else if let known = runtime.dataSetCalls.comparisons[set], known.digests == digests {
      totals = known.totals
    } else {
      let step = min(
        max(1, DataSetPage.count * Int(Self.comparedEntries) / Int(max(1, allFiles))),
        DataSetPage.count
      )
      for first in stride(from: 0, to: DataSetPage.count, by: step) {
        var pages: [DataSetPage] = []
        for result in await readIndex(
          of: set,
          on: distinct.values.map { $0.node },
          pages: first..<first + step
        ) {
          guard let reply = result.reply else {
            throw Refusal(.unavailable, result.problem, hint: "try again")
          }
          pages += try reply.pages.map { try DataSetPage(wire: $0) }
        }
        totals.add(pages)
      }
      runtime.dataSetCalls.comparisons.insert((digests, totals), for: set)
    }
    totals.copies = Double(allFiles) / Double(max(1, totals.fileCount))
    return totals
  }
}

extension Reeve_Api_V1_DataSet {
  /// Counts the same pages of several nodes.
  fileprivate mutating func add(_ pages: [DataSetPage]) {
    var files: [UInt64: DataSetPage.Entry] = [:]
    var conflicts: Set<UInt64> = []
    for entry in pages.lazy.flatMap({ $0.entries }) {
      var known = files[entry.key] ?? entry
      if known.content == 0 { known.content = entry.content }
      if known.bytes != entry.bytes || entry.content != 0 && entry.content != known.content {
        conflicts.insert(entry.key)
      }
      known.bytes = max(known.bytes, entry.bytes)
      known.kind = entry.kind == .file ? .file : known.kind
      files[entry.key] = known
    }
    fileCount += Int64(files.count)
    conflictCount += Int64(conflicts.count)
    for file in files.values where file.kind == .file { sizeBytes = sizeBytes.saturatingAdd(file.bytes) }
  }
}

extension Reeve_Api_V1_DataCopy {
  fileprivate init(_ sharer: SharingNode, _ state: Reeve_Api_V1_DataState) {
    self.init()
    node = sharer.name
    rack = sharer.rack
    self.state = state
  }

  fileprivate init(
    _ sharer: SharingNode,
    _ result: (reply: Reeve_V1_ReadDataSetIndexReply?, problem: String),
    of set: String
  ) {
    let index = result.reply ?? .init()
    self.init(sharer, index.hashed ? .ready : index.scanned ? .hashing : .scanning)
    fileCount = index.files
    sizeBytes = index.bytes
    problem = result.reply?.problem ?? result.problem
    guard problem.isEmpty else {
      state = .unavailable
      return
    }
    let lost = sharer.inventory?.directories.lost(by: index.probes.map { DirectoryProbe(wire: $0) })
    guard let loss = lost?.problem(in: set) else { return }
    state = .damaged
    problem = "\(loss): restore it, or run `reeve data \(set) --accept \(sharer.name)`"
  }

  fileprivate mutating func add(_ file: SharedFile, usual: SharedFile) {
    let isComparable = file.checksum != nil && usual.checksum != nil
    let differs = file.size != usual.size || isComparable && file.checksum != usual.checksum
    if problem.isEmpty, differs || !file.problem.isEmpty {
      problem = "\(file.path) \(file.problem.isEmpty ? "differs" : file.problem)"
    }
    guard file.problem.isEmpty else { return }
    fileCount = fileCount + 1
    sizeBytes = sizeBytes.saturatingAdd(file.size)
    if differs { conflictCount += 1 }
    if file.checksum == nil { state = .hashing }
  }
}
